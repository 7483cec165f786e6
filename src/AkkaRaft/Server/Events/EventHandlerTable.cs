using AkkaRaft.Core;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Settings;

namespace AkkaRaft.Server;

/// <summary>The server's view of the event handlers: it reports their progress and their failures.</summary>
internal sealed class EventHandlerTable(RaftSettings settings, ServerContext server)
{
    private readonly Dictionary<string, HandlerFailed> _failures = [];
    private readonly EventAges _ages = new(settings.MaxEventDelay);

    /// <summary>Whether a handler has work to do. A held handler has none, so the wait of its events counts from the release.</summary>
    public bool HasBacklog =>
        server.Protocol.State is { IsHeld: false, Handlers: { Count: > 0 } handlers } && handlers.Any(handler => handler.Backlog > 0);

    /// <summary>
    /// Notes the ages of the events while a handler has a backlog. Followers note them too, so that a new leader knows them.
    /// </summary>
    public void OnTick()
    {
        if (HasBacklog)
        {
            _ages.OnTick(server.Now, server.Protocol.State.LastEvent);
        }
    }

    public void OnFailed(HandlerFailed failed)
    {
        server.Diagnostics.HandlerFailed(failed.Name);
        if (_failures.GetValueOrDefault(failed.Name)?.Position != failed.Position)
        {
            server.Logger.HandlerFailed(server.CurrentTerm, failed.Name, failed.Position, failed.LoggedCause);
        }

        _failures[failed.Name] = failed;
    }

    public IReadOnlyList<EventHandlerStatus> Statuses() => [.. server.Protocol.State.Handlers.Select(StatusOf)];

    public IEnumerable<ServerProblem> Problems()
    {
        var failures = Statuses().Select(WhyNoProgress).OfType<string>().ToList();
        if (failures.Count > 0)
        {
            yield return new(ProblemKind.EventHandlerFails, string.Join("; ", failures));
        }

        if (server.Protocol.State.IsHeld)
        {
            yield return new(ProblemKind.Held, DescribeHold(server));
        }
        else if (server.Protocol.State.Handlers.Select(WhyLagging).OfType<string>().ToList() is { Count: > 0 } lags)
        {
            yield return new(ProblemKind.EventHandlerLags, string.Join("; ", lags));
        }

        if (server.Protocol.OverloadedHandler is { } overloaded)
        {
            yield return new(
                ProblemKind.EventBacklogFull, $"commands are rejected (akka-raft.max-event-backlog): {WhyFull(overloaded, server)}");
        }
    }

    public static string WhyFull(HandlerProgress handler, ServerContext server) =>
        server.Protocol.State.IsHeld ? $"{Describe(handler)}, but {DescribeHold(server)}" : Describe(handler);

    private static string Describe(HandlerProgress handler) => $"the event handler '{handler.Name}' has {handler.Backlog} events to handle";

    private static string DescribeHold(ServerContext server) =>
        "event handlers and timers are held, because this is a restored copy. To let them act, run "
        + (server.Commands.ForAllGroups ?? server.Commands).Quote("release");

    /// <summary>
    /// Returns a handler's status, with its failure if this server leads. A failure is over once the handler's committed position has
    /// passed its event.
    /// </summary>
    private EventHandlerStatus StatusOf(HandlerProgress handler)
    {
        var status = new EventHandlerStatus(handler.Name, handler.Position, handler.Backlog);
        var isLeader = server.Protocol.Role == RaftRole.Leader;
        return isLeader && _failures.TryGetValue(handler.Name, out var failed) && failed.Position > handler.Position
            ? status with { FailedPosition = failed.Position, Error = CommandFailedException.ErrorOf(failed.Cause) }
            : status;
    }

    /// <summary>
    /// Describes how a handler lags. Returns null if it keeps up, or if another problem already says more about the handler.
    /// </summary>
    private string? WhyLagging(HandlerProgress handler)
    {
        var isFull = handler.BacklogBytes >= settings.MaxEventBacklogBytes;
        if (server.Protocol.Role != RaftRole.Leader || handler.Backlog == 0 || isFull || WhyNoProgress(StatusOf(handler)) is not null)
        {
            return null;
        }

        const string advice = "Check whether it is stuck or too slow";
        if (handler.BacklogBytes >= settings.MaxEventBacklogBytes / 2)
        {
            return $"{Describe(handler)}, which fill half of akka-raft.max-event-backlog or more. {advice}";
        }

        var limit = SettingsReader.ToText(settings.MaxEventDelay);
        return handler.Position < _ages.OldUpTo
            ? $"{Describe(handler)}, and the first has waited for more than {limit} (akka-raft.max-event-delay). {advice}"
            : null;
    }

    private string? WhyNoProgress(EventHandlerStatus handler)
    {
        var name = handler.Name;
        if (handler.Error is { } error)
        {
            return $"the event handler '{name}' fails at event {handler.FailedPosition}: {error.TrimEnd('.')}. It is tried again until it"
                + $" succeeds, or until you run {server.Commands.Quote("handler skip", $"{name} {handler.FailedPosition}")}";
        }

        var isMissing = server.Protocol.Role == RaftRole.Leader && settings.EventHandlers.All(own => own.Name != name);
        return isMissing
            ? $"{server.Id} has no event handler '{name}'. Deploy code with it, or run {server.Commands.Quote("handler remove", name)}"
            : null;
    }
}

/// <summary>An attempt of an event handler on this server has failed.</summary>
internal sealed record HandlerFailed(string Name, long Position, Exception Cause) : IMonitorMessage, Akka.Event.IDeadLetterSuppression
{
    public Exception LoggedCause { get; } = ShortenedException.Of(Cause);
}
