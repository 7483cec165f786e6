using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Diagnostics;

/// <summary>The metrics that a cluster records when a listener is attached.</summary>
public sealed class MetricsTests() : RaftTestKit(config: $"akka-raft {{ cluster-id = {Cluster} }}")
{
    private const string Cluster = "metrics-spec";

    [Fact]
    public async Task An_election_is_counted_by_its_winner_and_each_server_reports_its_role()
    {
        using var measured = new MeasurementLog(Cluster);
        var leader = await AwaitLeader();
        await AwaitConvergence();
        await Advance(TimeSpan.FromMilliseconds(200));

        Assert.Equal(3, measured.Sum("raft.server.starts"));
        Assert.Equal(1, measured.Sum("raft.elections.won", leader.Value));
        Assert.True(measured.Sum("raft.elections.started", leader.Value) >= 1);
        Assert.All(Servers, server => Assert.True(measured.Sum("raft.leader.changes", server.Value) >= 1));
        var roles = measured.Observe("raft.server.role");
        Assert.Equal(3 * 4, roles.Count);
        Assert.Equal(leader.Value, Assert.Single(roles, each => each["raft.role"] == "leader" && each.Value == 1)["raft.server.id"]);
        AssertEachServerReports(1, measured.Observe("raft.leader.known"));
        AssertEachServerReports(Status(leader).Term.Value, measured.Observe("raft.server.term"));
        AssertEachServerReports(Status(leader).CommitIndex.Value, measured.Observe("raft.log.applied_index"));
        AssertEachServerReports(Status(leader).CommitIndex.Value, measured.Observe("raft.log.commit_index"));
    }

    [Fact]
    public async Task A_proposal_is_measured_on_its_way()
    {
        using var measured = new MeasurementLog(Cluster);
        var leader = await AwaitLeader();
        await AwaitConvergence();
        var written = measured.Sum("raft.journal.write.entries", leader.Value);
        await AwaitAnswer(Propose(leader, "one"));
        await AwaitConvergence();

        Assert.Single(measured.Of("raft.proposal.commit.duration"));
        Assert.True(measured.Of("raft.apply.duration", leader.Value).Count >= 1);
        Assert.Equal(written + 1, measured.Sum("raft.journal.write.entries", leader.Value));
        Assert.Equal(measured.Of("raft.journal.write.entries").Count, measured.Of("raft.journal.write.size").Count);
        Assert.Equal(measured.Sum("raft.append_entries.entries"), measured.Sum("raft.append_entries.entries", leader.Value));
        Assert.True(measured.Sum("raft.append_entries.size") >= 2 * "one".Length);
        AssertEachServerReports(0, measured.Observe("raft.apply.backlog"));
    }

    [Fact]
    public async Task A_follower_that_is_cut_off_is_a_backlog_at_the_leader()
    {
        using var measured = new MeasurementLog(Cluster);
        var leader = await AwaitLeader();
        await AwaitConvergence();
        var lost = Servers.First(server => server != leader);
        Network.Isolate(lost);
        for (var i = 0; i < 5; i++)
        {
            await AwaitAnswer(Propose(leader, $"{i}"));
        }

        await Advance(TimeSpan.FromMilliseconds(200));
        var backlogs = measured.Observe("raft.peer.backlog").Where(each => each["raft.server.id"] == leader.Value).ToList();
        Assert.Equal(2, backlogs.Count);
        var lacking = Status(leader).LastLogIndex - Journal(lost).LastIndex;
        Assert.True(lacking >= 5);
        Assert.Equal(lacking, Assert.Single(backlogs, each => each["raft.peer.id"] == lost.Value).Value);
        Assert.Equal(0, Assert.Single(backlogs, each => each["raft.peer.id"] != lost.Value).Value);
    }

    [Fact]
    public async Task Reads_count_by_consistency_and_rejected_proposals_by_reason()
    {
        using var measured = new MeasurementLog(Cluster);
        var leader = await AwaitLeader();
        await AwaitAnswer(Query(leader, "a"));
        await AwaitAnswer(Query(leader, "b"));
        HoldStateMachine(leader);
        var proposals = Enumerable.Range(0, 60).Select(i => Propose(leader, $"{i}")).ToList();
        await Await(() => proposals.Exists(proposal => proposal.Failure is Rejection), "a proposal to be rejected");
        ReleaseStateMachine(leader);
        await Await(() => proposals.TrueForAll(proposal => proposal.IsAnswered), "all proposals to be answered");

        Assert.Equal(2, measured.Of("raft.reads").Where(each => each["raft.read.consistency"] == "linearizable").Sum(each => each.Value));
        Assert.Equal(
            proposals.Count(proposal => proposal.Failure is Rejection { Reason: RejectionReason.Overloaded }),
            measured.Of("raft.proposals.rejected").Where(each => each["raft.rejection.reason"] == "overloaded").Sum(each => each.Value));
    }

    [Fact]
    public async Task A_journal_that_confirms_nothing_is_one_stall()
    {
        using var measured = new MeasurementLog(Cluster);
        var leader = await AwaitLeader();
        await AwaitConvergence();
        Journal(leader).Stall();
        Propose(leader, "waits");
        await Advance(TimeSpan.FromSeconds(30));
        Journal(leader).Resume();
        await AwaitConvergence();

        Assert.Equal(1, measured.Sum("raft.journal.write.stalls", leader.Value));
        Assert.True(measured.Of("raft.journal.write.duration", leader.Value).Max(each => each.Value) >= 30);
    }

    [Fact]
    public async Task A_stopped_server_is_no_longer_observed()
    {
        using var measured = new MeasurementLog(Cluster);
        var leader = await AwaitLeader();
        await AwaitConvergence();
        await Crash(leader);

        var observed = measured.Observe("raft.server.term").Select(each => each["raft.server.id"]);
        Assert.Equal(Servers.Except([leader]).Select(server => server.Value), observed.Order());
    }

    private protected override RaftSettings Adjust(RaftSettings settings) =>
        settings with { Protocol = settings.Protocol with { MaxUnappliedEntries = 10 } };

    private void AssertEachServerReports(double expected, IEnumerable<Measured> observed) => Assert.Equal(
        Servers.Select(server => (server.Value, expected)), observed.Select(each => (each["raft.server.id"], each.Value)).Order());
}
