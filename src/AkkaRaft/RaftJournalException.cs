using System.Data.Common;

namespace AkkaRaft;

/// <summary>The journal's database is unusable: it is missing, in use or damaged, or it could lose writes.</summary>
public sealed class RaftJournalException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>Whether the journal's database is only down for now.</summary>
    internal bool IsTransient { get; init; } = cause is DbException { IsTransient: true };
}
