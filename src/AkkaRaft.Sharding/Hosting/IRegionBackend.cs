using Akka.Actor;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>What a <see cref="RaftRegion"/> needs to reach its entities. A host provides it, or a spec does.</summary>
internal interface IRegionBackend
{
    string Name { get; }

    int Groups { get; }

    IActorRef Actor { get; }

    /// <summary>Returns the id of an entity's shard, which should be the number of a group.</summary>
    string ShardOf(string entityId, object? message);

    RaftClient ClientOf(int group);
}
