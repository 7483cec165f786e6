using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.FileSystem;
using AkkaRaft.Testing;
using AkkaRaft.Wire;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A region supports the normal lifecycle of its host: its streams, its outside callers and its shutdown.</summary>
[Trait("Lane", "nightly-applications")]
public sealed class HostLifeTests
{
    [Fact]
    public async Task A_backup_can_be_a_download_even_if_a_node_restarts_during_it()
    {
        await using var cluster = new RegionCluster();
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);
        await using (var file = File.Create(cluster.PathOf("download.zip")))
        {
            await RaftRegion.BackupAllAsync(cluster.SystemOf(1), new ResponseBody(file, beforeFirstWrite: RestartAsync));
        }

        Assert.Equal(8, Assert.Single(RaftRegionData.InspectBackup(cluster.PathOf("download.zip"))).Groups);
        Assert.Empty(Directory.GetFiles(cluster.DirectoryOf(1), "*.part", SearchOption.AllDirectories));

        async Task RestartAsync()
        {
            await cluster.KillAsync(2);
            await cluster.StartAsync(2);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_outside_Ask_gets_the_declared_result(bool hasShardingConfig)
    {
        await using var cluster = new RegionCluster { Entity = () => new Basket() };
        await cluster.StartAsync(1, 2, 3);
        var config = hasShardingConfig ? Raft.ClientConfig.WithFallback(ClusterSharding.DefaultConfig()) : Raft.ClientConfig;
        var region = RegionFromOutside(cluster, config);
        var envelope = new ShardingEnvelope("ann", new AddItem("tea"));

        var reply = await region.Ask<Raft.Committed>(hasShardingConfig ? envelope : new Raft.Propose(envelope), Eventually.Timeout);

        Assert.Equal([new Item("tea")], Assert.IsAssignableFrom<IReadOnlyList<Item>>(reply.Result));
        var unnamed = await region.Ask<Raft.Rejected>(new Raft.Propose(new ShardingEnvelope("\ud800", new AddItem("tea"))));
        Assert.Contains("an entity's id must be valid Unicode", unnamed.Message);
        var foreign = await region.Ask<Raft.Rejected>(new Raft.Propose(new ShardingEnvelope("ann", new Deposit(1m))));
        Assert.Contains("'deposit' is not a command or query of this region", foreign.Message);
    }

    [Fact]
    public void A_result_type_is_found_although_no_codec_has_seen_its_request()
    {
        Assert.Equal(typeof(Unseen), DeclaredResults.Find($"{typeof(Unseen)}"));
        Assert.Null(DeclaredResults.Find($"{typeof(HostLifeTests)}"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_accepted_message_gets_a_true_reply_when_its_host_stops(bool hasMajority)
    {
        const int messages = 1500;
        await using var cluster = new RegionCluster(groups: 2);
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);
        await cluster.KillAsync(hasMajority ? [] : [2, 3]);
        ConcurrentQueue<Raft.Reply> replies = new();
        var outside = cluster.Hosts.StartSystem(Raft.ClientConfig);
        var sender = outside.ActorOf(actor => actor.Receive<Raft.Reply>((reply, _) => replies.Enqueue(reply)));
        var region = outside.ActorSelection($"{cluster.AddressOf(1)}/user/raft-region-wallets");
        for (var number = 0; number < messages; number++)
        {
            region.Tell(new Raft.Propose(new ShardingEnvelope("ann", new Deposit(1m))) { CorrelationId = number }, sender);
        }

        // This is rejected at once, so the actor has all earlier messages by then.
        await region.Ask<Raft.Rejected>(new Raft.Status(), Eventually.Timeout);
        await cluster.StopAsync(1);

        await Eventually.IsTrueAsync(() => $"all replies, and not {replies.Count}", () => Task.FromResult(replies.Count == messages));
        Assert.Equal(messages, replies.DistinctBy(reply => reply.CorrelationId).Count());
        var committed = replies.Count(reply => reply is Raft.Committed);
        var unknown = replies.Count(reply => reply is Raft.Indeterminate);
        Assert.InRange(unknown, hasMajority ? 0 : 1, 1);
        if (hasMajority)
        {
            Assert.InRange(await cluster[2].QueryAsync("ann", new Balance()), committed, committed + unknown);
        }
    }

    [Fact]
    public async Task A_service_that_outlives_the_actor_system_gets_the_usual_errors()
    {
        await using var cluster = new RegionCluster(groups: 1) { Configure = (region, _) => region.SingleNode = true };
        await cluster.StartAsync(1);
        var wallets = cluster[1];
        var subscription = wallets.SubscribeAsync<Deposited>("ann", after: 0).FirstAsync().AsTask();

        await cluster.StopAsync(1);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => subscription.WaitAsync(Eventually.Timeout));
        var rejected = await Assert.ThrowsAsync<ProposalRejectedException>(() => wallets.ProposeAsync("ann", new Deposit(1m)));
        Assert.Equal(RejectionReason.ShuttingDown, rejected.Reason);
        await Assert.ThrowsAsync<QueryFailedException>(() => wallets.QueryAsync("ann", new Balance()));
    }

    private static ActorSelection RegionFromOutside(RegionCluster cluster, Config config) =>
        cluster.Hosts.StartSystem(config).ActorSelection($"{cluster.AddressOf(1)}/user/raft-region-wallets");

    [JsonDerivedType(typeof(AddItem), "add")]
    public abstract record BasketCommand;

    public sealed record AddItem(string Name) : BasketCommand, IReturns<IReadOnlyList<Item>>;

    public sealed record Item(string Name);

    private sealed record Unseen : IReturns<Unseen>;

    private sealed class Basket() : StateMachine<ImmutableList<Item>, BasketCommand, WalletQuery>([])
    {
        public override (ImmutableList<Item> State, object? Result) Apply(ImmutableList<Item> state, BasketCommand command)
        {
            var items = state.Add(new Item(((AddItem)command).Name));
            return (items, items);
        }

        public override object? Query(ImmutableList<Item> state, WalletQuery query) => (decimal)state.Count;
    }

    /// <summary>Like the body of a response in ASP.NET Core, it cannot seek and refuses synchronous writes.</summary>
    private sealed class ResponseBody(Stream inner, Func<Task> beforeFirstWrite) : ForwardStream
    {
        private readonly Lazy<Task> _begun = new(beforeFirstWrite);

        public override void Flush() => throw new InvalidOperationException("Synchronous operations are disallowed.");

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await _begun.Value;
            await inner.WriteAsync(buffer, cancellationToken);
        }
    }
}
