using AkkaRaft.Core.Identity;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Wire;

namespace AkkaRaft.Sharding.Links;

/// <summary>What a process needs to reach the nodes of a region and to send them calls. A proxy has only this.</summary>
/// <param name="Name">The region's name.</param>
/// <param name="Options">The region's options.</param>
/// <param name="Settings">What the settings of all groups have in common.</param>
/// <param name="ClientSettings">The settings of the client of each group.</param>
/// <param name="Codec">Serializes commands, queries and results.</param>
internal record LinkSetup(
    string Name, RaftRegionOptions Options, RaftSettings Settings, RaftClientSettings ClientSettings, PayloadCodec Codec)
{
    /// <summary>A node has its id in its journal. A proxy draws a new one at each start.</summary>
    public NodeId Self { get; init; }

    /// <summary>The groups of the <see cref="SampleIds"/>, by this process's extractor.</summary>
    public IReadOnlyList<int> SampleGroups { get; init; } = [];

    public int Groups => Options.Groups!.Value;

    public virtual bool IsProxy => true;

    /// <summary>The last record that the journal has confirmed.</summary>
    public virtual long Written => 0;

    /// <summary>What the nodes have reported to earlier runs. A proxy keeps nothing.</summary>
    public virtual PeerPromises? Promises => null;

    /// <exception cref="RaftConfigurationException">This process's extractor is not the one that the region was formed with.</exception>
    public void RequireGroups(PlacementMap map)
    {
        if (map.GroupCount != Groups)
        {
            throw new RaftConfigurationException(
                $"The number of groups of '{Name}'",
                $"{Groups}",
                $"the region was formed with {map.GroupCount}. It can never change, because entities would look for their state in other"
                + $" groups. Use an extractor with {map.GroupCount} shards, or copy the entities into a new region");
        }

        if (SampleIds.Difference(SampleGroups, map.SampleGroups) is { } difference)
        {
            throw new RaftConfigurationException(
                $"The extractor of '{Name}'",
                "not the one that the region was formed with",
                $"it can never change. This one {difference}. {SampleIds.Advice}. Use the region's extractor, or copy the entities into"
                + " a new region");
        }
    }
}
