using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>
/// Once the log has a leader's digest, no server gets past it with another state: it neither answers from that state nor takes a snapshot
/// of it, unless an operator has accepted the change. And no server halts at a digest that its state matches.
/// </summary>
/// <remarks>It judges by each state's <see cref="Drift"/>, and not by the digests that the servers compute.</remarks>
internal sealed class DigestsHold : Invariant
{
    /// <summary>For each comparison, the drift of the leader that has appended it.</summary>
    private readonly Dictionary<LogIndex, Drift> _ofLeaders = [];

    /// <summary>The last committed digest.</summary>
    private LogEntry? _last;

    public override void AfterApply(SimulatedServer server, LogEntry entry)
    {
        if (entry.Payload is CompareStates && server.Core is { Role: RaftRole.Leader } core && core.CurrentTerm == entry.Term)
        {
            _ofLeaders.TryAdd(entry.Index, server.StateMachine.Drift);
        }
    }

    public override void OnFirstCommitted(SimulatedServer server, LogEntry entry)
    {
        if (entry.Payload is DigestEntry)
        {
            World.Statistics.Digests++;
            Require(Ledger.Configuration.Format >= Core.Membership.ClusterFormat.Digests, server, $"it logs a digest before its format");
            _last = entry;
        }
    }

    /// <summary>A server answers from its state, or takes a snapshot of it.</summary>
    public void OnShown(SimulatedServer server, string does)
    {
        var machine = server.StateMachine;
        if (_last is not { Payload: DigestEntry { Value.Length: > 0 } digest } entry || machine.LastIndex < entry.Index.Value)
        {
            return;
        }

        // A server that stops while its leader is away cannot wait for the digest. The next one checks its snapshot.
        var isChecked = !Ledger.Skips.ContainsKey(entry.Index.Value) && machine.CheckedFrom < digest.Compared;
        if (isChecked && _ofLeaders.TryGetValue(digest.Compared, out var told))
        {
            Require(machine.Drift.At(digest.Compared) == told, server, $"it {does} a state that contradicts the digest {entry.Index}");
        }
    }

    public void OnHalted(SimulatedServer server, StateMachineHalted halt)
    {
        if (halt.Failure.Divergence is not { Compared: var compared } || !_ofLeaders.TryGetValue(compared, out var told))
        {
            return;
        }

        // The halt may be announced while a snapshot is already replacing the state.
        var machine = server.StateMachine;
        var differs = machine.LastIndex + 1 != halt.Failure.Index.Value || machine.Drift.At(compared) != told;
        Require(differs, server, $"it halts at the digest {halt.Failure.Index}, and has the leader's state");
    }
}
