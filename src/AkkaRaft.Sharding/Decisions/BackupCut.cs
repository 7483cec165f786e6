namespace AkkaRaft.Sharding.Decisions;

/// <summary>
/// Decides whether the handlers of a region were paused for all the time in which its groups were saved. If so, no saved position is past
/// a command that the backup lacks, and no saved command comes from an event that it lacks.
/// </summary>
/// <remarks>Handlers run on leaders. So the question is whether a node that was not paused can have led a group.</remarks>
internal static class BackupCut
{
    /// <summary>Returns why the backup may have cut a saga in two, or null.</summary>
    /// <param name="first">The answers before any group was captured.</param>
    /// <param name="last">The answers after all groups of all regions were captured.</param>
    /// <param name="groups">The groups that had a majority.</param>
    public static string? WhyBroken(PausedRegion first, PausedRegion last, IEnumerable<int> groups)
    {
        // A node that answered only the last request may have got the first one after the captures had begun.
        var paused = first.Nodes.Intersect(last.Nodes).ToHashSet();
        var before = first.Status;
        var after = last.Status;
        var unpaused = before.Nodes.Concat(after.Nodes).Select(node => node.Id).Except(paused).ToList();
        if (unpaused.Count == 0)
        {
            return null;
        }

        var earlier = before.Groups.ToDictionary(group => group.Number);
        var later = after.Groups.ToDictionary(group => group.Number);
        var doubtful = groups.Count(group => !HadOnlyPausedLeaders(earlier[group], later[group], paused));
        return doubtful == 0
            ? null
            : $"{string.Join(", ", unpaused)} may have led {doubtful} of the groups of '{before.Name}' without pausing handlers";
    }

    private static bool HadOnlyPausedLeaders(RegionGroup before, RegionGroup after, HashSet<string> paused)
    {
        if (!before.IsMoving && !after.IsMoving && before.Nodes.Concat(after.Nodes).All(paused.Contains))
        {
            return true;
        }

        // Any later leader has raised the term of a majority, so one of a majority would have reported it.
        var hasMajority = after.Nodes.Count(paused.Contains) > after.Nodes.Count / 2;
        return before.Leader is { } leader && paused.Contains(leader) && after.Term == before.Term && hasMajority;
    }
}

/// <summary>A region's status, and the nodes that have answered that their pause has lasted since it began.</summary>
internal sealed record PausedRegion(RegionStatus Status, IReadOnlyList<string> Nodes);
