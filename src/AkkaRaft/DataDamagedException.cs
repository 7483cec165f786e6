namespace AkkaRaft;

/// <summary>
/// A server cannot start because its journal or its snapshots are damaged. It neither votes nor counts, and its files stay as they are. Once a
/// majority of the other members runs with data, it can start with an empty data directory: it gets its data from them.
/// </summary>
public class DataDamagedException : Exception
{
    /// <summary>What an operator can do.</summary>
    internal const string Advice =
        "Nothing was changed. Once a majority of the other members runs with the cluster's data, move this server's files aside and"
        + " start it with an empty data directory: it gets its data from them. Until then its files may hold the only copy of some writes.";

    /// <summary>Describes the damage.</summary>
    /// <param name="message">What is damaged, where, and how.</param>
    /// <param name="cause">The exception that showed it, or null.</param>
    public DataDamagedException(string message, Exception? cause = null)
        : base(message, cause)
    {
    }
}
