using System.Diagnostics;

namespace AkkaRaft.Diagnostics;

/// <summary>
/// Spans of a sampled proposal: <c>raft.propose</c> on the client, <c>raft.replicate</c> and <c>raft.apply</c> on the leader, and
/// <c>raft.journal.write</c> on every server. Trace data never enters the log.
/// </summary>
internal static class RaftTracing
{
    /// <summary>The length of a W3C traceparent, version 00.</summary>
    public const int TraceParentLength = 55;

    private static readonly ActivitySource Source = new(RaftDiagnostics.ActivitySourceName, RaftDiagnostics.Version);

    public static Activity? StartProposal() => Source.StartActivity("raft.propose", ActivityKind.Client);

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
}
