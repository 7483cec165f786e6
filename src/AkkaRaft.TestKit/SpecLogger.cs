using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using Akka.TestKit;

namespace AkkaRaft.TestKit;

/// <summary>
/// Akka's logger for tests, which prints only errors. A spec causes warnings on purpose, so they are kept for the report of a failure. With
/// <c>akka.loglevel = DEBUG</c>, it prints everything.
/// </summary>
internal sealed class SpecLogger : TestEventListener
{
    private const int MaxWarnings = 10;

    private static readonly ConditionalWeakTable<ActorSystem, ConcurrentQueue<string>> Warnings = [];

    private readonly ActorSystem _system = Context.System;

    /// <summary>Returns the last warnings, oldest first.</summary>
    public static IReadOnlyList<string> WarningsOf(ActorSystem system) => [.. Warnings.GetOrCreateValue(system)];

    protected override void Print(LogEvent logEvent)
    {
        if (logEvent is Error || _system.EventStream.LogLevel == LogLevel.DebugLevel)
        {
            base.Print(logEvent);
        }

        // Each message to a crashed server is a dead letter. The trace already has those.
        if (logEvent is Warning { Message: not DeadLetter })
        {
            var warnings = Warnings.GetOrCreateValue(_system);
            warnings.Enqueue($"{ClusterTrace.TimeOf(_system.Scheduler.MonotonicClock),9}  {logEvent.Message}");
            if (warnings.Count > MaxWarnings)
            {
                warnings.TryDequeue(out _);
            }
        }
    }
}
