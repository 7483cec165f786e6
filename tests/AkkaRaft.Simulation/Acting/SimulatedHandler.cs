using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>An event handler, as a client of one leader: it reads that server's events, and now and then proposes its position.</summary>
internal sealed class SimulatedHandler(World world, SimulatedServer server, SimulationRandom random)
{
    public const string Name = "handler";

    private const int PageBytes = 1000;

    private readonly ProtocolView _core = server.Core!;
    private readonly Term _term = server.Core!.CurrentTerm;
    private LogIndex _lastAdvance;
    private long _handled;

    public bool IsLeading => server.Core == _core && _core.Role == RaftRole.Leader && _core.CurrentTerm == _term;

    public void TakeTurn()
    {
        var events = server.StateMachine.State.Context.Events;
        var canRead = server is { Process: ProcessState.Running, IsReadable: true, StateMachineHangs: false };
        if (!canRead || events.PositionOf(Name) is not { } committed)
        {
            return;
        }

        var page = events.After(Math.Max(committed, _handled), PageBytes) ?? [];
        foreach (var stored in page.TakeWhile(_ => !world.Acting!.HandlerFails(random)))
        {
            server.History.Invariants.Events.OnHandled(server, stored);
            _handled = stored.Position;
        }

        if (_handled > committed && _core.LastApplied >= _lastAdvance && random.Chance(0.5))
        {
            server.ProposeUnchecked(new HandlerChange(Name, HandlerAction.Advance, _handled));
            _lastAdvance = _core.LastLogIndex;
        }
    }
}
