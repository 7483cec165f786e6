using System.Collections.Concurrent;
using System.Diagnostics;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Diagnostics;

/// <summary>A proposal's trace, from the client to the journals and the state machine.</summary>
public sealed class TracingTests() : RaftTestKit(config: "akka-raft.cluster-id = tracing-spec")
{
    [Fact]
    public async Task A_proposal_that_is_sampled_is_one_trace()
    {
        var spans = new ConcurrentQueue<Activity>();
        var leader = await AwaitLeader();
        await AwaitConvergence();
        using var client = CreateClient(settings => settings with { Session = false });
        using var caller = new Activity("caller").SetIdFormat(ActivityIdFormat.W3C);
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == RaftDiagnostics.ActivitySourceName,
            Sample = (ref ActivityCreationOptions<ActivityContext> options) =>
                options.TraceId == caller.TraceId ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = span => spans.Enqueue(span),
        };
        caller.ActivityTraceFlags = ActivityTraceFlags.Recorded;
        caller.Start();
        ActivitySource.AddActivityListener(listener);

        var answer = client.ProposeAsync<string>("traced");
        await Await(() => answer.IsCompleted, "the answer");
        await AwaitConvergence();
        var index = (await answer).Index;

        var own = spans.Where(span => span.TraceId == caller.TraceId).ToList();
        var propose = Assert.Single(own, span => span.OperationName == "raft.propose String");
        Assert.Equal((caller.SpanId, index.Value), (propose.ParentSpanId, Assert.IsType<long>(propose.GetTagItem("raft.log.index"))));
        var replicate = Assert.Single(own, span => span.OperationName == "raft.replicate");
        Assert.Equal((propose.SpanId, leader.Value), (replicate.ParentSpanId, replicate.GetTagItem("raft.server.id")));
        var writes = own.Where(span => span.OperationName == "raft.journal.write").ToList();
        Assert.Equal(Servers.Select(server => server.Value), writes.Select(span => (string?)span.GetTagItem("raft.server.id")).Order());
        Assert.All(writes, span => Assert.Equal(replicate.SpanId, span.ParentSpanId));
        Assert.Equal(replicate.SpanId, Assert.Single(own, span => span.OperationName == "raft.apply String").ParentSpanId);
        Assert.All(own, span => Assert.Equal(ActivityStatusCode.Unset, span.Status));
    }

    [Fact]
    public async Task Nothing_is_traced_for_a_caller_whose_trace_is_not_recorded()
    {
        await AwaitLeader();
        using var client = CreateClient(settings => settings with { Session = false });
        var spans = new ConcurrentQueue<Activity>();
        using var caller = new Activity("caller").SetIdFormat(ActivityIdFormat.W3C).Start();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == RaftDiagnostics.ActivitySourceName,
            Sample = (ref ActivityCreationOptions<ActivityContext> options) =>
                (options.Parent.TraceFlags & ActivityTraceFlags.Recorded) != 0
                    ? ActivitySamplingResult.AllDataAndRecorded
                    : ActivitySamplingResult.None,
            ActivityStarted = span => spans.Enqueue(span),
        };
        ActivitySource.AddActivityListener(listener);

        var answer = client.ProposeAsync<string>("untraced");
        await Await(() => answer.IsCompleted, "the answer");

        Assert.DoesNotContain(spans, span => span.TraceId == caller.TraceId);
    }
}
