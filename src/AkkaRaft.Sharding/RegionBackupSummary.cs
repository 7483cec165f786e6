using AkkaRaft.Data;
using AkkaRaft.Wire;

namespace AkkaRaft.Sharding;

/// <summary>What a backup holds of one region.</summary>
/// <param name="Region">The region's name.</param>
/// <param name="Groups">Its number of groups.</param>
/// <param name="OmittedGroups">The groups that had no majority, and are not in the backup.</param>
/// <param name="FromSurvivor">The groups that had no majority, and have only what one replica had applied.</param>
public sealed record RegionBackupSummary(string Region, int Groups, IReadOnlyList<int> OmittedGroups, IReadOnlyList<int> FromSurvivor)
    : IPipedResult
{
    internal static RegionBackupSummary Of(SavedRegion saved) =>
        new(saved.Name, saved.Groups.Count, saved.From(GroupSource.None), saved.From(GroupSource.Survivor));
}

/// <summary>What a backup does with a group that has no majority. Sagas that involve such a group may not survive a restore.</summary>
public enum NoQuorumPolicy
{
    /// <summary>The backup fails.</summary>
    Fail,

    /// <summary>The group is left out. After a restore, it is empty.</summary>
    Omit,

    /// <summary>
    /// The backup has what the group's survivor has applied, and leaves out a group that has none. It fails if a survivor has restarted,
    /// and so has not applied its log. <see cref="RaftRegion.RecoverAsync"/> keeps the whole log.
    /// </summary>
    UseSurvivor,
}
