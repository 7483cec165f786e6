using AkkaRaft.Core;
using AkkaRaft.Core.Events;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Server.StateMachine;

namespace AkkaRaft.Server.Requests;

/// <summary>The server's view of the event handlers: it registers its own, limits their backlog and reports their failures.</summary>
internal sealed class EventHandlerTable(RaftSettings settings, ServerContext server, StateReports reports, PendingRequests pending)
{
    private readonly Dictionary<string, HandlerFailed> _failures = [];
    private Term _registeredIn;

    /// <summary>The handler whose backlog has reached the limit, or null.</summary>
    public HandlerProgress? Overloaded
    {
        get
        {
            for (var i = 0; i < Handlers.Count; i++)
            {
                if (Handlers[i].BacklogBytes >= settings.MaxEventBacklogBytes)
                {
                    return Handlers[i];
                }
            }

            return null;
        }
    }

    private IReadOnlyList<HandlerProgress> Handlers => reports.Applied.Context.Handlers;

    /// <summary>
    /// Returns the entries that register this leader's handlers, once per term. They must enter the log before its first command or timer.
    /// The leader does not know yet whether they are needed, but one more entry is cheaper than a command that waits.
    /// </summary>
    public IReadOnlyList<RaftInput> RegisterIfDue()
    {
        if (settings.EventHandlers.Count == 0 || server.Role != RaftRole.Leader || _registeredIn == server.CurrentTerm)
        {
            return [];
        }

        _registeredIn = server.CurrentTerm;
        var request = new OwnRequest(OnRegistered);
        var proposals = settings.EventHandlers.Select(
            handler => new Proposal(pending.Add(request), new HandlerChange(handler.Name, HandlerAction.Register), Forwarded: true));
        return [new Propose(server.Now, [.. proposals])];
    }

    public void OnFailed(HandlerFailed failed)
    {
        server.Diagnostics.HandlerFailed(failed.Name);
        if (_failures.GetValueOrDefault(failed.Name)?.Position != failed.Position)
        {
            server.Logger.HandlerFailed(server.CurrentTerm, failed.Name, failed.Position, failed.Cause);
        }

        _failures[failed.Name] = failed;
    }

    public IReadOnlyList<EventHandlerStatus> Statuses() => [.. Handlers.Select(StatusOf)];

    public IEnumerable<ServerProblem> Problems()
    {
        var failures = Statuses().Select(WhyNoProgress).OfType<string>().ToList();
        if (failures.Count > 0)
        {
            yield return new(ProblemKind.EventHandlerFails, string.Join("; ", failures));
        }

        if (Overloaded is { } overloaded)
        {
            yield return new(ProblemKind.EventBacklogFull, $"commands are rejected: {Describe(overloaded)} (akka-raft.max-event-backlog)");
        }
    }

    public static string Describe(HandlerProgress handler) => $"the event handler '{handler.Name}' has {handler.Backlog} events to handle";

    private void OnRegistered(RequestFailure? failure)
    {
        if (failure is not null)
        {
            _registeredIn = Term.Zero;
        }
    }

    /// <summary>A failure is over once the handler's committed position has passed its event.</summary>
    private EventHandlerStatus StatusOf(HandlerProgress handler)
    {
        var status = new EventHandlerStatus(handler.Name, handler.Position, handler.Backlog);
        return server.Role == RaftRole.Leader && _failures.TryGetValue(handler.Name, out var failed) && failed.Position > handler.Position
            ? status with { FailedPosition = failed.Position, Error = CommandFailedException.ErrorOf(failed.Cause) }
            : status;
    }

    private string? WhyNoProgress(EventHandlerStatus handler)
    {
        var name = handler.Name;
        if (handler.Error is { } error)
        {
            return $"the event handler '{name}' fails at event {handler.FailedPosition}: {error.TrimEnd('.')}. It is tried again until it"
                + $" succeeds, or until you run: akkaraft handler skip {name} {handler.FailedPosition}";
        }

        var isMissing = server.Role == RaftRole.Leader && settings.EventHandlers.All(own => own.Name != name);
        return isMissing ? $"{server.Id} has no event handler '{name}'. Deploy code with it, or run: akkaraft handler remove {name}" : null;
    }
}

/// <summary>An attempt of an event handler on this server has failed.</summary>
internal sealed record HandlerFailed(string Name, long Position, Exception Cause) : IMonitorMessage, Akka.Event.IDeadLetterSuppression;
