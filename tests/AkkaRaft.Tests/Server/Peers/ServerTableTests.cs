using System.Collections.Immutable;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Server;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Server.Peers;

/// <summary>How the nodes' answers determine the addresses of servers.</summary>
public sealed class ServerTableTests
{
    private const long History = 7;

    private static readonly ServerId Self = new("node1");
    private static readonly ServerId Other = new("node2");
    private static readonly ServerNode Own = new(Address.Parse("akka.tcp://app@10.0.0.9:5001"), 9) { IsSettled = true };
    private static readonly ServerNode First = new(Address.Parse("akka.tcp://app@10.0.0.1:5001"), 1) { IsSettled = true };
    private static readonly ServerNode Second = new(Address.Parse("akka.tcp://app@10.0.0.2:5001"), 2) { IsSettled = true };

    private readonly ServerTable _table = new(
        new RaftMember(Self, $"{Own.Address}"), "kv", TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(3));

    private readonly AddressChoice _addresses = new();
    private TimeSpan _now;

    private FoundServer? Found => _table.Found(_now).Servers.GetValueOrDefault(Other);

    [Fact]
    public void A_server_stays_where_it_was_found_while_its_node_answers()
    {
        PollAt(0, First, Second);
        Answer(First);
        PollAt(1, First, Second);
        Answer(First);

        PollAt(2.5, First, Second);
        Answer(Second);
        Assert.Equal($"{First.Address}", Found?.Address);

        PollAt(3.5, First, Second);
        Answer(Second);
        Assert.Equal($"{Second.Address}", Found?.Address);
    }

    [Fact]
    public void A_server_is_found_elsewhere_at_once_when_its_node_runs_another_one()
    {
        PollAt(0, First, Second);
        Answer(First);
        Answer(First, StatusOf(new ServerId("node3")));

        Answer(Second);

        Assert.Equal($"{Second.Address}", Found?.Address);
    }

    [Fact]
    public void The_address_of_a_node_that_has_left_counts_until_the_log_has_a_newer_one()
    {
        const string older = "akka.tcp://app@10.0.0.3:5001";
        const string newer = "akka.tcp://app@10.0.0.4:5001";
        PollAt(0, First);
        Answer(First);
        Assert.Equal($"{First.Address}", AddressOf(logged: older));

        PollAt(1);

        Assert.Equal($"{First.Address}", AddressOf(logged: older));
        Assert.Equal($"{First.Address}", AddressOf(logged: null));
        Assert.Equal(newer, AddressOf(logged: newer));
    }

    [Fact]
    public void Servers_of_another_cluster_and_servers_that_are_not_running_are_not_found()
    {
        PollAt(0, First, Second);

        Answer(First, StatusOf(Other) with { ClusterId = "other" });
        Answer(Second, StatusOf(Other) with { DownReason = "it failed" });

        Assert.Null(Found);
    }

    [Theory]
    [InlineData(History, true)]
    [InlineData(0, true)]
    [InlineData(History + 1, false)]
    public void The_sender_of_a_message_counts_once_it_has_answered_and_has_no_other_history(long history, bool counts)
    {
        PollAt(0, Own);
        Answer(Own, StatusOf(Self));

        _table.OnSender(First.Address, _now);
        Assert.Null(Found);
        Assert.Equal([First.Address], PollAt(0.25, Own));
        Answer(First, StatusOf(Other) with { History = history });

        Assert.Equal(counts, Found is not null);
    }

    [Fact]
    public void An_address_is_asked_for_as_long_as_a_member_lists_it()
    {
        PollAt(0, Own, First);
        Answer(Own, StatusOf(Self));

        Answer(First, StatusOf(new ServerId("node3")) with { Members = [new RaftMember(Other, $"{Second.Address}")] });

        Assert.Contains(Second.Address, PollAt(1, Own, First));
        Assert.DoesNotContain(Second.Address, PollAt(20, Own, First));
    }

    [Theory]
    [InlineData(false, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, false, false)]
    [InlineData(true, true, false)]
    public void Outside_of_Akka_Cluster_a_server_leaves_its_id_to_a_double_that_alone_has_a_leader(bool own, bool other, bool leaves)
    {
        for (var second = 0; second <= 3; second++)
        {
            Assert.Null(_table.Double);
            PollAt(second, Own);
            Answer(Own, StatusOf(Self) with { Leader = own ? Other : null });
            _table.OnSender(First.Address, _now);
            Answer(First, StatusOf(Self) with { Leader = other ? Other : null });
        }

        Assert.Equal(leaves ? First.Address : null, _table.Double);
    }

    [Fact]
    public void A_server_without_data_finds_its_double_through_the_list_of_a_member()
    {
        for (var second = 0; second <= 3; second++)
        {
            PollAt(second, Own, First);
            Answer(Own, StatusOf(Self) with { History = 0 });
            Answer(First, StatusOf(Other) with { Members = [new RaftMember(Self, $"{Second.Address}")] });
            Answer(Second, StatusOf(Self) with { Leader = Other });
        }

        Assert.Equal(Second.Address, _table.Double);
    }

    [Fact]
    public void A_node_that_does_not_answer_is_asked_more_and_more_rarely()
    {
        var asked = Enumerable.Range(0, 200).Where(tenth => PollAt(tenth / 10.0, First).Count > 0);

        Assert.Equal([0, 10, 30, 70, 120, 170], asked);
    }

    [Fact]
    public void Discovery_moves_members_but_never_adds_or_removes_one()
    {
        var members = ClusterConfiguration.Of(new ServerId("node1"), Other, new ServerId("node3"));
        var found = new FoundServers(ImmutableSortedDictionary.CreateRange(
        [
            KeyValuePair.Create(Other, new FoundServer("akka.tcp://app@10.0.0.2:5001", IsPresent: true)),
            KeyValuePair.Create(new ServerId("node3"), new FoundServer("akka.tcp://app@10.0.0.3:5001", IsPresent: false)),
            KeyValuePair.Create(new ServerId("node4"), new FoundServer("akka.tcp://app@10.0.0.4:5001", IsPresent: true)),
        ]));
        var move = new UpdateMember(Other, "akka.tcp://app@10.0.0.2:5001");

        Assert.Equal([move, move, move], Enumerable.Range(0, 3).Select(turn => found.ChangeTo(members, turn)));
        var moved = new ClusterConfiguration(
            members.Voters, [], [], [KeyValuePair.Create(Other, "akka.tcp://app@10.0.0.2:5001/user/raft")]);
        Assert.Null(found.ChangeTo(moved, turn: 0));
    }

    private static RaftStatus StatusOf(ServerId server) => new() { ClusterId = "kv", Server = server, History = History };

    private IReadOnlyList<Address> PollAt(double seconds, params ServerNode[] members)
    {
        _now = TimeSpan.FromSeconds(seconds);
        _table.Update(members, _now);
        return _table.TakeDue(_now, TimeSpan.FromSeconds(1));
    }

    private void Answer(ServerNode node, RaftStatus? status = null) =>
        _table.OnAnswer(node.Address, status ?? StatusOf(Other), $"{node.Address}", _now);

    private string? AddressOf(string? logged) => _addresses.AddressOf(Other, _table.Found(_now), logged);
}
