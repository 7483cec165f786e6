using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>Which process may act as a member: each data directory has its own incarnation, and only the admitted one counts.</summary>
public class IncarnationTests
{
    [Fact]
    public void A_member_with_another_data_directory_is_not_counted_and_the_status_says_so()
    {
        var scene = AdmittingLeader();
        scene.Propose(1);
        scene.DiskCatchesUp();

        Answer(scene, S3, 3, incarnation: 31).ShouldBe();

        Assert.Equal(I(2), scene.Server.CommitIndex);
        Assert.Equal([S3], scene.Server.MembersWithoutData);
        Assert.Equal([I(3)], Answer(scene, S3, 3, incarnation: 30).Applied());
        Assert.Empty(scene.Server.MembersWithoutData);
    }

    [Theory]
    [InlineData(30, true)]
    [InlineData(31, false)]
    public void Only_the_admitted_disk_confirms_a_read(long incarnation, bool isServed)
    {
        var scene = AdmittingLeader();
        var round = scene.Read(5).Sent<AppendEntries>().First().HeartbeatSequence;

        var effects = Answer(scene, S3, 2, incarnation, round);

        Assert.Equal(isServed, effects.OfType<Serve>().Any());
    }

    [Theory]
    [InlineData(30, RaftRole.Leader)]
    [InlineData(31, RaftRole.Follower)]
    public void Only_the_admitted_disk_keeps_a_leader_in_office(long incarnation, RaftRole role)
    {
        var scene = AdmittingLeader();

        scene.Pass(150);
        Answer(scene, S3, 2, incarnation);
        scene.Pass(100);
        Answer(scene, S3, 2, incarnation);

        Assert.Equal(role, scene.Server.Role);
    }

    [Fact]
    public void Only_the_vote_of_the_admitted_disk_counts()
    {
        var scene = new Scene(AdmittedDisk(), Settings with { PreVote = false }, incarnation: 10);
        scene.ElectionTimeout();
        Assert.Equal([(S2, 20), (S3, 30)], scene.DiskCatchesUp().Sent<RequestVote>().Select(ask => (ask.To, ask.ToIncarnation)));

        scene.Receive(new RequestVoteReply(S3, S1, T(3), Granted: true), incarnation: 31);
        Assert.Equal(RaftRole.Candidate, scene.Server.Role);
        scene.Receive(new RequestVoteReply(S3, S1, T(3), Granted: true), incarnation: 30);
        Assert.Equal(RaftRole.Leader, scene.Server.Role);
    }

    [Fact]
    public void A_follower_that_has_heard_only_the_lost_disk_of_a_member_does_not_doubt_the_readmitted_one()
    {
        var scene = new Scene(AdmittedDisk(), incarnation: 10);
        scene.Receive(new AppendEntries(S3, S1, T(2), I(1), T(2), Nothing, I(1), 1), incarnation: 30);
        var incarnations = new Dictionary<ServerId, long> { [S1] = 10, [S2] = 20, [S3] = 31 };
        var readmitted = new ConfigurationChange(new ClusterConfiguration(Members(3).Voters, [], [], [], [], incarnations));

        scene.Receive(new AppendEntries(S2, S1, T(3), I(1), T(2), [new(I(2), T(3), readmitted)], I(2), 1), incarnation: 20);

        Assert.Equal(I(2), scene.Server.CommitIndex);
        Assert.Empty(scene.Server.MembersWithoutData);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_follower_leaves_a_member_that_has_started_once_without_its_disk_to_the_leader(bool getsSnapshot)
    {
        var scene = new Scene(AdmittedDisk(), incarnation: 10);
        scene.Receive(new PreVoteReply(S3, S1, T(2), T(3), Granted: false), incarnation: 31);
        Assert.Equal([S3], scene.Server.MembersWithoutData);

        // Only the leader learns that the member has its disk back.
        RaftMessage fromLeader = getsSnapshot
            ? new InstallSnapshot(S2, S1, T(2), Snapshot(9, 2, Members(3)), 0, new byte[1], 1)
            : new AppendEntries(S2, S1, T(2), I(1), T(2), Nothing, I(1), 1);
        scene.Receive(fromLeader, incarnation: 20);

        Assert.Empty(scene.Server.MembersWithoutData);
    }

    [Fact]
    public void A_server_that_is_asked_under_another_incarnation_does_not_vote()
    {
        var members = new ClusterConfiguration(Members(3).Voters, [], [], [], [], [KeyValuePair.Create(S1, 31L)]);
        var scene = new Scene(Disk(members), incarnation: 31);
        var ask = new RequestVote(S2, S1, T(1), I(1), T(1), LeadershipTransfer: false);

        scene.Receive(ask with { ToIncarnation = 30 });
        scene.DiskCatchesUp().ShouldBe("to s2: vote no, term 1");
        scene.Receive(new PreVote(S2, S1, T(1), I(1), T(1)) { ToIncarnation = 30 }).ShouldBe("to s2: pre-vote no for 1, term 1");
        scene.Receive(ask with { ToIncarnation = 31 });
        scene.DiskCatchesUp().ShouldBe("to s2: vote yes, term 1");
    }

    [Fact]
    public void A_server_in_whose_place_another_was_admitted_neither_votes_nor_campaigns_nor_takes_leadership()
    {
        var scene = new Scene(AdmittedDisk(), incarnation: 11);

        scene.ElectionTimeout().ShouldBe("timer Election");
        scene.Receive(new TimeoutNow(S2, S1, T(2))).ShouldBe();

        // The candidate asks for this very directory, so only the server's own log can tell it to refuse.
        scene.Receive(new RequestVote(S2, S1, T(3), I(9), T(2), LeadershipTransfer: false) { ToIncarnation = 11 });
        scene.DiskCatchesUp().ShouldBe("to s2: vote no, term 3");
    }

    [Fact]
    public void The_admitted_server_votes_and_campaigns_and_takes_leadership()
    {
        Assert.NotEmpty(Admitted().ElectionTimeout().Sent<PreVote>());

        var target = Admitted();
        target.Receive(new TimeoutNow(S2, S1, T(2)));
        Assert.Equal(RaftRole.Candidate, target.Server.Role);

        var voter = Admitted();
        voter.Receive(new RequestVote(S2, S1, T(3), I(9), T(2), LeadershipTransfer: false) { ToIncarnation = 10 });
        voter.DiskCatchesUp().ShouldBe("to s2: vote yes, term 3");

        static Scene Admitted() => new(AdmittedDisk(), incarnation: 10);
    }

    [Fact]
    public void A_member_that_lost_its_data_becomes_a_learner_once_its_former_self_is_silent()
    {
        var scene = AdmittingLeader();
        Answer(scene, S3, 2, incarnation: 31);
        Assert.Empty(Heartbeat(scene).Written<EntriesAppended>());

        for (var heartbeat = 0; heartbeat < 10; heartbeat++)
        {
            Answer(scene, S3, 2, incarnation: 31);
            if (Heartbeat(scene).Written<EntriesAppended>().SingleOrDefault() is { Entries: [{ Payload: ConfigurationChange change }] })
            {
                Assert.Equal(
                    "voters {s1, s2}, outgoing {s1, s2, s3}, learners {s3}, to be promoted {s3}", change.Configuration.ToString());
                Assert.Equal(31, change.Configuration.Incarnations[S3]);
                Assert.Equal(I(0), scene.Server.Progress.Single(member => member.Id == S3).MatchIndex);
                return;
            }
        }

        Assert.Fail("It was not admitted again.");
    }

    [Fact]
    public void A_late_reply_from_a_lost_disk_does_not_replace_the_directory_that_was_admitted_since()
    {
        var scene = AdmittingLeader();
        scene.Change(7, new RemoveMember(S3));
        scene.DiskCatchesUp();
        for (var index = 3; index <= 4; index++)
        {
            Answer(scene, S2, index, incarnation: 20);
            Answer(scene, S3, index, incarnation: 30);
            scene.DiskCatchesUp();
        }

        scene.Change(8, new AddMember(S3, "", 31, AsLearner: true));
        scene.DiskCatchesUp();
        Answer(scene, S2, 5, incarnation: 20);

        Answer(scene, S3, 5, incarnation: 30).ShouldBe();

        Assert.Empty(scene.HeartbeatTimeout().Written<EntriesAppended>());
        Assert.Equal(I(0), scene.Server.Progress.Single(member => member.Id == S3).MatchIndex);

        Answer(scene, S3, 5, incarnation: 31);
        Assert.Equal(I(5), scene.Server.Progress.Single(member => member.Id == S3).MatchIndex);
    }

    [Fact]
    public void A_wiped_member_is_admitted_again_catches_up_and_votes()
    {
        var cluster = new ScriptedCluster(3, _ => new ProtocolOptions(), incarnations: id => id.Value[1] - '0', isNew: true);
        cluster.RunFor(TimeSpan.FromSeconds(2));
        var leader = Assert.Single(cluster.Leaders());
        var wiped = leader == S3 ? S2 : S3;
        var other = Members(3).Voters.Single(id => id != leader && id != wiped);

        cluster.StartNew(wiped, incarnation: 33, Members(3));
        cluster.RunFor(TimeSpan.FromSeconds(3));

        Assert.Equal("voters {s1, s2, s3}", cluster[wiped].Configuration.ToString());
        Assert.Equal(33, cluster[leader].Configuration.Incarnations[wiped]);
        cluster.Isolate(other);
        cluster.Propose(leader, 3);
        cluster.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal(R(3), cluster.AnswersOf(leader).OfType<Apply>().Last().Requests[^1]);
    }

    [Fact]
    public void A_member_is_still_joining_while_the_configuration_that_promotes_it_is_joint()
    {
        var joint = new ClusterConfiguration([S1, S2, S3], [S2, S3], [], [], [], []);
        var scene = Scene.Follower();

        scene.Receive(new AppendEntries(S2, S1, T(1), I(0), T(0), [new LogEntry(I(1), T(1), new ConfigurationChange(joint))], I(0), 1));
        Assert.Equal(MembershipStatus.Joining, scene.Server.Membership);

        var final = new LogEntry(I(2), T(1), new ConfigurationChange(Members(3)));
        scene.Receive(new AppendEntries(S2, S1, T(1), I(1), T(1), [final], I(1), 2));
        Assert.Equal(MembershipStatus.Voter, scene.Server.Membership);
    }

    [Fact]
    public void A_rolling_loss_of_all_disks_loses_nothing_if_each_member_votes_before_the_next_one_is_wiped()
    {
        var options = new ProtocolOptions { SnapshotEntries = 5 };
        var cluster = new ScriptedCluster(3, _ => options, incarnations: id => id.Value[1] - '0', isNew: true);
        cluster.RunFor(TimeSpan.FromSeconds(2));
        cluster.Propose(cluster.Leaders().Single(), 1, 2, 3);
        foreach (var (member, incarnation) in new[] { (S1, 11), (S2, 12), (S3, 13) })
        {
            cluster.StartNew(member, incarnation, Members(3));
            cluster.RunFor(TimeSpan.FromSeconds(5));
            Assert.True(cluster[member].Configuration.IsVoter(member), $"{member} does not vote again");
        }

        Assert.All(Members(3).Voters, id => Assert.Equal(3, cluster.AppliedBy(id).Count(entry => entry.Payload is Command)));
    }

    /// <summary>A leader on directory 10 in term 3; directories 20 and 30 were admitted as s2 and s3, and have its first entry.</summary>
    private static Scene AdmittingLeader()
    {
        var scene = new Scene(AdmittedDisk(), Settings with { PreVote = false }, incarnation: 10);
        scene.ElectionTimeout();
        scene.DiskCatchesUp();
        scene.Receive(new RequestVoteReply(S2, S1, T(3), Granted: true), incarnation: 20);
        scene.DiskCatchesUp();
        Answer(scene, S2, 2, incarnation: 20);
        Answer(scene, S3, 2, incarnation: 30);
        Assert.Equal(I(2), scene.Server.CommitIndex);
        return scene;
    }

    /// <summary>A heartbeat that s2 answers.</summary>
    private static IReadOnlyList<RaftEffect> Heartbeat(Scene scene)
    {
        var effects = scene.HeartbeatTimeout();
        Answer(scene, S2, 2, incarnation: 20);
        return effects;
    }

    private static PersistentState AdmittedDisk()
    {
        var incarnations = new Dictionary<ServerId, long> { [S1] = 10, [S2] = 20, [S3] = 30 };
        var disk = Disk(Members(3), 2);
        disk.Replay(new EntriesAppended(
        [
            new LogEntry(I(1), T(2), new ConfigurationChange(new ClusterConfiguration(Members(3).Voters, [], [], [], [], incarnations))),
        ]));
        return disk;
    }

    private static IReadOnlyList<RaftEffect> Answer(Scene scene, ServerId follower, long match, long incarnation, long round = 1) =>
        scene.Receive(new AppendEntriesReply(follower, S1, scene.Server.CurrentTerm, round, true, I(match), I(0), I(0), T(0)), incarnation);
}
