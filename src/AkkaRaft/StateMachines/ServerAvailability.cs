using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.StateMachines;

/// <summary>
/// Tells code that reads the state directly, such as the etcd API, whether its server serves. Such reads bypass the server's actor, which
/// would refuse them. It outlives restarts of the server. Thread-safe.
/// </summary>
#pragma warning disable CA1001 // The sources have no timers or wait handles, and callers may hold their tokens for any time.
internal sealed class ServerAvailability
#pragma warning restore CA1001
{
    private readonly Lock _gate = new();
    private volatile CancellationTokenSource _serving = new();
    private volatile string? _refusal;
    private volatile ServerProgress? _progress;

    /// <summary>Why clients must go to another server; null while this one serves.</summary>
    public string? Refusal => _refusal;

    /// <summary>A token that is canceled once the server stops serving. It is already canceled if the server does not serve now.</summary>
    public CancellationToken Ended => _serving.Token;

    /// <summary>The server's latest step. It is set before that step's effects, so its members are never outdated.</summary>
    public ServerProgress? Progress => _progress;

    /// <summary>Updates <see cref="Progress"/>. Only the server's actor calls this.</summary>
    public void OnStep(ProtocolView protocol)
    {
        var configuration = protocol.Configuration;
        if (_progress is not { } last || !ReferenceEquals(last.Configuration, configuration) || last.Leader != protocol.Leader
            || last.Term != protocol.CurrentTerm || last.CommitIndex != protocol.CommitIndex || last.LastApplied != protocol.LastApplied)
        {
            _progress = new(configuration, protocol.CurrentTerm, protocol.Leader, protocol.CommitIndex, protocol.LastApplied);
        }
    }

    public void Refuse(string why)
    {
        lock (_gate)
        {
            _refusal = why;

            // The callbacks end streams, and must not run on the server's thread.
            _ = _serving.CancelAsync();
        }
    }

    public void Resume()
    {
        lock (_gate)
        {
            if (_refusal is not null)
            {
                _serving = new CancellationTokenSource();
                _refusal = null;
            }
        }
    }
}

/// <summary>The parts of a server's status that change too often for a shared copy.</summary>
internal sealed record ServerProgress(
    ClusterConfiguration Configuration, Term Term, ServerId? Leader, LogIndex CommitIndex, LogIndex LastApplied)
{
    public bool HasMembersAndLeaderOf(ServerProgress? other) =>
        other is not null && ReferenceEquals(Configuration, other.Configuration) && Term == other.Term && Leader == other.Leader;
}
