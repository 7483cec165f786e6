using System.Diagnostics;
using System.IO.Compression;
using AkkaRaft.Client;
using AkkaRaft.Data;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Node;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>One region's part in a <see cref="RegionBackup"/>, which calls the methods in their order.</summary>
internal sealed class RegionCapture(RaftRegion region)
{
    // Enough to keep the snapshot threads of a few nodes busy.
    private const int CapturesAtOnce = 8;

    // A busy node may miss one request for its status.
    private const int MaxRounds = 3;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly ulong _id = (ulong)Random.Shared.NextInt64();
    private readonly Dictionary<int, Part> _parts = [];
    private PausedRegion? _first;

    /// <summary>Whether a handler may have run while the groups were captured.</summary>
    public bool IsCutBroken { get; private set; }

    /// <summary>Why the region has nothing to save, because it is not formed yet; otherwise null.</summary>
    public string? WhyLeftOut { get; private set; }

    /// <summary>Whether the target may have been written to.</summary>
    public bool HasBegunDownload { get; private set; }

    /// <summary>Chooses the replica that saves each group. It waits for elections as long as a call would.</summary>
    /// <exception cref="InvalidOperationException">The node is not part of its region, or a group has no leader.</exception>
    public async Task ChooseSourcesAsync(NoQuorumPolicy policy, CancellationToken cancellation)
    {
        var status = await region.StatusAsync(cancellation).ConfigureAwait(false);
        for (var waited = Stopwatch.StartNew(); status.EntityGroups.Any(AwaitsElection) && waited.Elapsed < region.Timeout;)
        {
            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
            status = await region.StatusAsync(cancellation).ConfigureAwait(false);
        }

        if (status.IsUnformed)
        {
            WhyLeftOut = status.WaitReason;
            return;
        }

        if (status.WaitReason is { } why)
        {
            throw new InvalidOperationException($"No backup can be taken, because {why}.");
        }

        var down = status.EntityGroups.Where(group => group.Leader is null || !HasMajority(group)).ToList();
        if (down is [var first, ..] && policy == NoQuorumPolicy.Fail)
        {
            throw new InvalidOperationException(
                $"No backup can be taken, because {down.Count} of the groups of '{region.Name}' have no majority, such as group"
                + $" {first.Number}. Start their nodes, or pass {nameof(NoQuorumPolicy)}.{nameof(NoQuorumPolicy.UseSurvivor)} or"
                + $" {nameof(NoQuorumPolicy.Omit)}.");
        }

        foreach (var group in status.EntityGroups.Except(down))
        {
            _parts.Add(group.Number, new Part(GroupSource.Majority, new BackupDownload(region.ClientOf(group.Number), group.Leader!)));
        }

        foreach (var group in policy == NoQuorumPolicy.UseSurvivor ? down : [])
        {
            await AddSurvivorAsync(group.Number, Reachable(group), cancellation).ConfigureAwait(false);
        }

        if (_parts.Count == 0)
        {
            throw WithoutSource($"no group of '{region.Name}' could be saved");
        }

        List<string> Reachable(RegionGroup group) =>
            [.. group.Nodes.Where(id => status.Nodes.Any(node => node.Id == id && node.IsReachable))];

        // During a move, the voters may include a replica that is no longer listed.
        bool HasMajority(RegionGroup group) => group.IsMoving || Reachable(group).Count > group.Nodes.Count / 2;

        bool AwaitsElection(RegionGroup group) => group.Leader is null && HasMajority(group);
    }

    public async Task PauseAsync(CancellationToken cancellation) =>
        _first = await AskAllAsync(Proto.PauseStep.Begin, cancellation).ConfigureAwait(false);

    public Task ExtendPauseAsync(CancellationToken cancellation) => AskAsync(Proto.PauseStep.Extend, cancellation);

    public Task TakeAsync(CancellationToken cancellation) => Parallel.ForEachAsync(
        _parts.Values,
        new ParallelOptions { MaxDegreeOfParallelism = CapturesAtOnce, CancellationToken = cancellation },
        (part, token) => new ValueTask(part.Download.TakeAsync(token)));

    /// <exception cref="InvalidOperationException">A handler may have run since <see cref="PauseAsync"/>.</exception>
    public async Task RequireCutAsync(CancellationToken cancellation)
    {
        var groups = _parts.Where(part => part.Value.Source == GroupSource.Majority).Select(part => part.Key).ToList();
        var last = await AskAllAsync(Proto.PauseStep.Extend, cancellation).ConfigureAwait(false);
        if (WhyBroken(last, groups) is { } why)
        {
            IsCutBroken = true;
            throw new InvalidOperationException($"The backup would not keep sagas intact, because {why}. Take it again.");
        }
    }

    /// <summary>
    /// Ends the pause of the handlers, without waiting for answers. A node that misses the request resumes when its pause expires.
    /// </summary>
    public void Resume() => _ = AskAsync(Proto.PauseStep.End, CancellationToken.None);

    public async Task<SavedRegion> DownloadAsync(ZipArchive zip, CancellationToken cancellation)
    {
        HasBegunDownload = true;
        List<SavedGroup> groups = [];
        for (var number = 0; number < region.Groups; number++)
        {
            if (!_parts.TryGetValue(number, out var part))
            {
                groups.Add(new SavedGroup(GroupSource.None, Checksum: null));
                continue;
            }

            var name = RegionBackupFile.EntryOf(region.Name, number);
            var entry = await zip.CreateEntry(name, CompressionLevel.Fastest).OpenAsync(cancellation).ConfigureAwait(false);
            await using var closing = entry.ConfigureAwait(false);
            var summary = await part.Download.WriteToAsync(entry, cancellation).ConfigureAwait(false);
            groups.Add(new SavedGroup(part.Source, summary.Checksum));
        }

        return new SavedRegion(region.Name, groups) { SampleGroups = region.SampleGroups };
    }

    /// <summary>Tells the servers that their captures are still wanted. They drop those that have waited too long.</summary>
    public void KeepAlive()
    {
        foreach (var part in _parts.Values)
        {
            part.Download.KeepAlive();
        }
    }

    /// <summary>Frees the captures of a backup that has failed.</summary>
    public void Drop()
    {
        foreach (var part in _parts.Values)
        {
            part.Download.Drop();
        }
    }

    private static InvalidOperationException WithoutSource(string why) => new(
        $"No backup can be taken, because {why}. Stop the surviving nodes and copy their data directories, or recover the region first.");

    private string? WhyBroken(PausedRegion last, List<int> groups)
    {
        if (WhyLeftOut is not null)
        {
            return last.Status.IsUnformed ? null : $"the region '{region.Name}' has formed meanwhile";
        }

        return last.Status.WaitReason ?? BackupCut.WhyBroken(_first!, last, groups);
    }

    /// <summary>Chooses the survivor that has applied the most as a group's source, if there is one.</summary>
    /// <remarks>An empty replica has nothing to save, and one that is down cannot capture its state.</remarks>
    private async Task AddSurvivorAsync(int group, List<string> nodes, CancellationToken cancellation)
    {
        var client = region.ClientOf(group);
        var asked = nodes.Select(node => client.StatusAsync(node, cancellationToken: cancellation));
        var statuses = await Task.WhenAll(asked).ConfigureAwait(false);
        var withData = statuses.Where(status => status is { DownReason: null, LastLogIndex.Value: > 0 });
        if (withData.MaxBy(status => status.LastApplied) is not { } best)
        {
            return;
        }

        // Only a leader can tell a restarted replica which entries after its snapshot are committed.
        if (best.LastApplied <= best.SnapshotIndex && best.LastApplied < best.LastLogIndex)
        {
            throw WithoutSource(
                $"the survivor of group {group} has not applied its log, as after a restart. {nameof(NoQuorumPolicy.Omit)} would save"
                + " only the groups that have a majority");
        }

        var download = new BackupDownload(client, best.Server.Value) { Consistency = Consistency.Local };
        _parts.Add(group, new Part(GroupSource.Survivor, download));
    }

    /// <summary>Sends a step of the pause to all nodes, and asks again if a node that has a link does not answer in time.</summary>
    private async Task<PausedRegion> AskAllAsync(Proto.PauseStep step, CancellationToken cancellation)
    {
        var answers = await AskAsync(step, cancellation).ConfigureAwait(false);
        for (var round = 1; round < MaxRounds && answers.Reports.Count <= answers.View.Peers.Count; round++)
        {
            answers = await AskAsync(Proto.PauseStep.Extend, cancellation).ConfigureAwait(false);
        }

        var paused = answers.Reports.Where(report => report.Value.IsPaused).Select(report => $"{report.Key}");
        return new PausedRegion(answers.Status, [.. paused]);
    }

    private Task<NodeReports> AskAsync(Proto.PauseStep step, CancellationToken cancellation) =>
        region.CollectReportsAsync(new Proto.ReportRequest { Pause = step, Backup = _id }, cancellation);

    private sealed record Part(GroupSource Source, BackupDownload Download);
}
