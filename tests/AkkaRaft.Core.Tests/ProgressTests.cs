using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Leader;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

public class ProgressTests
{
    private const long FirstSequence = 5;

    [Fact]
    public void It_begins_with_one_probe_at_a_time()
    {
        var peer = Fresh(nextIndex: 11);

        Assert.True(peer.MaySendEntries(16, isBatchFull: false));
        peer.Sent(1, bytes: 10, I(0), TimeSpan.Zero);

        Assert.False(peer.MaySendEntries(16, isBatchFull: false));
        Assert.Equal((ProgressState.Probe, I(11)), (peer.State, peer.NextIndex));
    }

    [Fact]
    public void A_success_ends_the_probe_and_opens_the_window()
    {
        var peer = Replicating(match: 10);

        peer.Sent(3, bytes: 10, I(0), TimeSpan.Zero);
        peer.Sent(2, bytes: 10, I(0), TimeSpan.Zero);

        Assert.Equal((I(10), I(16)), (peer.MatchIndex, peer.NextIndex));
        Assert.True(peer.MaySendEntries(3, isBatchFull: false));
        Assert.False(peer.MaySendEntries(2, isBatchFull: false));
    }

    [Fact]
    public void An_answer_frees_all_requests_that_it_covers()
    {
        var peer = Replicating(match: 10);
        peer.Sent(3, bytes: 10, I(0), TimeSpan.Zero);
        peer.Sent(2, bytes: 10, I(0), TimeSpan.Zero);
        peer.Sent(1, bytes: 10, I(0), TimeSpan.Zero);

        Assert.True(peer.Accepted(FirstSequence, I(15), TimeSpan.Zero));

        Assert.False(peer.IsIdle);
        Assert.True(peer.MaySendEntries(2, isBatchFull: false));
        Assert.False(peer.MaySendEntries(1, isBatchFull: false));
    }

    [Fact]
    public void A_late_success_does_not_lower_the_match_index()
    {
        var peer = Replicating(match: 10);

        Assert.False(peer.Accepted(FirstSequence, I(4), TimeSpan.Zero));

        Assert.Equal((I(10), I(11)), (peer.MatchIndex, peer.NextIndex));
    }

    [Theory]
    [InlineData(FirstSequence, 12, true)]
    [InlineData(FirstSequence, 10, false)]
    [InlineData(FirstSequence, 3, false)]
    [InlineData(FirstSequence - 1, 12, false)]
    public void A_refusal_counts_unless_it_is_late(long round, long rejected, bool counts)
    {
        var peer = Replicating(match: 10);
        peer.Sent(5, bytes: 10, I(0), TimeSpan.Zero);

        Assert.Equal(!counts, peer.IsStaleReply(round, I(rejected)));
    }

    [Fact]
    public void In_a_probe_only_the_refusal_of_the_probe_counts()
    {
        var peer = Fresh(nextIndex: 11);

        Assert.False(peer.IsStaleReply(FirstSequence, I(10)));
        Assert.True(peer.IsStaleReply(FirstSequence, I(9)));
        Assert.True(peer.IsStaleReply(FirstSequence, I(12)));
    }

    [Fact]
    public void A_new_probe_forgets_what_was_in_progress_and_never_goes_below_the_match_index()
    {
        var peer = Replicating(match: 10);
        peer.Sent(5, bytes: 10, I(0), TimeSpan.Zero);

        peer.Probe(I(4), newSequence: 6);

        Assert.Equal((ProgressState.Probe, I(11)), (peer.State, peer.NextIndex));
        Assert.True(peer.MaySendEntries(1, isBatchFull: false));
        Assert.True(peer.IsStaleReply(5, I(15)));
    }

    [Fact]
    public void A_success_from_before_the_probe_does_not_end_it()
    {
        var peer = Replicating(match: 10);
        peer.Sent(5, bytes: 10, I(0), TimeSpan.Zero);
        peer.Probe(I(12), newSequence: 6);

        Assert.True(peer.Accepted(sequence: 5, I(11), TimeSpan.Zero));
        Assert.Equal((ProgressState.Probe, I(11), I(13)), (peer.State, peer.MatchIndex, peer.NextIndex));

        Assert.False(peer.Accepted(sequence: 6, I(11), TimeSpan.Zero));
        Assert.Equal((ProgressState.Replicate, I(13)), (peer.State, peer.NextIndex));
    }

    [Fact]
    public void Its_reads_wait_until_it_may_apply_their_read_index()
    {
        var peer = Replicating(match: 10);
        peer.ReadIndex = I(10);

        peer.Sent(2, bytes: 10, leaderApplied: I(9), TimeSpan.Zero);
        Assert.True(peer.HasWaitingReads);

        peer.Sent(0, bytes: 0, leaderApplied: I(10), TimeSpan.Zero);
        Assert.False(peer.HasWaitingReads);
    }

    private static Progress Fresh(long nextIndex) =>
        new(S2, 0, I(nextIndex), FirstSequence, NewWindow(), new LinkWindow(NewWindow()), TimeSpan.Zero);

    private static SendWindow NewWindow() => new(minBytes: 1000, maxBytes: 1000, TimeSpan.Zero);

    private static Progress Replicating(long match)
    {
        var peer = Fresh(match + 1);
        peer.Accepted(FirstSequence, I(match), TimeSpan.Zero);
        Assert.Equal(ProgressState.Replicate, peer.State);
        return peer;
    }
}
