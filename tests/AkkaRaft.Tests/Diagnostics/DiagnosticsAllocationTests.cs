using System.Diagnostics.Metrics;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Tests.Diagnostics;

/// <summary>Measuring a proposal must not allocate. This class runs alone, because the listeners of other specs do.</summary>
[Collection(Alone.Name)]
public sealed class DiagnosticsAllocationTests
{
    private const int Rounds = 10_000;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Nothing_is_allocated_for_a_measurement(bool isListenedTo)
    {
        var measured = 0L;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, each) =>
        {
            if (isListenedTo && instrument.Meter.Name == RaftDiagnostics.MeterName)
            {
                each.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, _, _, _) => measured++);
        listener.SetMeasurementEventCallback<double>((_, _, _, _) => measured++);
        listener.Start();
        using var server = new ServerDiagnostics(new MetricSeries("allocation", new ServerId("node1")), TimeSpan.FromSeconds(3));
        var (first, second) = (new ServerId("node1"), new ServerId("node2"));
        LogEntry[] entries = [new(new LogIndex(1), new Term(1), NoOp.Instance), new(new LogIndex(2), new Term(1), NoOp.Instance)];
        var append = new AppendEntries(first, second, new Term(1), LogIndex.Zero, Term.Zero, entries, LogIndex.Zero, 1);
        var rejection = new Rejection(Term.Zero, null, RejectionReason.Overloaded);
        var persist = new Persist(1, [new EntriesAppended(entries)]);

        Measure();
        var before = GC.GetAllocatedBytesForCurrentThread();
        measured = 0;
        for (var round = 0; round < Rounds; round++)
        {
            Measure();
        }

        // The JIT may recompile the loop while it runs. That allocates too, but far less than one object per round.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Rounds);
        Assert.Equal(isListenedTo ? 9 * Rounds : 0, measured);

        void Measure()
        {
            server.Committed(TimeSpan.FromMilliseconds(1));
            server.Applied(TimeSpan.FromMilliseconds(1));
            server.Written(persist, TimeSpan.FromMilliseconds(1));
            server.Sent(append);
            server.ReadsServed(ReadConsistency.Stale, 3);
            server.Failed(rejection);
            _ = RaftTracing.Read(null);
            _ = server.Traces.TraceParentOf(append);
            _ = server.Traces.StartWrite(persist);
        }
    }

    /// <summary>Nothing else runs meanwhile.</summary>
    [CollectionDefinition(Name, DisableParallelization = true)]
    public sealed class Alone
    {
        public const string Name = "alone";
    }
}
