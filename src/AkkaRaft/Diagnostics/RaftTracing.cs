using System.Diagnostics;
using AkkaRaft.Messages;

namespace AkkaRaft.Diagnostics;

/// <summary>
/// Spans of a sampled proposal: <c>raft.propose</c> on the client, <c>raft.replicate</c> and <c>raft.apply</c> on the leader, and
/// <c>raft.journal.write</c> on every server. A query has <c>raft.query</c>, and an event handler <c>raft.handle</c>. Trace data never
/// enters the log.
/// </summary>
internal static class RaftTracing
{
    /// <summary>The length of a W3C traceparent, version 00.</summary>
    public const int TraceParentLength = 55;

    private static readonly ActivitySource Source = new(RaftDiagnostics.ActivitySourceName, RaftDiagnostics.Version);

    public static Activity? StartProposal(object command) => StartCall("raft.propose", command);

    /// <summary>
    /// Starts the span of a query. The polls of subscribers and handlers get no span. Each would be a trace of its own, which only shows
    /// the wait.
    /// </summary>
    public static Activity? StartQuery(object query) => query is IServerQuery ? null : StartCall("raft.query", query);

    /// <summary>
    /// Starts the span of an event handler. The span becomes the current one, so that it is the parent of what the handler does.
    /// </summary>
    public static Activity? StartHandler(string handler, object published, long position, ActivityContext parent)
    {
        var span = Source.HasListeners() ? Source.StartActivity(NameOf("raft.handle", published), ActivityKind.Consumer, parent) : null;
        return span?.SetTag("raft.handler.name", handler).SetTag("raft.event.position", position);
    }

    /// <summary>Appends the name of a command, query or event to that of an operation. The message's content never enters a span.</summary>
    public static string NameOf(string operation, object? message) => message switch
    {
        null => operation,
        EntityMessage entity => NameOf(operation, entity.Message),
        INamedRequest named => $"{operation} {named.Name}",
        _ => $"{operation} {message.GetType().Name}",
    };

    public static string? TraceParentOf(Activity? span) =>
        (span ?? Activity.Current) is { Recorded: true, IdFormat: ActivityIdFormat.W3C } recorded ? recorded.Id : null;

    public static ActivityContext? Read(string? traceParent) =>
        traceParent is not null && Source.HasListeners()
            && ActivityContext.TryParse(traceParent, null, isRemote: true, out var context)
            && (context.TraceFlags & ActivityTraceFlags.Recorded) != 0
            ? context
            : null;

    /// <summary>Starts a span without changing Activity.Current, because the actor's thread moves on to other work.</summary>
    public static Activity? Start(
        string name, ActivityKind kind, ActivityContext parent, ServerDiagnostics server, IEnumerable<ActivityLink>? links = null)
    {
        var current = Activity.Current;
        var span = Source.StartActivity(name, kind, parent, server.Attributes, links);
        Activity.Current = current;
        return span;
    }

    public static void End(Activity? span, string? error = null)
    {
        if (span is not null)
        {
            var current = Activity.Current;
            span.SetStatus(error is null ? ActivityStatusCode.Unset : ActivityStatusCode.Error, error).Stop();
            Activity.Current = current;
        }
    }

    private static Activity? StartCall(string operation, object request) =>
        Source.HasListeners() ? Source.StartActivity(NameOf(operation, request), ActivityKind.Client) : null;
}
