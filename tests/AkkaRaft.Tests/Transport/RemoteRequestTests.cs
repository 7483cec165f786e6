using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Tests.Transport;

/// <summary>Requests by <c>ActorSelection</c> from a system without a server, to nodes that grant no more trust than necessary.</summary>
[Trait("Lane", "ci")]
public sealed class RemoteRequestTests : IAsyncLifetime
{
    private const string Guarded =
        """
        akka.actor {
          serializers.json = "AkkaRaft.Wire.RefusedJsonSerializer, AkkaRaft"
          serialization-settings.allow-unregistered-types = off
        }
        akka.remote { untrusted-mode = on, trusted-selection-paths = ["/user/raft", "/user/raft/server"] }
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly ActorSystem _client = ActorSystem.Create("client", ConfigurationFactory.ParseString(
        """
        akka { stdout-loglevel = OFF, loglevel = OFF, actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
        """).WithFallback(Raft.DefaultConfig));

    private RemoteCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await RemoteCluster.StartAsync(Guarded, () => new Echo());

    public async Task DisposeAsync()
    {
        await _client.Terminate();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Each_node_takes_commands_and_queries_from_another_system()
    {
        await Leader();
        foreach (var (node, command) in ((object[])["a text", 7, 8L, new byte[] { 9 }]).Index())
        {
            Assert.Equal(command, Assert.IsType<Raft.Committed>(await Ask(RaftAt(node), new Raft.Propose(command))).Result);
        }

        Assert.Equal(4, Assert.IsType<Raft.Answered>(await Ask(RaftAt(0), new Raft.Query("count"))).Result);
        Assert.Equal(
            "remote", Assert.IsType<Raft.StatusReply>(await Ask(RaftAt(1), new Raft.Status { WithDigest = true })).Status.ClusterId);
    }

    [Fact]
    public async Task A_request_that_the_sender_cannot_serialize_is_rejected()
    {
        await Leader();
        var bare = Assert.IsType<Raft.Rejected>(await Ask(RaftAt(0), new Raft.Propose(new Bare("x"))));
        var large = Assert.IsType<Raft.Rejected>(await Ask(RaftAt(0), new Raft.Propose(new string('x', 10_000_000))));
        var foreign = Assert.IsType<Raft.QueryFailed>(await Ask(RaftAt(0), new Raft.Query("count") { ClusterId = "another" }));

        Assert.Equal(
            (RejectionReason.Unreadable, RejectionReason.TooLarge, RejectionReason.WrongCluster),
            (bare.Reason, large.Reason, foreign.Reason));
        Assert.Contains("serialization-bindings", bare.Message);
        Assert.Contains("10000000 bytes", large.Message);
        Assert.NotNull(large.Diagnostics.Leader);
        Assert.StartsWith("akka.tcp://app@127.0.0.1:", large.LeaderAddress);
    }

    private ActorSelection RaftAt(int node) => _client.ActorSelection(_cluster.Address(node % 3) + "/user/raft");

    private static Task<Raft.Reply> Ask(ActorSelection raft, Raft.Request request) => raft.Ask<Raft.Reply>(request, Timeout);

    /// <summary>Waits until all nodes know the leader.</summary>
    private async Task Leader()
    {
        var deadline = DateTime.UtcNow + Timeout;
        while (true)
        {
            var replies = await Task.WhenAll(Enumerable.Range(0, 3).Select(node => Ask(RaftAt(node), new Raft.Status())));
            if (replies.All(reply => reply is Raft.StatusReply { Status.Leader: not null }))
            {
                return;
            }

            Assert.True(DateTime.UtcNow < deadline, "There is no leader that all nodes know.");
        }
    }

    private sealed record Bare(string Text);

    private sealed class Echo : IStateMachine
    {
        private int _commands;

        public object? Apply(LogIndex index, object command)
        {
            _commands++;
            return command;
        }

        public object? Query(object query) => _commands;
    }
}
