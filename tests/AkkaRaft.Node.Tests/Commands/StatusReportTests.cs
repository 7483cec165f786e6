using System.Text.Json;
using AkkaRaft.Core;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;
using AkkaRaft.Node.Commands.Monitoring;
using AkkaRaft.Node.Connection;
using Spectre.Console;

namespace AkkaRaft.Node.Tests.Commands;

/// <summary>What a status says beyond the table.</summary>
public sealed class StatusReportTests
{
    [Fact]
    public void A_member_that_is_lost_is_named_with_the_command_that_removes_it()
    {
        var leader = Report("node1", RaftRole.Leader, term: 3, lost: ["node3"]);
        var former = Report("node2", RaftRole.Leader, term: 2, lost: ["node1"]);

        var advice = JsonDocument.Parse(StatusReport.ToJson([former, leader])).RootElement.GetProperty("advice");

        Assert.EndsWith("akkaraft member remove node3 --contact 127.0.0.1:1`", Assert.Single(advice.EnumerateArray()).GetString());
    }

    [Fact]
    public void A_cluster_with_a_leader_shows_the_leader_and_how_much_is_committed()
    {
        NodeReport[] reports = [Report("node1", RaftRole.Leader, term: 3), Report("node2", RaftRole.Follower, term: 3), Silent("node3")];

        Assert.Equal(
            "Cluster test: node1 leads in term 3, 2 of 3 voters answer. Entries committed per second: 120.",
            ClusterSummary.Of(reports).ToText(120.4));
        var cluster = JsonDocument.Parse(StatusReport.ToJson(reports)).RootElement.GetProperty("cluster");
        Assert.True(cluster.GetProperty("quorum").GetBoolean());
        Assert.Equal("node1", cluster.GetProperty("leader").GetString());
    }

    [Fact]
    public void A_cluster_without_a_quorum_says_so_though_a_node_still_leads()
    {
        var summary = ClusterSummary.Of([Report("node1", RaftRole.Leader, term: 3), Silent("node2"), Silent("node3")]);

        Assert.False(summary.HasQuorum);
        Assert.Equal("Cluster test: no quorum. 1 of 3 voters answers, and 2 are needed to commit a write.", summary.ToText());
    }

    [Fact]
    public void A_cluster_whose_servers_are_all_down_does_not_look_like_a_new_one()
    {
        var report = Report("node1", RaftRole.Follower, term: 0);
        var down = report with { Status = report.Status! with { DownReason = "a write to the journal failed" } };

        Assert.Equal("Cluster test: the servers of all nodes that answer are down.", ClusterSummary.Of([down, Silent("node2")]).ToText());
    }

    [Theory]
    [InlineData(ProblemKind.StatesDisagree, true)]
    [InlineData(ProblemKind.DiskFull, true)]
    [InlineData(ProblemKind.TooFewVoters, false)]
    public void The_status_fails_exactly_if_it_prints_an_error(ProblemKind kind, bool isError)
    {
        var report = Report("node1", RaftRole.Leader, term: 3);
        NodeReport[] reports = [report with { Status = report.Status! with { Problems = [new(kind, "it hurts")] } }, Silent("node2")];

        Assert.Equal(isError, StatusReport.ToJson(reports).Contains("Error: it hurts"));
        Assert.Equal(isError, StatusReport.HasError(reports));
    }

    [Fact]
    public void A_cell_shows_control_characters_as_text()
    {
        var report = Report("node1", RaftRole.Follower, term: 0);
        var down = report with { Status = report.Status! with { DownReason = "a\n\u001b[2J" } };

        Assert.Contains(@"down: a\n\u001B[2J", Rendered(StatusReport.ToTable([down])));
    }

    [Fact]
    public void A_cluster_without_a_leader_says_so()
    {
        var summary = ClusterSummary.Of([Report("node1", RaftRole.Candidate, term: 4), Report("node2", RaftRole.Follower, term: 3)]);

        Assert.Equal("Cluster test: no leader in term 4. 2 of 3 voters answer: an election will follow.", summary.ToText());
    }

    [Fact]
    public void No_election_is_promised_while_a_node_waits_for_the_copy_of_its_cut_write()
    {
        var cut = Report("node2", RaftRole.Follower, term: 4);
        cut = cut with { Status = cut.Status! with { Problems = [new ServerProblem(ProblemKind.WriteCutOff, "node2 has cut a write")] } };

        var summary = ClusterSummary.Of([Silent("node1"), cut, Report("node3", RaftRole.PreCandidate, term: 4)]);

        Assert.EndsWith("2 of 3 voters answer, but a write that may have been acknowledged is missing on node2.", summary.ToText());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_empty_node_is_told_how_to_be_added_only_if_the_leader_does_not_list_it(bool isRemoved)
    {
        var leader = Report("node1", RaftRole.Leader, term: 4);
        leader = leader with { Status = leader.Status! with { Members = [.. leader.Status.Members.Take(isRemoved ? 2 : 3)] } };
        var found = new HistoryFound(new ServerId("node1"), History: 1, ClusterConfiguration.Empty);
        var empty = Report("node3", RaftRole.Follower, term: 0);
        empty = empty with { Status = empty.Status! with { History = 0, Formation = new FormationStatus([], [], [], [found]) } };

        var advice = JsonDocument.Parse(StatusReport.ToJson([leader, empty])).RootElement.GetProperty("advice").ToString();

        Assert.Equal(isRemoved, advice.Contains("member add node3", StringComparison.Ordinal));
    }

    [Fact]
    public void A_member_that_a_candidate_cannot_reach_is_named()
    {
        var candidate = Report("node1", RaftRole.PreCandidate, term: 4);
        candidate = candidate with { Status = candidate.Status! with { UnresponsiveMembers = [new ServerId("node2"), new ServerId("node3")] } };

        var summary = ClusterSummary.Of([candidate, Report("node2", RaftRole.Follower, term: 4), Silent("node3")]);

        Assert.StartsWith("Cluster test: no leader in term 4. 2 of 3 voters answer, but node1 cannot reach node2: ", summary.ToText());
    }

    [Fact]
    public void A_cluster_of_which_no_node_answers_has_no_name() =>
        Assert.Equal("No node answers.", ClusterSummary.Of([Silent("node1")]).ToText());

    [Fact]
    public void A_silent_followers_lag_is_what_the_leader_has_and_the_follower_has_not_confirmed()
    {
        var leader = Report("node1", RaftRole.Leader, term: 3);
        leader = leader with
        {
            Status = leader.Status! with
            {
                LastLogIndex = new LogIndex(20),
                Progress = [new MemberStatus(new ServerId("node2"), new LogIndex(13), default, default)],
            },
        };

        var nodes = JsonDocument.Parse(StatusReport.ToJson([leader, Silent("node2"), Silent("node3")])).RootElement.GetProperty("nodes");

        Assert.Equal([0, 7, null], nodes.EnumerateArray().Select(node =>
            node.GetProperty("lag").ValueKind == JsonValueKind.Null ? null : (long?)node.GetProperty("lag").GetInt64()));
    }

    [Fact]
    public void The_table_has_the_free_disk_and_the_error_that_a_process_ended_with()
    {
        var (roomy, full) = (Report("node1", RaftRole.Leader, term: 3), Report("node2", RaftRole.Follower, term: 3));
        roomy = roomy with { Status = roomy.Status! with { FreeDiskBytes = 12_345_678_901 } };
        full = full with { Status = full.Status! with { FreeDiskBytes = 1000, IsDiskFull = true, LastFailure = "the journal was locked" } };
        var ended = Silent("node3") with { Ended = "ended with 2", LastOutput = "akkaraft: there is no file node3.conf" };

        var rows = Rendered(StatusReport.ToTable([roomy, full, ended])).Split('\n');

        Assert.Contains(" 11.5 GiB ", RowOf("node1"));
        Assert.Matches(" full .* has failed: the journal was locked ", RowOf("node2"));
        Assert.Matches(" ended with 2 .* akkaraft: there is no file node3.conf ", RowOf("node3"));

        string RowOf(string node) => Assert.Single(rows, row => row.StartsWith($"│ {node} ", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(4, null, true)]
    [InlineData(2, null, true)]
    [InlineData(3, null, false)]
    [InlineData(4, 4, false)]
    [InlineData(null, null, false)]
    public void Only_a_node_that_cannot_read_the_format_is_told_to_upgrade(int? format, int? latestOfFollower, bool isOutdated)
    {
        var leader = Report("node1", RaftRole.Leader, term: 3);
        leader = leader with { Status = leader.Status! with { Format = format } };
        var follower = Report("node2", RaftRole.Follower, term: 3);
        follower = follower with { Status = follower.Status! with { LatestFormat = latestOfFollower } };

        var node = JsonElement.Parse(StatusReport.ToJson([leader, follower])).GetProperty("nodes")[1];

        var expected = isOutdated ? "cannot take part until its version of AkkaRaft is upgraded" : null;
        Assert.Equal(expected, node.GetProperty("note").GetString());
        Assert.Equal(JsonValueKind.Null, node.GetProperty("format").ValueKind);
    }

    [Fact]
    public void A_state_machine_without_timers_and_events_adds_no_lines() =>
        Assert.Empty(EventReport.LinesOf([Report("node1", RaftRole.Leader, term: 3), Silent("node2")]));

    [Fact]
    public void Timers_events_and_handlers_are_shown_as_the_leader_sees_them()
    {
        var handler = new EventHandlerStatus("mail", Position: 3, Backlog: 4) { FailedPosition = 4, Error = "no\u001b\nserver" };
        var leader = Report("node2", RaftRole.Leader, term: 3);
        leader = leader with { Status = leader.Status! with { PendingTimers = 2, LastEventPosition = 7, EventHandlers = [handler] } };
        NodeReport[] reports = [Report("node1", RaftRole.Follower, term: 3), leader];

        var node = JsonElement.Parse(StatusReport.ToJson(reports)).GetProperty("nodes")[1];

        Assert.Equal(["Pending timers: 2.", "Last event: 7.", "Handler mail: position 3, backlog 4."], EventReport.LinesOf(reports));
        Assert.EndsWith(@"It fails at event 4: no\u001B\nserver", PlainText.OneLine(EventReport.TextOf(handler)));
        Assert.Equal(2, node.GetProperty("pendingTimers").GetInt64());
        Assert.Equal(7, node.GetProperty("lastEvent").GetInt64());
        Assert.Equal(4, node.GetProperty("handlers")[0].GetProperty("failedAt").GetInt64());
    }

    [Fact]
    public void The_rate_is_over_the_last_seconds()
    {
        var rate = new CommitRate();
        var second = System.Diagnostics.Stopwatch.Frequency;

        Assert.Null(rate.Next(new LogIndex(100), 0));
        Assert.Equal(50, rate.Next(new LogIndex(150), second));
        Assert.Equal(150, rate.Next(new LogIndex(400), 2 * second));
        Assert.Equal(0, rate.Next(new LogIndex(400), 9 * second));
        Assert.Equal(0, rate.Next(new LogIndex(3), 10 * second));
    }

    private static string Rendered(Table table)
    {
        using var text = new StringWriter();
        var settings = new AnsiConsoleSettings { Ansi = AnsiSupport.No, Out = new AnsiConsoleOutput(text) };

        // Otherwise Spectre turns colors on when it runs in GitHub Actions.
        settings.Enrichment.UseDefaultEnrichers = false;
        var console = AnsiConsole.Create(settings);
        console.Profile.Width = 200;
        console.Write(table);
        return text.ToString();
    }

    private static NodeReport Silent(string name) => new($"akka.tcp://akkaraft@127.0.0.1:{name[^1]}/user/raft", name, null);

    private static NodeReport Report(string name, RaftRole role, long term, params string[] lost) => new(
        $"akka.tcp://akkaraft@127.0.0.1:{name[^1]}/user/raft",
        name,
        new RaftStatus
        {
            ClusterId = "test",
            Server = new ServerId(name),
            History = 1,
            Membership = MembershipStatus.Voter,
            Role = role,
            Term = new Term(term),
            LastLogIndex = LogIndex.Zero,
            CommitIndex = LogIndex.Zero,
            LastApplied = LogIndex.Zero,
            PendingWrites = 0,
            Leader = null,
            Members = [.. Enumerable.Range(1, 3).Select(node =>
                new RaftMember(new ServerId($"node{node}"), $"akka.tcp://akkaraft@127.0.0.1:{node}/user/raft"))],
            UnresponsiveMembers = [],
            LostMembers = [.. lost.Select(member => new ServerId(member))],
            DroppedMessages = 0,
        });
}
