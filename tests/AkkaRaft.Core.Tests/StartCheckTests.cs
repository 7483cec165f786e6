using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Tests;

/// <summary>Compares what a server has promised its peers with what it recovers from disk at its next start.</summary>
public sealed class StartCheckTests
{
    private const long Directory = 7;
    private static readonly ServerId A = new("a");
    private static readonly ServerId B = new("b");
    private static readonly ServerId C = new("c");

    [Fact]
    public void A_start_with_everything_that_was_promised_is_accepted()
    {
        var witness = Witness();
        Tell(witness, Acknowledges(term: 3, match: 10), start: 1);

        var check = StartOf(start: 2, term: 3, last: 10);
        var answer = Announce(check, witness);

        Assert.Equal(new Promise(new Term(3), new LogIndex(10)), answer.Promised);
        Assert.Null(check.Receive(answer, Directory, 1).Proof);
        Assert.True(check.IsAnsweredBy([A, B]));
    }

    [Theory]
    [InlineData(9, true)]
    [InlineData(10, false)]
    public void A_leader_promises_what_is_on_its_own_disk_and_not_what_it_sends(long last, bool isProved)
    {
        var witness = Witness();
        var heartbeat = new AppendEntries(A, B, new Term(3), new LogIndex(12), new Term(3), [], new LogIndex(12), 1);
        Tell(witness, heartbeat with { LeaderDurable = new LogIndex(10) }, start: 1);

        var check = StartOf(start: 2, term: 3, last);

        Assert.Equal(isProved, check.Receive(Announce(check, witness), Directory, 1).Proof is not null);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void A_restarted_witness_accuses_another_run_and_not_the_one_that_has_promised(long start, bool isProved)
    {
        var witness = Witness();
        Tell(witness, Acknowledges(term: 3, match: 10), start: 1);
        var restarted = new StartCheck(B, 5, default, isNew: false) { Promises = new PeerPromises(witness.Promises.TakeRecords()) };

        var check = StartOf(start, term: 3, last: 4);

        Assert.Equal(isProved, check.Receive(Announce(check, restarted), Directory, 5).Proof is not null);
    }

    [Fact]
    public void A_new_server_is_accepted_however_many_others_were_seen()
    {
        var check = StartOf(start: 2, term: 3, last: 10);
        for (var unknown = 0; unknown < 1000; unknown++)
        {
            var id = new ServerId($"unknown{unknown}");
            check.Receive(new StartAcknowledged(id, A, new Term(3), 2, 1, default), Directory, 1);
            Assert.True(check.IsAnsweredBy([id]));
        }

        check.Receive(new StartAcknowledged(B, A, new Term(3), 2, 1, default), Directory, 1);
        Assert.True(check.Receive(new RequestVote(B, A, new Term(4), new LogIndex(10), new Term(3), false), Directory, 1).IsInput);
    }

    [Theory]
    [InlineData(3, 9)]
    [InlineData(2, 40)]
    public void A_start_with_less_than_was_promised_proves_that_the_disk_is_older(long term, long last)
    {
        var witness = Witness();
        Tell(witness, Acknowledges(term: 3, match: 10), start: 1);

        var check = StartOf(start: 2, term, last);
        var proof = check.Receive(Announce(check, witness), Directory, 1).Proof;

        Assert.Equal(
            $"a has lost data that it acknowledged to b: entry 10 in term 3; its journal ends at entry {last} in term {term}", proof);
        Assert.False(check.IsAnsweredBy([B]));
    }

    [Fact]
    public void A_later_term_may_have_replaced_what_was_acknowledged_in_an_earlier_one()
    {
        var witness = Witness();
        Tell(witness, Acknowledges(term: 3, match: 10), start: 1);

        var check = StartOf(start: 2, term: 4, last: 5);

        Assert.Null(check.Receive(Announce(check, witness), Directory, 1).Proof);
    }

    [Fact]
    public void A_vote_promises_its_term()
    {
        var witness = Witness();
        Tell(witness, new RequestVoteReply(A, B, new Term(5), true), start: 1);

        var check = StartOf(start: 2, term: 4, last: 90);

        var proof = check.Receive(Announce(check, witness), Directory, 1).Proof;
        Assert.Contains("lost data that it acknowledged to b: term 5", proof, StringComparison.Ordinal);
    }

    [Fact]
    public void What_is_promised_in_the_present_start_proves_nothing_against_it()
    {
        var witness = Witness();
        var check = StartOf(start: 2, term: 3, last: 10);
        Tell(witness, Acknowledges(term: 3, match: 20), start: 2);

        Assert.Null(check.Receive(Announce(check, witness), Directory, 1).Proof);
    }

    [Fact]
    public void A_late_answer_to_a_former_start_says_nothing()
    {
        var witness = Witness();
        var former = StartOf(start: 1, term: 3, last: 0);
        Tell(witness, Acknowledges(term: 3, match: 10), start: 1);
        var late = Announce(former, witness);

        var check = StartOf(start: 2, term: 3, last: 10);
        check.Receive(late, Directory, 1);

        Assert.False(check.IsAnsweredBy([B]));
    }

    [Fact]
    public void A_late_message_of_an_earlier_run_counts_as_its_promise_and_not_the_other_way_round()
    {
        var witness = Witness();
        var check = StartOf(start: 2, term: 3, last: 12);
        Tell(witness, Acknowledges(term: 3, match: 10), start: 1);
        Tell(witness, Acknowledges(term: 3, match: 20), start: 2);
        Tell(witness, Acknowledges(term: 3, match: 12), start: 1);
        Tell(witness, Acknowledges(term: 3, match: 21), start: 2);

        Assert.Equal(new Promise(new Term(3), new LogIndex(12)), Announce(check, witness).Promised);
    }

    [Fact]
    public void A_server_ignores_a_peer_that_has_not_answered_and_asks_it_again()
    {
        var check = StartOf(start: 2, term: 3, last: 10);
        var request = new RequestVote(B, A, new Term(4), new LogIndex(10), new Term(3), false);

        var reception = check.Receive(request, Directory, 1);

        Assert.False(reception.IsInput);
        Assert.Equal(new StartAnnounced(A, B, new Term(3), Round: 1), reception.Reply);
        check.Receive(Announce(check, Witness()), Directory, 1);
        Assert.True(check.Receive(request, Directory, 1).IsInput);
    }

    [Fact]
    public void A_late_witness_of_a_run_with_a_higher_id_does_not_turn_new_promises_into_evidence()
    {
        var late = new StartCheck(C, 1, default, isNew: true);
        Tell(late, Acknowledges(term: 3, match: 10), start: 100);
        var check = StartOf(start: 50, term: 3, last: 10);
        var witness = Witness();
        check.Receive(Announce(check, witness), Directory, 1);
        Tell(witness, Acknowledges(term: 3, match: 13), start: 50);

        var reception = check.Receive(Announce(check, late, C), Directory, 1);

        Assert.Equal(new Reception(false), reception);
        Assert.True(check.IsAnsweredBy([B, C]));
    }

    [Fact]
    public void An_old_copy_is_found_however_often_it_starts_and_whatever_its_ids()
    {
        var witness = Witness();
        Tell(witness, Acknowledges(term: 3, match: 10), start: 50);

        foreach (var start in Enumerable.Range(45, 10).Except([50]))
        {
            var check = StartOf(start, term: 3, last: 9);
            Assert.NotNull(check.Receive(Announce(check, witness), Directory, 1).Proof);
        }
    }

    [Fact]
    public void A_new_directory_has_promised_nothing()
    {
        var witness = Witness();
        Tell(witness, Acknowledges(term: 3, match: 10), start: 1);
        var check = new StartCheck(A, 2, default, isNew: true);

        Assert.True(check.IsAnsweredBy([B, C]));
        var answer = (StartAcknowledged)witness.Receive(new StartAnnounced(A, B, default, Round: 1), Directory + 1, 2).Reply!;
        Assert.Equal(default, answer.Promised);
    }

    [Fact]
    public void A_directory_that_went_back_to_when_it_was_empty_is_found()
    {
        var witness = Witness();
        Tell(witness, Acknowledges(term: 3, match: 10), start: 1);
        var check = new StartCheck(A, 2, default, isNew: true);

        var reception = check.Receive(new RequestVote(B, A, new Term(4), new LogIndex(10), new Term(3), false), Directory, 1);

        Assert.True(reception.IsInput);
        var answer = witness.Receive(Assert.IsType<StartAnnounced>(reception.Reply), Directory, 2).Reply;
        Assert.NotNull(check.Receive(Assert.IsType<StartAcknowledged>(answer), Directory, 1).Proof);
    }

    [Fact]
    public void Late_messages_from_a_lost_data_directory_are_dropped()
    {
        var check = StartOf(start: 2, term: 3, last: 10);
        var answerOfLost = Announce(check, Witness());
        check.Receive(answerOfLost, Directory, 1);
        var message = new AppendEntriesReply(B, A, new Term(3), 1, true, new LogIndex(10), LogIndex.Zero, LogIndex.Zero, Term.Zero);

        // The new directory is believed once it has answered.
        var first = check.Receive(message, Directory + 1, 9);
        Assert.False(first.IsInput);
        check.Receive(Witness().Receive(first.Reply!, Directory, check.Start).Reply!, Directory + 1, 9);
        check.Receive(answerOfLost, Directory, 1);

        Assert.False(check.Receive(message, Directory, 1).IsInput);
        Assert.True(check.Receive(message, Directory + 1, 9).IsInput);
    }

    private static StartCheck Witness() => new(B, 1, default, isNew: true);

    private static StartCheck StartOf(long start, long term, long last) =>
        new(A, start, new Promise(new Term(term), new LogIndex(last)), isNew: false);

    private static AppendEntriesReply Acknowledges(long term, long match) => new(
        A, B, new Term(term), 1, true, new LogIndex(match), LogIndex.Zero, LogIndex.Zero, Term.Zero);

    private static void Tell(StartCheck witness, RaftMessage message, long start) =>
        Assert.True(witness.Receive(message, Directory, start).IsInput);

    private static StartAcknowledged Announce(StartCheck check, StartCheck witness, ServerId? to = null) =>
        (StartAcknowledged)witness.Receive(check.AnnouncementsTo([to ?? B]).Single(), Directory, check.Start).Reply!;
}
