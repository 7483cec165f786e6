using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>s1 has lost its disk, and its member list names only itself. The cluster has grown since that list was written.</summary>
public class SecondClusterTests
{
    private const long Older = 400;
    private const long New = 500;

    private readonly Scene _scene = new(
        new PersistentState(), Settings with { ListenBeforeForming = TimeSpan.FromMilliseconds(500) }, Members(1), incarnation: 10, New);

    [Fact]
    public void A_founder_listens_before_it_forms()
    {
        _scene.ElectionTimeout();
        _scene.ElectionTimeout();
        Assert.Equal(0, _scene.Server.History);

        _scene.ElectionTimeout();
        Assert.Equal(New, _scene.Server.History);
    }

    [Fact]
    public void A_founder_polls_again_as_soon_as_it_has_listened()
    {
        var options = Settings with { ListenBeforeForming = TimeSpan.FromMilliseconds(30) };

        var scene = new Scene(new PersistentState(), options, Members(1), incarnation: 10, New);

        Assert.Equal(scene.Now + options.ListenBeforeForming, scene.Server.ElectionDeadline);
    }

    [Fact]
    public void A_message_with_a_history_blocks_forming_even_if_its_sender_falls_silent()
    {
        _scene.Receive(new PreVote(S2, S1, T(3), I(9), T(3)), incarnation: 20, Older);

        PassTimeouts(20);

        Assert.Equal(0, _scene.Server.History);
        Assert.Equal(S2, Assert.Single(_scene.Server.Formation!.Found).Member);
    }

    [Theory]
    [InlineData(Older, UnhealthyReasons.SecondCluster)]
    [InlineData(New + 1, UnhealthyReasons.None)]
    internal void A_cluster_stops_when_an_older_history_addresses_its_member(long history, UnhealthyReasons expected)
    {
        PassTimeouts(6);
        Assert.Equal(RaftRole.Leader, _scene.Server.Role);

        _scene.Receive(_scene.Append(S2, 9, 3, Nothing, term: 3), incarnation: 20, history);
        PassTimeouts(6);

        Assert.Equal(expected, _scene.Server.UnhealthyReasons & UnhealthyReasons.SecondCluster);
        Assert.Equal(expected == UnhealthyReasons.None, _scene.Server.Role == RaftRole.Leader);
    }

    /// <summary>Regression: a wrong clock made the history of a removed founder look older (simulation seed 124300008082).</summary>
    [Fact]
    public void A_cluster_stops_only_for_a_server_that_it_has_left_out_when_it_formed()
    {
        var disk = Disk(Members(1) with { Founders = [S1, S2], History = New }, term: 1, vote: null, []);
        disk.Replay(new TermAndVote(T(1), null, New));
        var scene = new Scene(disk);

        scene.Receive(new PreVote(S2, S1, T(3), I(9), T(3)), incarnation: 20, Older);
        Assert.Null(scene.Server.OlderHistory);

        scene.Receive(new PreVote(S3, S1, T(3), I(9), T(3)), incarnation: 30, Older);
        Assert.Equal(S3, scene.Server.OlderHistory?.Member);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_that_was_absent_stops_a_new_cluster_only_if_that_has_never_had_a_majority(bool hasMajority)
    {
        ServerId[] founders = hasMajority ? [S1, S2] : [S1];
        ServerId[] absent = hasMajority ? [S3] : [S2, S3];
        var formed = new ClusterConfiguration(founders, [], absent, [], promotable: absent) { Founders = [.. founders], History = New };
        var disk = Disk(formed.AwaitingMajority(), term: 1, vote: null, []);
        disk.Replay(new TermAndVote(T(1), null, New));
        var scene = new Scene(disk);

        scene.Receive(new PreVote(S3, S1, T(3), I(9), T(3)), incarnation: 30, Older);

        Assert.Equal(!hasMajority, scene.Server.UnhealthyReasons.HasFlag(UnhealthyReasons.SecondCluster));
    }

    private void PassTimeouts(int count)
    {
        for (var i = 0; i < count; i++)
        {
            _scene.ElectionTimeout();
            _scene.DiskCatchesUp();
        }
    }
}
