using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>A cluster uses a format only once every member reads it.</summary>
public class FormatTests
{
    private const int Old = ClusterFormat.Base;
    private const int New = ClusterFormat.Base + 1;

    [Fact]
    public void The_leader_raises_the_format_when_the_last_member_reads_it()
    {
        var scene = Leader(Members(3));
        Assert.Empty(FormatsIn(Answer(scene, S2, New)));
        Assert.Empty(FormatsIn(Answer(scene, S3, Old)));

        Assert.Equal([New], FormatsIn(Answer(scene, S3, New)));

        Assert.Equal(Members(3) with { Format = New }, scene.Server.Configuration);
        Assert.Empty(FormatsIn(Answer(scene, S2, New)));
    }

    [Fact]
    public void The_format_is_the_latest_that_all_read()
    {
        var scene = Leader(Members(3), maxFormat: New + 2);
        Answer(scene, S2, New + 5);

        Assert.Equal([New], FormatsIn(Answer(scene, S3, New)));
    }

    [Fact]
    public void A_learner_holds_the_format_back_too()
    {
        var scene = Leader(new ClusterConfiguration([S1, S2], [], [S3], []));

        Assert.Empty(FormatsIn(Answer(scene, S2, New)));
        Assert.Equal([New], FormatsIn(Answer(scene, S3, New)));
    }

    [Fact]
    public void A_member_that_has_gone_back_holds_the_format_back()
    {
        var scene = Leader(Members(3));
        Answer(scene, S2, New);
        Answer(scene, S2, Old);

        Assert.Empty(FormatsIn(Answer(scene, S3, New)));
    }

    [Fact]
    public void What_a_member_has_said_before_it_fell_silent_does_not_count()
    {
        var scene = Leader(Members(3));
        Answer(scene, S2, New);
        for (var beat = 0; beat < 5; beat++)
        {
            scene.Pass(100);
            Answer(scene, S3, Old);
        }

        Assert.Empty(FormatsIn(Answer(scene, S3, New)));
        Assert.Equal([New], FormatsIn(Answer(scene, S2, New)));
    }

    [Fact]
    public void A_member_that_is_being_added_holds_the_format_back()
    {
        var scene = Leader(Members(2));
        Answer(scene, S2, Old);
        scene.Change(1, new AddMember(S3, "s3", Incarnation: 0, AsLearner: true));
        scene.DiskCatchesUp();

        Assert.Empty(FormatsIn(Answer(scene, S2, New)));
        Assert.Empty(FormatsIn(Answer(scene, S3, Old)));
        Assert.Equal([New], FormatsIn(Answer(scene, S3, New)));
    }

    [Fact]
    public void A_group_of_a_region_waits_until_its_region_allows_the_format()
    {
        var scene = Leader(Members(3), maxFormat: Old);
        Answer(scene, S2, New);
        Assert.Empty(FormatsIn(Answer(scene, S3, New)));

        Assert.Equal([New], FormatsIn(scene.Step(new FormatAllowed(scene.Now, New))));
    }

    /// <summary>A server may have a snapshot between the two entries. After a restart it would pass that digest without a check.</summary>
    [Theory]
    [InlineData(ClusterFormat.Digests - 1, false)]
    [InlineData(ClusterFormat.Digests, true)]
    public void Only_a_comparison_in_a_format_with_digests_gets_one(int formatOfComparison, bool getsDigest)
    {
        var scene = Leader(Members(3) with { Format = formatOfComparison }, maxFormat: ClusterFormat.Digests);
        scene.Step(new Propose(scene.Now, [new Proposal(R(1), CompareStates.Instance, Forwarded: false)]));
        var compared = scene.Server.LastLogIndex;
        Answer(scene, S2, ClusterFormat.Digests);
        Answer(scene, S3, ClusterFormat.Digests);
        Assert.Equal(ClusterFormat.Digests, scene.Server.Configuration.Format);

        scene.Step(new StateDigested(scene.Now, compared, "digest"));

        var last = scene.Server.EntryAt(scene.Server.LastLogIndex)!;
        Assert.Equal(getsDigest, last.Payload is DigestEntry);
    }

    [Fact]
    public void A_change_of_members_keeps_the_format()
    {
        var scene = Leader(Members(3) with { Format = New });
        Answer(scene, S2, New);

        Assert.Equal([New], FormatsIn(scene.Change(1, new RemoveMember(S3))));
    }

    [Theory]
    [InlineData(New, New)]
    [InlineData(Old, Old)]
    public void A_new_cluster_has_the_latest_format_that_its_founders_read(int ofThird, int expected)
    {
        var profile = new StateMachineProfile { MaxFormat = New };
        var scene = new Scene(new PersistentState(), members: Members(3), incarnation: 10, newHistory: 500, stateMachine: profile);
        Confirm(S2, New);

        Assert.Equal(expected, Assert.Single(Confirm(S3, ofThird).Written<Bootstrapped>()).Configuration.Format);

        IReadOnlyList<RaftEffect> Confirm(ServerId member, int format) => scene.Step(
            new MessageReceived(scene.Now, new JoinRequest(member, S1, T(0), [S1, S2, S3], [], 10, I(0))) { LatestFormat = format });
    }

    private static Scene Leader(ClusterConfiguration members, int maxFormat = New)
    {
        var scene = new Scene(Disk(members, term: 1), Settings with { PreVote = false }, stateMachine: new() { MaxFormat = maxFormat });
        scene.ElectionTimeout();
        scene.DiskCatchesUp();
        scene.Receive(new RequestVoteReply(S2, S1, T(2), Granted: true));
        scene.DiskCatchesUp();
        return scene;
    }

    private static IReadOnlyList<RaftEffect> Answer(Scene scene, ServerId follower, int latestFormat)
    {
        var reply = new AppendEntriesReply(follower, S1, T(2), 100, true, scene.Server.LastLogIndex, I(0), I(0), T(0));
        return scene.Step(new MessageReceived(scene.Now, reply) { LatestFormat = latestFormat });
    }

    private static IEnumerable<int> FormatsIn(IReadOnlyList<RaftEffect> effects) =>
        from appended in effects.Written<EntriesAppended>()
        from change in appended.Entries.Select(entry => entry.Payload).OfType<ConfigurationChange>()
        select change.Configuration.Format;
}
