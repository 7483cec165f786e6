using System.Runtime.Serialization;

namespace AkkaRaft;

/// <summary>
/// The server cannot start because its journal or snapshots are damaged. It does not vote, and leaves its files unchanged. Once a majority
/// of the other members is running with the cluster's data, start this server with an empty data directory. It then copies their data.
/// </summary>
public class DataDamagedException : RaftException
{
    internal const string Advice =
        "Nothing was changed. Once a majority of the other members runs with the cluster's data, move this server's files aside and"
        + " start it with an empty data directory: it gets its data from them. Until then its files may hold the only copy of some writes."
        + " If the other members have the same error, keep the files of all of them.";

    /// <summary>Creates the exception with a description of the damage.</summary>
    public DataDamagedException(string message, Exception? cause = null)
        : base(message, cause)
    {
    }

    private protected DataDamagedException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }
}
