namespace AkkaRaft.Node.Connection;

/// <summary>Presents the timers, events and event handlers of a state machine.</summary>
internal static class EventReport
{
    /// <summary>Describes the timers, events and handlers. Returns no lines for a state machine that uses none of them.</summary>
    public static IEnumerable<string> LinesOf(IReadOnlyList<NodeReport> all)
    {
        // Only the leader knows whether a handler fails.
        if ((all.LatestLeader()?.Status ?? all.RunningServers().MaxBy(server => server.LastApplied)) is not { } status)
        {
            yield break;
        }

        if (status.PendingTimers > 0)
        {
            yield return $"Pending timers: {status.PendingTimers}.";
        }

        if (status.LastEventPosition > 0)
        {
            yield return $"Last event: {status.LastEventPosition}.";
        }

        // The advice below the table has the error.
        foreach (var handler in status.EventHandlers)
        {
            yield return ProgressOf(handler);
        }
    }

    public static string TextOf(EventHandlerStatus handler) => handler.Error is { } error
        ? $"{ProgressOf(handler)} It fails at event {handler.FailedPosition}: {error}"
        : ProgressOf(handler);

    public static object ToJson(EventHandlerStatus handler) => new
    {
        name = handler.Name,
        position = handler.Position,
        backlog = handler.Backlog,
        failedAt = handler.Error is null ? (long?)null : handler.FailedPosition,
        error = handler.Error,
    };

    private static string ProgressOf(EventHandlerStatus handler) =>
        $"Handler {handler.Name}: position {handler.Position}, backlog {handler.Backlog}.";
}
