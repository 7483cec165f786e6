using System.Collections.Concurrent;
using System.Diagnostics;

namespace AkkaRaft.Testing;

/// <summary>Starts a caller's span, and records AkkaRaft's spans of that trace. Tests that run meanwhile are not sampled.</summary>
public sealed class RecordedTrace : IDisposable
{
    private readonly ConcurrentQueue<Activity> _spans = new();
    private readonly ActivityListener _listener;

    public RecordedTrace()
    {
        Caller = new Activity("caller") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();
        _listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == RaftDiagnostics.ActivitySourceName,
            Sample = (ref options) =>
                options.TraceId == Caller.TraceId ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = _spans.Enqueue,
        };
        ActivitySource.AddActivityListener(_listener);
    }

    public Activity Caller { get; }

    /// <summary>The spans of this name that have ended.</summary>
    public IReadOnlyList<Activity> this[string name] =>
        [.. _spans.Where(span => span.TraceId == Caller.TraceId && span.DisplayName == name)];

    public void Dispose()
    {
        _listener.Dispose();
        Caller.Dispose();
    }
}
