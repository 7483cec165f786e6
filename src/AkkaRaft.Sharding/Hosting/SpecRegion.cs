using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>The region of a spec. Its only group is the TestKit's cluster, and it has no nodes, links or placement.</summary>
internal sealed class SpecRegion : IRegionBackend
{
    private static readonly ConditionalWeakTable<ActorSystem, SpecRegion> BySystem = [];

    private readonly RaftClient _client;

    /// <exception cref="InvalidOperationException">The system already has a region.</exception>
    public SpecRegion(RaftClient client, string name, Type entity, IMessageExtractor extractor)
    {
        var system = client.System;
        _client = client;
        Name = name;
        if (HostedRegions.Of(system).Count > 0 || !BySystem.TryAdd(system, this))
        {
            throw new InvalidOperationException("This actor system already has a region. A spec has one, which RaftRegion.Get returns.");
        }

        // Listing the entities needs the region's serializer.
        system.Settings.InjectTopLevelFallback(RaftRegionExtensions.Reference.Value);
        ConfiguredSerializers.RequireDistinctIds(system);
        var settings = RaftClientSettings.From(system.Settings.Config) with { Timeout = client.Timeout };
        var props = RegionActor.PropsOf(new RaftRegion(this), extractor, entity, client.Codec, settings);
        Actor = system.ActorOf(props, RegionRequest.ActorNameOf(name));
        ActorRegistry.For(system).TryRegister(entity, Actor);
    }

    public string Name { get; }

    public int Groups => 1;

    public IActorRef Actor { get; }

    public static SpecRegion? Of(ActorSystem system) => BySystem.TryGetValue(system, out var region) ? region : null;

    public string ShardOf(string entityId, object? message) => "0";

    public RaftClient ClientOf(int group) => _client;
}
