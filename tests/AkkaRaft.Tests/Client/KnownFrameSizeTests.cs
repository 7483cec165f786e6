using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;

namespace AkkaRaft.Tests.Client;

/// <summary>
/// An operator raises the frame size one server at a time. The client and a follower have the larger size, but the leader does not.
/// </summary>
public sealed class KnownFrameSizeTests : IServerView
{
    private const int Small = 100_000;
    private const int Large = 2_000_000;

    private static readonly Command Payload = new(SerializerId: 1, Manifest: "", new byte[300_000]);

    private readonly PendingCalls _calls;

    public KnownFrameSizeTests()
    {
        var settings = RaftClientSettings.From(Raft.DefaultConfig) with { MaxAnswerBytes = Large };
        _calls = new PendingCalls(settings, this, () => TimeSpan.Zero);
    }

    KnownLeader IServerView.Leader { get; } = new(new HistoryChoice(timeout: TimeSpan.Zero));

    string? IServerView.WhyNobody => null;

    bool IServerView.AreAllForeign => false;

    [Fact]
    public async Task A_command_that_is_too_large_for_the_leader_is_rejected_although_a_follower_has_answered()
    {
        var command = Add(new ProposeRequest(Payload));
        Answer(Add(new QueryRequest(Query: null, Consistency.Local)), Result, Large);
        var probe = Probe();
        Answer(probe, FailureAnswer.Rejected(Term.Zero, RejectionReason.NotLeader), Large);

        Assert.True(probe.NeedsLeader);
        Assert.False(_calls.TryPrepare(command) || command.IsDone);

        Answer(probe, Result, Small);

        Assert.False(_calls.TryPrepare(command));
        Assert.True(command.IsDone);
        Assert.Equal(RejectionReason.TooLarge, (await Assert.ThrowsAsync<ProposalRejectedException>(() => command.Task)).Reason);
    }

    [Fact]
    public void A_large_local_read_needs_neither_a_leader_nor_its_frames()
    {
        var read = Add(new QueryRequest(Payload, Consistency.Local));
        var probe = Probe();

        Answer(probe, Result, Large);
        Answer(Add(new QueryRequest(Query: null)), Result, Small);

        Assert.False(probe.NeedsLeader);
        Assert.True(_calls.TryPrepare(read));
    }

    void IServerView.OnFailure(Answers answers, FailureAnswer answer)
    {
    }

    RequestDiagnostics IServerView.Diagnostics(TimeSpan askedAt, TimeSpan now) => new(null, Term.Zero, null, [], now - askedAt);

    private static ResultAnswer Result => new(0, new LogIndex(1), Result: null);

    private Call Add(ClientRequest request)
    {
        var call = new Call(request);
        _calls.Add(call);
        return call;
    }

    private Call Probe()
    {
        _calls.ProbeFrameIfNeeded();
        return Assert.Single(_calls.Waiting, call => call.Payload is null);
    }

    private void Answer(Call call, Answer answer, int maxRequestBytes)
    {
        _calls.SendWaiting(each => each == call);
        _calls.BeginAttempt(call, TimeSpan.Zero, path: null);
        var answers = new Answers(new ServerId("a"), Term.Zero, [answer with { Id = call.Id }]) { MaxRequestBytes = maxRequestBytes };
        _calls.OnAnswer(answers, answers.Items[0], TimeSpan.Zero);
    }
}
