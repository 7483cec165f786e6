using System.Diagnostics;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using AkkaRaft.Benchmarks.Load;
using RaftRole = AkkaRaft.Core.RaftRole;

namespace AkkaRaft.Benchmarks.Sharding;

/// <summary>Runs in a surviving host. It kills the victim, and times the first answers of the state machine and of the entity.</summary>
internal sealed class Observer(ActorSystem system, RaftClient raft, int victimPort)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    // Compiles both request paths, and gives the failure detector a few heartbeats to learn from.
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(5);

    private readonly Cluster _cluster = Cluster.Get(system);
    private readonly IActorRef _region = ClusterSharding.Get(system).ShardRegion(ShardingHost.EntityType);

    public async Task<ShardingRound> MeasureAsync(Process victim, CancellationToken cancellation)
    {
        await raft.WhenReadyAsync(cancellation);
        while (!AllMembersAreUp() || !await VictimLeadsAsync(cancellation))
        {
            await Task.Delay(PollInterval, cancellation);
        }

        var entity = await FindEntityOnVictimAsync(cancellation);
        await using var commands = new SteadyRequests(Interval, token => raft.ProposeAsync(new Increment(), token));
        await using var messages = new SteadyRequests(Interval, token => PortOfAsync(entity, token));
        await Task.Delay(WarmUp, cancellation);

        // After an election or a rebalance during the warm-up, the kill would hit only one of the two.
        while (!await VictimLeadsAsync(cancellation) || await PortOfAsync(entity, cancellation) != victimPort)
        {
            await Task.Delay(PollInterval, cancellation);
        }

        var oldest = _cluster.State.Members.Min(Member.AgeOrdering)!;
        var killed = Stopwatch.GetTimestamp();
        victim.Kill();

        // The signal takes a moment. Count only requests that begin after it, so that the victim cannot have answered them.
        await Task.Delay(Interval, cancellation);
        var dead = Stopwatch.GetTimestamp();
        var dying = Stopwatch.GetElapsedTime(killed, dead);
        var firstCommit = commands.FirstSuccessAsync(dead, cancellation);
        var firstAnswer = messages.FirstSuccessAsync(dead, cancellation);
        return new ShardingRound(oldest.Address.Port == victimPort, dying + await firstCommit, dying + await firstAnswer);
    }

    private bool AllMembersAreUp() =>
        _cluster.State.Members.Count(member => member.Status == MemberStatus.Up) == Clusters.ClusterSettings.Nodes;

    private async Task<bool> VictimLeadsAsync(CancellationToken cancellation)
    {
        var status = await raft.StatusAsync(ShardingHost.AddressOf(victimPort), cancellationToken: cancellation);
        return status.Role == RaftRole.Leader;
    }

    /// <summary>Tries one id after another. Each new shard goes to the region with the fewest shards, so a few ids are enough.</summary>
    private async Task<string> FindEntityOnVictimAsync(CancellationToken cancellation)
    {
        var id = 0;
        while (await PortOfAsync($"{id}", cancellation) != victimPort)
        {
            id++;
            await Task.Delay(PollInterval, cancellation);
        }

        return $"{id}";
    }

    private Task<int> PortOfAsync(string entity, CancellationToken cancellation) =>
        _region.Ask<int>(new ShardingEnvelope(entity, "where"), cancellation);
}
