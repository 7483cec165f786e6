using AkkaRaft.Core.Identity;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Tests.Decisions;

/// <summary>A witness remembers how far a node's journal went, and the node compares that with its disk after a restart.</summary>
public sealed class NodeStartCheckTests
{
    private static readonly NodeId Node = new(1);
    private static readonly NodeId Witness = new(2);

    private readonly NodeStartCheck _witness = new(start: 99, onDisk: 0);

    [Theory]
    [InlineData(50, true)]
    [InlineData(51, true)]
    [InlineData(49, false)]
    public void A_journal_must_reach_as_far_as_an_earlier_run_has_reported(long onDisk, bool passes)
    {
        _witness.OnReceived(Node, senderStart: 1, written: 50);
        var restarted = new NodeStartCheck(start: 2, onDisk);
        _witness.OnReceived(Node, restarted.Start, onDisk);

        Assert.Equal(passes, restarted.OnAnswer(Witness, _witness.AnswerFor(Node)));
        Assert.Equal(passes, restarted.Proof is null);
    }

    [Theory]
    [InlineData(1UL, true)]
    [InlineData(2UL, false)]
    public void A_restarted_witness_accuses_another_run_and_not_the_one_that_has_reported(ulong start, bool passes)
    {
        var promises = new PeerPromises();
        new NodeStartCheck(start: 98, onDisk: 0, promises).OnReceived(Node, senderStart: 1, written: 50);
        var witness = new NodeStartCheck(start: 99, onDisk: 0, new PeerPromises(promises.TakeRecords()));
        var node = new NodeStartCheck(start, onDisk: 10);
        witness.OnReceived(Node, start, written: 10);

        Assert.Equal(passes, node.OnAnswer(Witness, witness.AnswerFor(Node)));
    }

    [Fact]
    public void An_answer_for_an_earlier_run_neither_confirms_nor_accuses()
    {
        var restarted = new NodeStartCheck(start: 2, onDisk: 10);

        Assert.False(restarted.OnAnswer(Witness, new SeenStart(Start: 1, WrittenBefore: 50)));
        Assert.Null(restarted.Proof);
    }

    [Fact]
    public void A_late_message_of_an_earlier_run_does_not_turn_new_writes_into_evidence()
    {
        _witness.OnReceived(Node, senderStart: 1, written: 50);
        var restarted = new NodeStartCheck(start: 2, onDisk: 50);
        _witness.OnReceived(Node, restarted.Start, written: 60);
        _witness.OnReceived(Node, senderStart: 1, written: 50);
        _witness.OnReceived(Node, restarted.Start, written: 70);

        Assert.True(restarted.OnAnswer(Witness, _witness.AnswerFor(Node)));
    }

    [Fact]
    public void Copies_that_are_started_later_do_not_stop_a_node_that_has_been_confirmed()
    {
        var original = new NodeStartCheck(start: 1, onDisk: 10);
        _witness.OnReceived(Node, original.Start, written: 50);
        original.OnAnswer(Witness, _witness.AnswerFor(Node));

        _witness.OnReceived(Node, senderStart: 2, written: 30);
        _witness.OnReceived(Node, original.Start, written: 60);

        Assert.Equal(new SeenStart(original.Start, WrittenBefore: 30), _witness.AnswerFor(Node));
        Assert.True(original.OnAnswer(Witness, _witness.AnswerFor(Node)));
    }
}
