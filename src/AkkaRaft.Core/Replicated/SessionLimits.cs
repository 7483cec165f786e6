namespace AkkaRaft.Core.Replicated;

/// <summary>Session limits. They are part of the protocol, because all servers must make the same decisions.</summary>
internal static class SessionLimits
{
    /// <summary>The maximum distance between a command's sequence number and the last acknowledged one.</summary>
    public const int MaxUnacknowledged = 8192;

    /// <summary>The exclusive upper limit of session ids, because messages cannot carry larger numbers.</summary>
    public const long HighestId = long.MaxValue / 2;

    /// <summary>The maximum number of open sessions.</summary>
    public const int MaxSessions = 64 * 1024;
}
