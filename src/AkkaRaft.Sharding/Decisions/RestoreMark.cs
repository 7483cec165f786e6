namespace AkkaRaft.Sharding.Decisions;

/// <summary>Says which backup a node's groups come from. It is on disk before them, so that no other backup adds to them.</summary>
/// <param name="Backup">The path that the backup had.</param>
/// <param name="Checksum">Its SHA-256.</param>
/// <param name="IsComplete">Whether all groups have been restored.</param>
internal sealed record RestoreMark(string Backup, string Checksum, bool IsComplete)
{
    /// <summary>The history in which the region of a completely restored backup was formed, or 0.</summary>
    public long Origin { get; init; }

    /// <summary>Returns why a node that has restored groups, and no region yet, must not start. Returns null if it can go on.</summary>
    /// <param name="wanted">The SHA-256 of the backup that the options name, or null.</param>
    /// <param name="joins">See <see cref="RaftRegionOptions.Join"/>.</param>
    public string? WhyRefused(string? wanted, bool joins)
    {
        var holds = $"it holds {(IsComplete ? "a" : "an unfinished")} restore of '{Backup}'";
        if (wanted is not null && wanted != Checksum)
        {
            return $"{holds}, and {nameof(RaftRegionOptions.RestoreFrom)} names another backup. To restore that one, delete the directory";
        }

        if (wanted is null && !IsComplete)
        {
            return $"{holds}. Set {nameof(RaftRegionOptions.RestoreFrom)} to that backup again, or delete the directory";
        }

        return joins ? $"{holds}, which begins a new region. Turn {nameof(RaftRegionOptions.Join)} off, or delete the directory" : null;
    }
}
