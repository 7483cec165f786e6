using System.Xml.Linq;
using AkkaRaft.Core;
using AkkaRaft.Dashboard;

namespace AkkaRaft.Sharding.Tests;

/// <summary>What the page of the host node1 says about a plain group. <c>ClusterStateTests</c> has the table of all summaries.</summary>
public sealed class ClusterPageTests
{
    private static readonly RaftStatus Leader = Status("node1", RaftRole.Leader);
    private static readonly RaftStatus Second = Status("node2");
    private static readonly RaftStatus Third = Status("node3");

    [Fact]
    public void A_healthy_cluster_has_a_leader_and_two_followers()
    {
        var section = Render([Leader, Second, Third]);

        Assert.Contains("Cluster bank: node1 leads in term 5, 3 of 3 voters answer. This host is node1.", section.Value);
        Assert.Equal(["Leader", "Follower", "Follower"], Column(section, "Role"));
        Assert.Empty(section.Descendants("li"));
    }

    [Fact]
    public void A_leader_that_has_been_replaced_is_not_shown_as_the_leader()
    {
        var section = Render([Leader, Status("node2", RaftRole.Candidate) with { Term = new Term(6) }, null]);

        Assert.Contains("no leader in term 6", section.Value);
        Assert.Equal(["former leader", "Candidate", "no answer"], Column(section, "Role"));
    }

    [Fact]
    public void A_host_that_reaches_nobody_does_not_speak_for_the_others() =>
        Assert.Contains("If only it is cut off, the others may still work.", Render([Status("node1"), null, null]).Value);

    [Theory]
    [InlineData("shop", "node3", 1, "node3 of the cluster shop")]
    [InlineData("bank", "node9", 1, "node9")]
    [InlineData("bank", "node3", 2, "a server with another history of this cluster")]
    public void Another_server_at_a_members_address_is_not_taken_for_that_member(string cluster, string server, long history, string who)
    {
        var stranger = Status(server, RaftRole.Leader) with { ClusterId = cluster, History = history, Term = new Term(99) };

        var section = Render([Leader, Second, stranger]);

        Assert.Contains("node1 leads in term 5, 2 of 3 voters answer.", section.Value);
        Assert.Equal($"The address of node3 is answered by {who}", Assert.Single(section.Descendants("li")).Value);
        Assert.Equal(["Leader", "Follower", "wrong server"], Column(section, "Role"));
    }

    [Fact]
    public void A_member_that_starts_or_has_no_data_is_neither_down_nor_a_follower()
    {
        var section = Render([Leader, Second with { DownReason = "it is starting" }, Third with { History = 0 }]);

        Assert.Equal(["Leader", "starting", "waiting to join"], Column(section, "Role"));
    }

    [Fact]
    public void A_host_that_has_not_learned_of_its_removal_says_what_the_leader_says()
    {
        var leader = Status("node2", RaftRole.Leader) with { Members = [.. Leader.Members.Skip(1)] };

        var section = Render([Status("node1"), leader, Third]);

        Assert.Contains("This host is node1, which is not a member.", section.Value);
        Assert.Equal(["not a member", "Leader", "Follower"], Column(section, "Role"));
    }

    [Fact]
    public void A_silent_member_has_the_lag_that_the_leader_knows()
    {
        var leader = Leader with { Progress = [new MemberStatus(Third.Server, new LogIndex(6), default, TimeSpan.FromMinutes(1))] };

        var section = Render([leader, Second, null]);

        Assert.Equal(["20", "20", "6"], Column(section, "Last entry"));
        Assert.Equal(["0", "0", "14"], Column(section, "Lag"));
    }

    [Fact]
    public void A_long_command_is_cut_between_characters_and_keeps_its_outcome()
    {
        var start = new string('x', EntryTables.MaxWordsLength - 1);
        var entry = new RaftLogEntry(new LogIndex(20), default, "command", "", "{}") { Words = $"{start}😀", Outcome = "refused: full" };

        Assert.Equal([$"{start}… (cut) (refused: full)"], Column(Render([Leader, Second, Third], entry), "Command"));
    }

    [Fact]
    public void A_log_that_a_snapshot_has_replaced_does_not_look_unused() => Assert.Contains(
        "A snapshot has replaced all entries up to 20.", Render([Leader with { CompactedIndex = new LogIndex(20) }, Second, Third]).Value);

    private static RaftStatus Status(string server, RaftRole role = RaftRole.Follower) => new()
    {
        ClusterId = "bank",
        Server = new ServerId(server),
        Role = role,
        History = 1,
        Term = new Term(5),
        LastLogIndex = new LogIndex(20),
        CommitIndex = new LogIndex(20),
        LastApplied = new LogIndex(20),
        Members = [.. Enumerable.Range(1, 3).Select(node => new RaftMember(new ServerId($"node{node}"), $"akka.tcp://bank@n{node}:1"))],
    };

    private static XElement Render(RaftStatus?[] answers, params RaftLogEntry[] entries)
    {
        var own = answers[0]!;
        var members = own.Members.Zip(answers, (member, answer) => MemberView.Of(member, answer, own));
        return XElement.Parse(DashboardPage.Section(new ClusterOverview("bank", own, [.. members]) { Entries = entries }));
    }

    private static IEnumerable<string> Column(XElement section, string label) =>
        section.Descendants("td").Where(cell => cell.Attribute("data-label")?.Value == label).Select(cell => cell.Value);
}
