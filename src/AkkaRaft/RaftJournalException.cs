using System.Data.Common;
using System.Runtime.Serialization;

namespace AkkaRaft;

/// <summary>The journal's database is unusable: it is missing, in use or damaged, or it could lose writes.</summary>
public sealed class RaftJournalException : RaftException
{
    /// <summary>Creates the exception. If the cause is a transient <see cref="DbException"/>, a starting server tries again.</summary>
    public RaftJournalException(string message, Exception? cause = null)
        : base(message, cause) => IsTransient = cause is DbException { IsTransient: true };

    private RaftJournalException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>Whether the journal's database is only down for now.</summary>
    internal bool IsTransient { get; init; }
}
