using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>A cluster is formed once: all members have to confirm that they are new.</summary>
public class FormationTests
{
    private const long New = 500;

    private static readonly ServerId[] Three = [S1, S2, S3];
    private static readonly ProtocolOptions NeedsOrder = Settings with { NeedsOrderToForm = true };

    [Fact]
    public void A_single_server_forms_its_cluster_at_once_and_leads_it()
    {
        var scene = Founder(Members(1));
        Assert.Equal((1, New), (scene.Server.Configuration.Voters.Length, scene.Server.History));

        scene.DiskCatchesUp();
        scene.ElectionTimeout();
        scene.DiskCatchesUp();
        Assert.Equal(RaftRole.Leader, scene.Server.Role);
    }

    [Fact]
    public void The_first_server_forms_the_cluster_when_all_others_have_confirmed_that_they_are_new()
    {
        var scene = Founder(Members(3));
        Assert.Equal([S2, S3], scene.Opening.Sent<JoinRequest>().Select(request => request.To));

        Assert.Empty(Confirm(scene, S2, 20).Written<Bootstrapped>());
        Assert.Equal([S3], scene.Server.Formation!.Unresponsive);
        var formed = Assert.Single(Confirm(scene, S3, 30).Written<Bootstrapped>());

        Assert.Equal((New, New), (scene.Server.History, formed.Configuration.History));
        Assert.Equal([10, 20, 30], Three.Select(id => formed.Configuration.Incarnations[id]));
        Assert.Null(scene.Server.Formation);
    }

    [Fact]
    public void The_others_learn_of_the_cluster_once_it_is_on_disk()
    {
        var scene = Founder(Members(3));
        Confirm(scene, S2, 20);
        Assert.Empty(Confirm(scene, S3, 30).Sent<JoinReply>());

        Assert.Equal([S2, S3], scene.DiskCatchesUp().Sent<JoinReply>().Select(reply => reply.To));
    }

    [Fact]
    public void A_confirmation_for_an_earlier_data_directory_of_the_founder_does_not_count()
    {
        var scene = Founder(Members(3));
        Confirm(scene, S2, 20);

        Confirm(scene, S3, 30, founder: 9).ShouldBe("to s3: join? members s1 s2 s3", "wait to form: unresponsive none; found none");
        Assert.Null(scene.Server.Leader);
        Assert.Equal(0, scene.Server.History);
    }

    [Fact]
    public void Members_that_are_configured_differently_form_no_cluster_and_are_named()
    {
        var scene = Founder(Members(3));
        Confirm(scene, S2, 20);

        scene.Receive(new JoinRequest(S3, S1, T(0), [S1, S3], [], 10, I(0)), incarnation: 30);

        Assert.Equal([S3], scene.Server.Formation!.Disagreeing);
        Assert.Equal(0, scene.Server.History);
    }

    [Fact]
    public void A_confirmation_that_is_not_repeated_counts_no_longer()
    {
        var scene = Founder(Members(3));
        Confirm(scene, S2, 20);
        scene.Pass(500);

        Assert.Empty(Confirm(scene, S3, 30).Written<Bootstrapped>());
        Assert.Equal([S2], scene.Server.Formation!.Unresponsive);
    }

    [Fact]
    public void No_cluster_is_formed_while_a_member_has_data()
    {
        var scene = Founder(Members(3));
        Confirm(scene, S2, 20);

        scene.Receive(new JoinReply(S3, S1, T(4), Members(3), I(0)), incarnation: 30, history: 7);

        var found = Assert.Single(scene.Server.Formation!.Found);
        Assert.Equal((S3, 7), (found.Member, found.History));
        Assert.Equal(0, scene.Server.History);
    }

    [Fact]
    public void A_member_begins_with_the_configuration_that_the_founder_has_formed()
    {
        var scene = new Scene(new PersistentState(), members: Members(3), incarnation: 10);
        var formed = Formed((S1, 10), (S2, 20), (S3, 30));

        scene.Receive(new JoinReply(S2, S1, T(0), formed, I(0)), incarnation: 20, history: New);

        Assert.Equal((formed, New), (scene.Server.Configuration, scene.Server.History));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_server_that_has_joined_a_history_no_longer_confirms_that_it_has_none(bool joins)
    {
        var scene = new Scene(new PersistentState(), members: Members(3), incarnation: 10);
        scene.Receive(new RequestVote(S3, S1, T(5), I(0), T(0), LeadershipTransfer: false), incarnation: 30);
        Confirm(scene, S3, 30, founder: 9);

        if (joins)
        {
            scene.Receive(new JoinReply(S2, S1, T(0), Formed((S1, 10), (S2, 20), (S3, 30)), I(0)), incarnation: 20, history: New);
        }

        Assert.Equal(!joins, scene.DiskCatchesUp().Sent<JoinRequest>().Any());
    }

    [Fact]
    public void A_server_without_data_neither_votes_nor_campaigns()
    {
        var scene = new Scene(new PersistentState(), members: Members(3), incarnation: 11);
        scene.Receive(new JoinReply(S2, S1, T(0), Formed((S1, 10), (S2, 20), (S3, 30)), I(0)), incarnation: 20, history: New);

        scene.Receive(new PreVote(S3, S1, T(0), I(0), T(0)) { ToIncarnation = 11 }, incarnation: 31, history: New)
            .ShouldBe("to s3: pre-vote no for 0, term 0");
        Assert.Empty(scene.ElectionTimeout().Sent<PreVote>());
    }

    [Fact]
    public void Two_of_three_servers_that_lose_their_disks_elect_nobody_and_the_third_keeps_its_log()
    {
        var cluster = NewCluster();
        cluster.Propose(cluster.Leaders().Single(), 1);
        cluster.RunFor(TimeSpan.FromSeconds(1));
        var length = cluster[S3].LastLogIndex;

        cluster.Crash(S3);
        cluster.StartNew(S1, incarnation: 11, Members(3));
        cluster.StartNew(S2, incarnation: 21, Members(3));
        cluster.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal([S3], cluster[S1].Formation!.Unresponsive);
        cluster.Restart(S3);
        cluster.RunFor(TimeSpan.FromSeconds(5));

        Assert.Empty(cluster.Leaders());
        Assert.Equal(length, cluster[S3].LastLogIndex);
        Assert.Equal([S1, S2], cluster[S3].MembersWithoutData);
        Assert.Equal(S3, Assert.Single(cluster[S1].Formation!.Found).Member);
    }

    [Fact]
    public void Members_that_all_lost_their_disks_form_a_cluster_despite_a_message_from_the_former_leader()
    {
        var cluster = NewCluster();
        var former = cluster[S1].History;
        var first = cluster.Leaders().Single() == S1 ? S2 : S1;
        cluster.StartNew(first, incarnation: 11, Members(3));
        cluster.RunFor(TimeSpan.FromMilliseconds(100));
        Assert.Equal(former, cluster[first].History);

        foreach (var other in Members(3).Voters.Where(id => id != first))
        {
            cluster.StartNew(other, incarnation: 12, Members(3));
        }

        cluster.RunFor(TimeSpan.FromSeconds(3));

        Assert.Single(cluster.Leaders());
        Assert.All(cluster.Servers, server => Assert.True(server.History > former));
    }

    [Theory]
    [InlineData(true, 0, 0)]
    [InlineData(false, 7, 5)]
    public void A_server_without_data_that_has_left_a_history_does_not_install_its_snapshot(bool leaves, long history, long lastIndex)
    {
        var scene = new Scene(new PersistentState(), members: Members(3), incarnation: 10);
        var snapshot = Snapshot(5, 1, Members(3), size: 3);
        scene.Receive(new InstallSnapshot(S2, S1, T(1), snapshot, 0, new byte[3], 1), incarnation: 20, history: 7);
        if (leaves)
        {
            scene.ElectionTimeout();
        }

        scene.Step(new SnapshotReceived(scene.Now, snapshot));

        Assert.Equal((history, I(lastIndex)), (scene.Server.History, scene.Server.LastLogIndex));
    }

    [Fact]
    public void An_operator_can_have_the_cluster_formed_without_a_member_which_joins_later()
    {
        var cluster = new ScriptedCluster(3, _ => new ProtocolOptions(), incarnations: id => id.Value[1] - '0', isNew: true);
        cluster.Crash(S3);
        cluster.RunFor(TimeSpan.FromSeconds(5));
        Assert.Empty(cluster.Leaders());

        cluster.Form(S2, S3);
        cluster.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal("voters {s1, s2}, learners {s3}, to be promoted {s3}", cluster[S1].Configuration.ToString());
        cluster.Restart(S3);
        cluster.RunFor(TimeSpan.FromSeconds(2));

        Assert.All(cluster.Servers, server => Assert.Equal("voters {s1, s2, s3}", server.Configuration.ToString()));
    }

    [Fact]
    public void The_order_to_do_without_a_member_ends_with_the_data_of_the_server_that_got_it()
    {
        var scene = Founder(Members(3));
        scene.Receive(new JoinRequest(S2, S1, T(0), Three, Absent: [S3], 20, I(9)), incarnation: 20);
        Assert.Equal([S2], scene.Server.Formation!.Restored);
        Assert.Empty(scene.Server.Formation!.Unresponsive);

        Confirm(scene, S2, 21);

        Assert.Equal([S3], scene.Server.Formation!.Unresponsive);
        Assert.Equal(0, scene.Server.History);
    }

    [Fact]
    public void An_operator_cannot_do_without_a_member_that_responds()
    {
        var scene = Founder(Members(3));
        Confirm(scene, S3, 30);

        Assert.Equal("s3 is responding, so the cluster can be formed with it", scene.Server.WhyNotForm([S3]));
        Assert.Equal("specify one or more members other than s1: s2, s3", scene.Server.WhyNotForm([S4]));
        scene.Step(new FormCluster(scene.Now, [S3])).ShouldBe();
    }

    [Fact]
    public void Servers_of_different_histories_refuse_each_other_and_report_it_once()
    {
        var other = new AppendEntries(S2, S1, T(9), I(0), T(0), LogOfTerms(9), I(1), 1);
        var own = Formed((S1, 10), (S2, 20), (S3, 30));
        var scene = new Scene(DiskOf(own, 7), incarnation: 10);

        var effects = scene.Receive(other, incarnation: 25, history: 8);

        var found = effects.OfType<OtherHistoryFound>().Single().Other;
        Assert.Equal((S2, 8), (found.Member, found.History));
        Assert.Equal(S2, Assert.Single(effects.Sent<JoinReply>()).To);
        Assert.Empty(scene.Receive(other, incarnation: 25, history: 8).OfType<OtherHistoryFound>());
        Assert.Equal((T(1), I(2)), (scene.Server.CurrentTerm, scene.Server.LastLogIndex));
        Assert.Equal(8, Assert.Single(scene.Server.OtherHistories).History);
    }

    [Fact]
    public void A_server_that_has_left_another_history_is_no_longer_reported()
    {
        var heartbeat = new AppendEntries(S2, S1, T(9), I(0), T(0), [], I(0), 1);
        var scene = new Scene(DiskOf(Formed((S1, 10), (S2, 20), (S3, 30)), 7), incarnation: 10);
        scene.Receive(heartbeat, incarnation: 25, history: 8);

        scene.Receive(heartbeat, incarnation: 20, history: 7);

        Assert.Empty(scene.Server.OtherHistories);
    }

    [Fact]
    public void Restored_data_begin_a_new_history_once_the_others_have_confirmed_that_they_have_none()
    {
        var restored = new ClusterConfiguration([S1], [], [S2, S3], [], [S2, S3], [KeyValuePair.Create(S1, 10L)]) { History = 7 };
        var scene = new Scene(DiskOf(restored, history: 0), members: Members(3), incarnation: 10, newHistory: New);
        Assert.Equal([S1], scene.Server.Formation!.Restored);

        // The only voter would elect itself without a message.
        scene.ElectionTimeout();
        scene.DiskCatchesUp();
        Assert.Equal(RaftRole.Follower, scene.Server.Role);

        Confirm(scene, S2, 20);
        Confirm(scene, S3, 30);
        Assert.Equal(New, scene.Server.History);
        scene.DiskCatchesUp();
        scene.ElectionTimeout();
        scene.DiskCatchesUp();

        Assert.Equal(RaftRole.Leader, scene.Server.Role);
        Assert.Equal(New, scene.Server.Configuration.History);
    }

    [Fact]
    public void Data_restored_on_two_members_begin_no_history_and_both_are_named()
    {
        var restored = new ClusterConfiguration([S1], [], [S2, S3], [], [S2, S3]);
        var scene = new Scene(DiskOf(restored, history: 0), members: Members(3), incarnation: 10, newHistory: New);

        Confirm(scene, S2, 20, restored: 5);
        Confirm(scene, S3, 30);

        Assert.Equal([S1, S2], scene.Server.Formation!.Restored);
        Assert.Equal(0, scene.Server.History);
    }

    /// <summary>A stopping server applies what the members have applied, but their indexes are from another backup.</summary>
    [Theory]
    [InlineData(0, false)]
    [InlineData(New, true)]
    public void Restored_data_take_no_report_from_a_member_that_has_no_history_either(long history, bool isTaken)
    {
        var restored = new ClusterConfiguration([S1], [], [S2, S3], [], [S2, S3]);
        var scene = new Scene(DiskOf(restored, history), members: Members(3), incarnation: 10, newHistory: New);
        var report = new StateReport(S2, S1, history, LastApplied: I(2), FailedAt: I(0), LatestVersion: 1, WantsReply: false);

        scene.Step(new ReportReceived(scene.Now, report));

        Assert.Equal(isTaken, scene.Server.ReportOf(S2) is not null);
    }

    [Fact]
    public void Restored_data_wait_while_another_member_has_a_history_and_are_not_overwritten()
    {
        var restored = new ClusterConfiguration([S1], [], [S2, S3], [], [S2, S3]);
        var scene = new Scene(DiskOf(restored, history: 0), members: Members(3), incarnation: 10, newHistory: New);
        Confirm(scene, S2, 20);

        scene.Receive(new JoinReply(S3, S1, T(4), Members(3), I(0)), incarnation: 30, history: 7);
        scene.Receive(new AppendEntries(S3, S1, T(9), I(0), T(0), LogOfTerms(9), I(1), 1), incarnation: 30, history: 7).ShouldBe();

        Assert.Equal((0, I(2)), (scene.Server.History, scene.Server.LastLogIndex));
    }

    [Fact]
    public void Empty_servers_that_need_an_order_wait_for_it_and_say_so()
    {
        var cluster = WaitingCluster();

        Assert.All(cluster.Servers, server => Assert.True(server is { History: 0, Formation.NeedsOperator: true }));
    }

    [Theory]
    [InlineData("s1")]
    [InlineData("s3")]
    public void An_order_to_any_member_forms_the_cluster(string contact)
    {
        var cluster = WaitingCluster();

        cluster.Form(new ServerId(contact));
        cluster.RunFor(TimeSpan.FromSeconds(2));

        Assert.Single(cluster.Leaders());
        Assert.All(cluster.Servers, server => Assert.Equal("voters {s1, s2, s3}", server.Configuration.ToString()));
    }

    [Fact]
    public void A_single_server_that_needs_an_order_waits_for_it()
    {
        var scene = new Scene(new PersistentState(), NeedsOrder, Members(1), incarnation: 10, newHistory: New);
        scene.ElectionTimeout();
        Assert.True(scene.Server.Formation!.NeedsOperator);

        scene.Step(new FormCluster(scene.Now, []));

        Assert.Equal(New, scene.Server.History);
    }

    [Fact]
    public void One_member_that_needs_an_order_makes_the_founder_wait()
    {
        var scene = Founder(Members(3));
        Confirm(scene, S2, 20);

        scene.Receive(new JoinRequest(S3, S1, T(0), Three, [], 10, I(0)) { NeedsOrder = true }, incarnation: 30);

        Assert.True(scene.Server.Formation!.NeedsOperator);
    }

    [Fact]
    public void An_order_forms_nothing_while_a_member_is_silent_nor_when_that_member_starts_later()
    {
        var cluster = WaitingCluster();
        cluster.Crash(S3);
        cluster.RunFor(TimeSpan.FromSeconds(2));

        cluster.Form(S2);
        cluster.RunFor(TimeSpan.FromSeconds(2));
        cluster.Restart(S3);
        cluster.RunFor(TimeSpan.FromSeconds(5));

        Assert.All(cluster.Servers, server => Assert.True(server is { History: 0, Formation.NeedsOperator: true }));
    }

    [Fact]
    public void An_order_does_not_hold_for_another_data_directory_of_the_founder()
    {
        var scene = new Scene(new PersistentState(), NeedsOrder, Members(3), incarnation: 10);
        Confirm(scene, S2, 20, restored: 5);
        Assert.Equal([true, true], scene.Step(new FormCluster(scene.Now, [])).Sent<JoinRequest>().Select(request => request.HasOrder));

        Assert.False(Assert.Single(Confirm(scene, S2, 21, restored: 5).Sent<JoinRequest>()).HasOrder);
    }

    [Fact]
    public void An_order_is_refused_while_a_member_has_data()
    {
        var scene = new Scene(new PersistentState(), NeedsOrder, Members(3), incarnation: 10, newHistory: New);
        Confirm(scene, S2, 20);
        scene.Receive(new JoinReply(S3, S1, T(4), Members(3), I(0)), incarnation: 30, history: 7);
        Assert.False(scene.Server.Formation!.NeedsOperator);

        scene.Step(new FormCluster(scene.Now, [])).ShouldBe();
        Confirm(scene, S3, 31);

        Assert.Equal(0, scene.Server.History);
    }

    [Fact]
    public void An_order_to_do_without_a_member_is_an_order_to_form()
    {
        var cluster = WaitingCluster();
        cluster.Crash(S3);
        cluster.RunFor(TimeSpan.FromSeconds(2));

        cluster.Form(S2, S3);
        cluster.RunFor(TimeSpan.FromSeconds(2));

        Assert.Equal("voters {s1, s2}, learners {s3}, to be promoted {s3}", cluster[S1].Configuration.ToString());
    }

    [Fact]
    public void A_member_that_an_earlier_order_has_left_out_must_answer_again()
    {
        var scene = new Scene(new PersistentState(), NeedsOrder, Members(3), incarnation: 10, newHistory: New);
        scene.Step(new FormCluster(scene.Now, [S3]));
        Assert.Equal([S2], scene.Server.Formation!.Unresponsive);

        scene.Pass(2000);
        scene.ElectionTimeout();

        Assert.Equal([S2, S3], scene.Server.Formation!.Unresponsive);
    }

    [Fact]
    public void A_cluster_that_exists_restarts_and_takes_an_emptied_member_back_without_an_order()
    {
        var cluster = WaitingCluster();
        cluster.Form(S1);
        cluster.RunFor(TimeSpan.FromSeconds(2));
        var history = cluster[S1].History;

        Array.ForEach(Three, cluster.Crash);
        cluster.Restart(S2);
        cluster.Restart(S3);
        cluster.StartNew(S1, incarnation: 11, Members(3));
        cluster.RunFor(TimeSpan.FromSeconds(5));

        Assert.Single(cluster.Leaders());
        Assert.All(cluster.Servers, server => Assert.Equal(history, server.History));
    }

    [Fact]
    public void A_cluster_that_was_formed_on_an_order_needs_another_after_losing_all_disks()
    {
        var cluster = WaitingCluster();
        cluster.Form(S1);
        cluster.RunFor(TimeSpan.FromSeconds(2));

        Array.ForEach(Three, server => cluster.StartNew(server, incarnation: 100 + server.Value[1], Members(3)));
        cluster.RunFor(TimeSpan.FromSeconds(5));

        Assert.All(cluster.Servers, server => Assert.True(server is { History: 0, Formation.NeedsOperator: true }));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, New)]
    public void Only_the_holder_of_restored_data_says_whether_they_need_an_order(bool needsOrder, long history)
    {
        var restored = new ClusterConfiguration([S1], [], [S2, S3], [], [S2, S3]);
        var scene = new Scene(DiskOf(restored, history: 0), needsOrder ? NeedsOrder : Settings, Members(3), incarnation: 10, New);

        scene.Receive(new JoinRequest(S2, S1, T(0), Three, [], 10, I(0)) { NeedsOrder = true }, incarnation: 20);
        scene.Receive(new JoinRequest(S3, S1, T(0), Three, [], 10, I(0)) { NeedsOrder = true }, incarnation: 30);

        Assert.Equal(history, scene.Server.History);
    }

    private static ScriptedCluster WaitingCluster()
    {
        var options = new ProtocolOptions { NeedsOrderToForm = true };
        var cluster = new ScriptedCluster(3, _ => options, incarnations: id => 10 * (id.Value[1] - '0'), isNew: true);
        cluster.RunFor(TimeSpan.FromSeconds(5));
        return cluster;
    }

    private static PersistentState DiskOf(ClusterConfiguration initial, long history)
    {
        var state = new PersistentState();
        state.Replay(new Bootstrapped(initial));
        state.Replay(new TermAndVote(T(1), null, history));
        state.Replay(new EntriesAppended(LogOfTerms(1, 1)));
        return state;
    }

    private static ScriptedCluster NewCluster()
    {
        var cluster = new ScriptedCluster(3, _ => new ProtocolOptions(), incarnations: id => 10 * (id.Value[1] - '0'), isNew: true);
        cluster.RunFor(TimeSpan.FromSeconds(2));
        return cluster;
    }

    /// <summary>s1 with a new data directory (incarnation 10). If it forms a cluster, it starts history 500.</summary>
    private static Scene Founder(ClusterConfiguration members) =>
        new(new PersistentState(), members: members, incarnation: 10, newHistory: New);

    private static IReadOnlyList<RaftEffect> Confirm(
        Scene scene, ServerId member, long incarnation, long founder = 10, long restored = 0) =>
        scene.Receive(new JoinRequest(member, S1, T(0), Three, [], founder, I(restored)), incarnation);

    private static ClusterConfiguration Formed(params (ServerId Id, long Incarnation)[] members) =>
        new(members.Select(each => each.Id), [], [], [], [], members.Select(each => KeyValuePair.Create(each.Id, each.Incarnation)))
        {
            History = New,
        };
}
