using System.Text.Json;
using AkkaRaft.Node.Dashboard;
using AkkaRaft.Node.Observer;

namespace AkkaRaft.Node.Tests.Dashboard;

public sealed class OpenProposalsTests
{
    private const long History = 7;

    private static readonly NodeFacts Killed = new("node1", NodeState.Killed);

    private readonly Chronicle _chronicle = new(new OpenPages(() => true));
    private readonly OpenProposals _proposals;

    public OpenProposalsTests() => _proposals = new OpenProposals(_chronicle);

    private string[] Lines => [.. _chronicle.Lines.Select(line => JsonElement.Parse(line.Json).GetProperty("text").GetString()!)];

    [Fact]
    public void A_proposal_keeps_one_line_until_the_logs_show_its_outcome()
    {
        var id = Propose("x", "1");
        _proposals.OnReport(new ProposalReport(id, Outcome.Waiting, Entry: new ProposalEntry(id, 0, Index: 8, Term: 2)), History);
        Assert.Empty(_proposals.Awaited);

        _proposals.OnAway(Killed);
        Assert.Equal(["Unknown: x = 1 is entry 8 of term 2, which may be committed or replaced. node1 could not answer."], Lines);
        Assert.Equal([new ProposalEntry(id, History, 8, 2)], _proposals.Awaited);

        _proposals.OnReport(new ProposalReport(id, Outcome.Committed, Index: 8), History);
        Assert.Equal(["Committed at index 8: x = 1"], Lines);
        Assert.Empty(_proposals.Awaited);
    }

    [Fact]
    public void A_late_timeout_does_not_undo_a_commit()
    {
        var id = Propose("x", "");
        _proposals.OnReport(new ProposalReport(id, Outcome.Committed, Index: 8), History);

        _proposals.OnReport(new ProposalReport(id, Outcome.Unknown), History);
        _proposals.OnAway(Killed);

        Assert.Equal(["Committed at index 8: x = (empty)"], Lines);
    }

    [Fact]
    public void The_loss_of_another_node_leaves_a_proposal_waiting()
    {
        Propose("x", "1");

        _proposals.OnAway(Killed with { Name = "node2" });

        Assert.Equal(["Waiting: x = 1 was sent to node1."], Lines);
    }

    [Fact]
    public void A_long_value_is_cut_between_characters_and_counted()
    {
        Propose("x", "\n" + string.Concat(Enumerable.Repeat("😀", 1500)));

        Assert.Equal([$@"Waiting: x = \n{string.Concat(Enumerable.Repeat("😀", 39))}… (1,501 characters) was sent to node1."], Lines);
    }

    [Fact]
    public void At_the_limit_only_an_unknown_proposal_makes_room()
    {
        var ids = Enumerable.Range(0, OpenProposals.MaxOpen).Select(_ => Propose("x", "1")).ToList();
        Assert.False(_proposals.TryMakeRoom());

        _proposals.OnReport(new ProposalReport(ids[3], Outcome.Unknown), History);

        Assert.True(_proposals.TryMakeRoom());
    }

    [Fact]
    public void An_outcome_is_shown_although_the_chronicle_has_dropped_its_line()
    {
        var id = Propose("x", "1");
        for (var i = 0; i < Chronicle.MaxLines; i++)
        {
            _chronicle.Add("Something else.");
        }

        _proposals.OnReport(new ProposalReport(id, Outcome.Committed, Index: 8), History);

        Assert.Equal(Chronicle.MaxLines, Lines.Length);
        Assert.Equal("Committed at index 8: x = 1", Lines[^1]);
    }

    private long Propose(string key, string value)
    {
        var proposed = new ProposedValue(_chronicle.NewId(), key, value);
        _proposals.Add(proposed, "node1");
        return proposed.Id;
    }
}
