using System.Collections.Immutable;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Remoting;
using AkkaRaft.Server.Peers;

namespace AkkaRaft.Tests.Server.Peers;

/// <summary>How the nodes' answers determine the addresses of servers.</summary>
public sealed class ServerTableTests
{
    private static readonly ServerId Other = new("node2");
    private static readonly ServerNode First = new(Address.Parse("akka.tcp://app@10.0.0.1:5001"), 1) { IsSettled = true };
    private static readonly ServerNode Second = new(Address.Parse("akka.tcp://app@10.0.0.2:5001"), 2) { IsSettled = true };

    private readonly ServerTable _table = new(
        new RaftMember(new ServerId("node1"), "akka.tcp://app@10.0.0.9:5001"), "kv", TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(3));

    private readonly AddressChoice _addresses = new();

    private FoundServer? Found => _table.Found.Servers.GetValueOrDefault(Other);

    [Fact]
    public void A_server_stays_where_it_was_found_while_its_node_answers()
    {
        _table.Update([First, Second]);
        Answer(First, 0);

        Answer(Second, 1);
        Answer(First, 1.1);
        Answer(Second, 3);
        Assert.Equal($"{First.Address}", Found?.Address);

        Answer(Second, 4.1);
        Assert.Equal($"{Second.Address}", Found?.Address);
    }

    [Fact]
    public void A_server_is_found_elsewhere_at_once_when_its_node_is_unreachable()
    {
        _table.Update([First, Second]);
        Answer(First, 0);
        _table.Update([First with { IsSettled = false }, Second]);

        Answer(Second, 1);

        Assert.Equal($"{Second.Address}", Found?.Address);
    }

    [Fact]
    public void The_address_of_a_node_that_has_left_counts_until_the_log_has_a_newer_one()
    {
        const string older = "akka.tcp://app@10.0.0.3:5001";
        const string newer = "akka.tcp://app@10.0.0.4:5001";
        _table.Update([First]);
        Answer(First, 0);
        Assert.Equal($"{First.Address}", AddressOf(logged: older));

        _table.Update([]);

        Assert.Equal($"{First.Address}", AddressOf(logged: older));
        Assert.Equal($"{First.Address}", AddressOf(logged: null));
        Assert.Equal(newer, AddressOf(logged: newer));
    }

    [Fact]
    public void Servers_of_another_cluster_and_servers_that_are_not_running_are_not_found()
    {
        _table.Update([First, Second]);

        _table.OnAnswer(First.Address, new() { ClusterId = "other", Server = Other }, $"{First.Address}", TimeSpan.Zero);
        _table.OnAnswer(
            Second.Address, new() { ClusterId = "kv", Server = Other, DownReason = "it failed" }, $"{Second.Address}", TimeSpan.Zero);

        Assert.Null(Found);
    }

    [Fact]
    public void A_node_that_does_not_answer_is_asked_more_and_more_rarely()
    {
        _table.Update([First]);

        var asked = Enumerable.Range(0, 200)
            .Where(tenth => _table.TakeDue(TimeSpan.FromSeconds(tenth / 10.0), TimeSpan.FromSeconds(1)).Count > 0);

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

    private void Answer(ServerNode node, double seconds) => _table.OnAnswer(
        node.Address, new() { ClusterId = "kv", Server = Other }, $"{node.Address}", TimeSpan.FromSeconds(seconds));

    private string? AddressOf(string? logged) => _addresses.AddressOf(Other, _table.Found, logged);
}
