using System.IO.Compression;
using System.IO.Hashing;
using System.Text;
using Akka.Event;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Links;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>
/// Writes a <see cref="RegionBackupFile"/>. Event handlers are the only link between groups, so they are paused while the groups capture
/// their states. Commands go on, and so do the handlers during the download.
/// </summary>
internal sealed class RegionBackup(IReadOnlyList<RaftRegion> regions) : IBackupSource
{
    // One restart can spoil two attempts: when the node stops, and when it takes its leaderships back.
    private const int MaxAttempts = 5;

    /// <summary>
    /// How often the pause is extended: a small part of <see cref="Decisions.HandlerPauses.Lease"/>, so that a few requests may be late.
    /// </summary>
    private static readonly TimeSpan ExtendInterval = TimeSpan.FromSeconds(5);

    // A third of the minute after which a server takes a backup for abandoned.
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(20);

    /// <summary>The owner of the scheduled backups. It depends only on the host's regions.</summary>
    /// <remarks>
    /// It is not the node's id, which changes with its disk: nobody would delete the files of a former id. Hosts with other regions must
    /// not share a schedule, or one host's backups would stand in for those of a region that it lacks.
    /// </remarks>
    public string Owner => regions.Count == 1 ? "region" : $"regions-{XxHash32.HashToUInt32(Encoding.ASCII.GetBytes(Names)):x8}";

    private string Names => string.Join(' ', regions.Select(region => region.Name));

    /// <summary>Returns a number that changes with the history of any region, or 0 if no region has a placement yet.</summary>
    /// <remarks>
    /// A region that began again, empty, must not push out its old backups. One without a placement does not count: the backup leaves it
    /// out, or fails and says why.
    /// </remarks>
    public async Task<long> HistoryAsync()
    {
        var combined = 0L;
        foreach (var region in regions.Where(region => region.HasStarted))
        {
            var view = await region.ViewAsync(CancellationToken.None).ConfigureAwait(false);
            combined ^= view.Map?.History ?? 0;
        }

        return combined;
    }

    public async Task<string> WriteAsync(Stream target)
    {
        var saved = await WriteAsync(target, NoQuorumPolicy.Fail, CancellationToken.None).ConfigureAwait(false);
        return $"with {string.Join(" and ", saved.Select(region => $"the {region.Groups} groups of the region '{region.Region}'"))}";
    }

    /// <summary>Creates a file next to a node's data. It has no name, so a crash cannot leave it behind.</summary>
    public static FileStream CreateScratchFile(NodeSetup setup)
    {
        var path = Path.Combine(setup.GroupsDirectory, $"backup-{Guid.NewGuid():n}.part");
        var file = PrivateFiles.CreateNew(path, FileShare.Delete);
        File.Delete(path);
        return file;
    }

    /// <summary>Writes a backup to a stream of the application. If that cannot seek, it gets the finished backup from a file.</summary>
    /// <remarks>
    /// A response of ASP.NET Core cannot take back a failed attempt. It also refuses the synchronous writes that <see cref="ZipArchive"/>
    /// makes even in its asynchronous methods (tests/Upstream/dotnet-async-zip-writes-synchronously.sh).
    /// </remarks>
    public async Task<IReadOnlyList<RegionBackupSummary>> DeliverAsync(
        Stream target, NoQuorumPolicy policy, CancellationToken cancellation)
    {
        if (target.CanSeek)
        {
            return await WriteAsync(target, policy, cancellation).ConfigureAwait(false);
        }

        var node = regions[0].Node;
        var file = CreateScratchFile(node);
        await using var closing = file.ConfigureAwait(false);
        using var guarded = new DiskReserve(file, node.Directory, node.Settings);
        var saved = await WriteAsync(guarded, policy, cancellation).ConfigureAwait(false);
        file.Position = 0;
        await file.CopyToAsync(target, cancellation).ConfigureAwait(false);
        return saved;
    }

    /// <summary>Writes the backup, and begins again if a node restarts or a replica moves.</summary>
    /// <remarks>
    /// Capturing only the lost groups again would not do, because the handlers have gone on since the others were captured.
    /// </remarks>
    private async Task<IReadOnlyList<RegionBackupSummary>> WriteAsync(Stream target, NoQuorumPolicy policy, CancellationToken cancellation)
    {
        long? start = target.CanSeek ? target.Position : null;
        for (var attempt = 1; ; attempt++)
        {
            List<RegionCapture> captures = [.. regions.Select(region => new RegionCapture(region))];
            try
            {
                return await AttemptAsync(captures, target, policy, cancellation).ConfigureAwait(false);
            }
            catch (Exception cause) when (attempt < MaxAttempts && MayRepeat(captures, cause, canRewind: start is not null))
            {
                BoundedLog.For(regions[0].ActorSystem).Warning("{Region}: the backup begins again: {Why}", Names, cause.Message);
            }

            if (start is { } position)
            {
                target.SetLength(position);
                target.Position = position;
            }
        }
    }

    private static bool MayRepeat(List<RegionCapture> captures, Exception cause, bool canRewind)
    {
        var isPassing = cause is RaftRequestException || captures.Exists(capture => capture.IsCutBroken);
        return isPassing && (canRewind || !captures.Exists(capture => capture.HasBegunDownload));
    }

    private static async Task<IReadOnlyList<RegionBackupSummary>> AttemptAsync(
        List<RegionCapture> captures, Stream target, NoQuorumPolicy policy, CancellationToken cancellation)
    {
        try
        {
            await Task.WhenAll(captures.Select(capture => capture.ChooseSourcesAsync(policy, cancellation))).ConfigureAwait(false);
            if (captures.TrueForAll(capture => capture.WhyLeftOut is not null))
            {
                throw new InvalidOperationException($"No backup can be taken, because {captures[0].WhyLeftOut}.");
            }

            var saving = SaveAsync(captures, target, cancellation);
            while (!await EndsWithinAsync(saving, KeepAliveInterval).ConfigureAwait(false))
            {
                captures.ForEach(capture => capture.KeepAlive());
            }

            return (await saving.ConfigureAwait(false)).ConvertAll(RegionBackupSummary.Of);
        }
        catch
        {
            captures.ForEach(capture => capture.Drop());
            throw;
        }
    }

    private static async Task<bool> EndsWithinAsync(Task work, TimeSpan time) =>
        await Task.WhenAny(work, Task.Delay(time)).ConfigureAwait(false) == work;

    /// <summary>Captures all groups while the event handlers are paused.</summary>
    /// <remarks>
    /// All regions are paused before the first group is captured, and stay paused until the last one is. That holds even if this host has
    /// no handlers, because other nodes may have some.
    /// </remarks>
    private static async Task CaptureAsync(List<RegionCapture> captures, CancellationToken cancellation)
    {
        try
        {
            await Task.WhenAll(captures.Select(capture => capture.PauseAsync(cancellation))).ConfigureAwait(false);
            var taking = Task.WhenAll(captures.Select(capture => capture.TakeAsync(cancellation)));
            while (!await EndsWithinAsync(taking, ExtendInterval).ConfigureAwait(false))
            {
                await Task.WhenAll(captures.Select(capture => capture.ExtendPauseAsync(cancellation))).ConfigureAwait(false);
            }

            await taking.ConfigureAwait(false);
            await Task.WhenAll(captures.Select(capture => capture.RequireCutAsync(cancellation))).ConfigureAwait(false);
        }
        finally
        {
            captures.ForEach(capture => capture.Resume());
        }
    }

    private static async Task<List<SavedRegion>> SaveAsync(List<RegionCapture> captures, Stream target, CancellationToken cancellation)
    {
        await CaptureAsync(captures, cancellation).ConfigureAwait(false);
        var zip = await ZipArchive.CreateAsync(target, ZipArchiveMode.Create, leaveOpen: true, entryNameEncoding: null, cancellation)
            .ConfigureAwait(false);
        await using var closing = zip.ConfigureAwait(false);
        List<SavedRegion> saved = [];
        foreach (var capture in captures.Where(capture => capture.WhyLeftOut is null))
        {
            saved.Add(await capture.DownloadAsync(zip, cancellation).ConfigureAwait(false));
        }

        // The manifest comes last, so that a backup that failed halfway cannot be restored.
        var manifest = await zip.CreateEntry(RegionBackupFile.ManifestName).OpenAsync(cancellation).ConfigureAwait(false);
        await using var closingManifest = manifest.ConfigureAwait(false);
        await manifest.WriteAsync(RegionBackupFile.ManifestOf(saved), cancellation).ConfigureAwait(false);
        return saved;
    }
}
