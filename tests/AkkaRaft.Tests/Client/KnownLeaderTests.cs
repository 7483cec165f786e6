using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Core.Identity;

namespace AkkaRaft.Tests.Client;

/// <summary>Which server a client considers the leader after it has lost its connection to the leader.</summary>
public sealed class KnownLeaderTests
{
    private const string Address = "akka.tcp://app@127.0.0.1:4051";

    private static readonly ServerId Leader = new("node1");
    private static readonly ServerId Follower = new("node2");

    [Fact]
    public void Stale_reports_from_followers_do_not_restore_a_lost_leader()
    {
        var known = Disconnected();

        known.Learn(Follower, new Term(3), Leader, Address, []);

        Assert.Null(known.Path);
    }

    [Fact]
    public void A_reply_from_the_leader_itself_restores_trust_in_reports_from_others()
    {
        var known = Disconnected();

        known.Learn(Leader, new Term(3), Leader, Address, []);
        Assert.NotNull(known.Path);

        known.Forget();
        known.Learn(Follower, new Term(3), Leader, Address, []);
        Assert.NotNull(known.Path);
    }

    [Fact]
    public void In_another_term_it_may_lead_again()
    {
        var known = Disconnected();

        known.Learn(Follower, new Term(4), Leader, Address, []);

        Assert.NotNull(known.Path);
    }

    [Theory]
    [InlineData(Address, false)]
    [InlineData("akka.tcp://app@127.0.0.1:4052", true)]
    public void An_empty_cluster_with_other_names_has_replaced_the_history_only_if_it_has_its_addresses(string address, bool keepsWaiting)
    {
        var known = new KnownLeader(new HistoryChoice(TimeSpan.Zero));
        known.Observe(StatusOf(new RaftMember(Leader, Address), history: 100), TimeSpan.Zero);

        Assert.Equal(keepsWaiting, known.Observe(StatusOf(new RaftMember(Follower, address), history: 200), TimeSpan.Zero));
    }

    private static RaftStatus StatusOf(RaftMember only, long history) => new()
    {
        ClusterId = "c",
        History = history,
        FirstHistory = history,
        Server = only.Id,
        Role = RaftRole.Leader,
        Term = new Term(1),
        LastLogIndex = new LogIndex(1),
        CommitIndex = new LogIndex(1),
        LastApplied = new LogIndex(1),
        PendingWrites = 0,
        Leader = only.Id,
        Members = [only],
        UnresponsiveMembers = [],
        DroppedMessages = 0,
    };

    private static KnownLeader Disconnected()
    {
        var known = new KnownLeader(new HistoryChoice(TimeSpan.FromSeconds(1)));
        known.Learn(Leader, new Term(3), Leader, Address, []);
        known.Disconnect();
        return known;
    }
}
