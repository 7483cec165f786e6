using System.Runtime.Serialization;
using System.Text.Json;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core.Decisions;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>
/// Fills one replica of each group from a backup, on a node that has no region yet. The file <c>restored</c> holds a
/// <see cref="RestoreMark"/>, so that a restore goes on after a crash, and only with the same backup.
/// </summary>
/// <param name="system">The node's actor system.</param>
/// <param name="setup">The node.</param>
/// <param name="streams">The replicas in its journal.</param>
internal sealed class RegionRestore(ActorSystem system, NodeSetup setup, IReadOnlySet<string> streams)
{
    private readonly ReplicaId _replica = new(setup.Self, PlacementMap.RestoredReplica);
    private readonly BoundedLog _log = BoundedLog.For(system);

    public static string MarkIn(string directory) => Path.Combine(directory, "restored");

    /// <inheritdoc cref="RestoreMark.Origin" />
    public static long OriginIn(string directory) => ReadMark(directory).Origin;

    /// <summary>Whether a restore has begun here, and its region has not formed yet.</summary>
    public static bool IsInProgress(string directory) =>
        File.Exists(MarkIn(directory)) && (!DirectoryIdentity.ExistsIn(directory) || DirectoryIdentity.Read(directory).History == 0);

    /// <summary>
    /// Restores the backup if the options name one. Returns the path of the backup that the node holds, or null if the node is empty.
    /// </summary>
    /// <exception cref="RaftConfigurationException">The backup is unusable, or the directory holds groups of another.</exception>
    public async Task<string?> RunAsync()
    {
        // If an attempt failed before its first group, any backup may follow it.
        var earlier = streams.Count > 0 ? ReadMark(setup.Directory) : null;
        if (setup.Options.RestoreFrom is not { } option)
        {
            RequireUsable(earlier, wanted: null);
            return earlier?.Backup;
        }

        var path = Path.GetFullPath(option);
        using var backup = Open(path);
        RequireUsable(earlier, backup.Checksum);
        var region = RegionIn(backup, path);
        if (earlier is not { IsComplete: true })
        {
            WriteMark(new RestoreMark(path, backup.Checksum, IsComplete: false));
            await FillAsync(backup, region, path).ConfigureAwait(false);
            WriteMark(new RestoreMark(path, backup.Checksum, IsComplete: true) { Origin = backup.FirstHistoryOf(region) });
        }

        Report(region, path);
        return path;
    }

    private static RaftConfigurationException Refusal(string path, string why, Exception? cause = null) =>
        new("The backup", $"'{path}'", $"it cannot be restored: {why.TrimEnd('.')}", cause);

    private static RegionBackupFile Open(string path)
    {
        try
        {
            return RegionBackupFile.Open(path);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or InvalidDataException or SerializationException)
        {
            throw Refusal(path, cause.Message, cause);
        }
    }

    /// <summary>Returns why another region of the backup would not get its state from it, which would break their sagas.</summary>
    private static string? WhyNotRestored(HostedRegion other, string path, string checksum)
    {
        if (other.Options is not { RestoreFrom: { } option, DataDirectory: { } directory }
            || !FileNames.PathComparer.Equals(Path.GetFullPath(option), path))
        {
            return $"it also has the region '{other.Name}', whose {nameof(RaftRegionOptions.RestoreFrom)} does not name this file";
        }

        var isFormed = File.Exists(MapFormat.PathIn(directory));
        var isFromHere = File.Exists(MarkIn(directory)) && ReadMark(directory).Checksum == checksum;
        return isFormed && !isFromHere ? $"it also has the region '{other.Name}', which already has other data in {directory}" : null;
    }

    private static RestoreMark ReadMark(string directory)
    {
        var path = MarkIn(directory);
        try
        {
            return JsonSerializer.Deserialize<RestoreMark>(File.ReadAllBytes(path)) ?? throw new JsonException("It is empty.");
        }
        catch (JsonException cause)
        {
            throw new RaftJournalException($"{path} is damaged. Delete {directory}, and restore the backup again.", cause);
        }
    }

    private void RequireUsable(RestoreMark? earlier, string? wanted)
    {
        if (earlier?.WhyRefused(wanted, setup.Options.Join) is { } why)
        {
            throw new RaftConfigurationException("The data directory", $"'{setup.Directory}'", why);
        }
    }

    private SavedRegion RegionIn(RegionBackupFile backup, string path)
    {
        // A region may get a new name only where it cannot be mistaken for another. Each group still checks its state machine's name.
        var hosted = HostedRegions.WithData(system).ToDictionary(each => each.Name);
        var mayRename = backup.Regions.Count == 1 && hosted.Count == 1;
        var region = backup.Regions.FirstOrDefault(saved => mayRename || saved.Name == setup.Name);
        if (region is null)
        {
            var names = string.Join(", ", backup.Regions.Select(saved => saved.Name));
            throw Refusal(path, $"it has the regions {names}, but not {setup.Name}");
        }

        if (region.Groups.Count != setup.Groups)
        {
            throw Refusal(path, $"it has {region.Groups.Count} groups, and this region {setup.Groups}. They must be equal");
        }

        if (SampleIds.Difference(setup.SampleGroups, region.SampleGroups) is { } difference)
        {
            throw Refusal(path, $"it was taken with another extractor. This one {difference}. {SampleIds.Advice}");
        }

        var others = backup.Regions.Where(saved => saved != region).Select(saved => hosted.GetValueOrDefault(saved.Name));
        var unmatched = others.OfType<HostedRegion>().Select(other => WhyNotRestored(other, path, backup.Checksum)).OfType<string>();
        if ((region.WhyIncomplete() ?? unmatched.FirstOrDefault()) is { } lacking && !setup.Options.AllowPartialRestore)
        {
            const string option = $"{nameof(RaftRegionOptions)}.{nameof(RaftRegionOptions.AllowPartialRestore)}";
            throw Refusal(path, $"{lacking}. To restore it anyway, set {option}");
        }

        return region;
    }

    private async Task FillAsync(RegionBackupFile backup, SavedRegion region, string path)
    {
        var temporary = Path.Combine(setup.Directory, "restore.tmp");

        // The groups begin the region's own history once it has formed. So no two regions share one, even from copies of this directory.
        var history = HistoryStart.NewId(system.Scheduler.Now, Random.Shared.NextInt64());
        try
        {
            var hold = Holds(backup, region);
            foreach (var group in Enumerable.Range(0, setup.Groups).Where(group => !streams.Contains(NodeSetup.StreamOf(group, _replica))))
            {
                var settings = GroupSettings.Of(setup, group, _replica) with { Join = false };

                // A crash may have left the snapshot without its records.
                if (Directory.Exists(settings.SnapshotDirectory))
                {
                    Directory.Delete(settings.SnapshotDirectory, recursive: true);
                }

                if (region.Groups[group].Source == GroupSource.None)
                {
                    await ReplicaSeed.WriteAsync(system, settings, history, mayBeEmpty: true, hold).ConfigureAwait(false);
                    continue;
                }

                using (var file = PrivateFiles.CreateNew(temporary, FileShare.None))
                {
                    using var entry = backup.OpenGroup(region, group);
                    await entry.CopyToAsync(file).ConfigureAwait(false);
                }

                var entities = setup.CreateEntities();
                var defaults = new StoredDefaults(entities);
                await BackupRestore.RunAsync(system, entities, defaults.RequireOfSnapshot, settings, temporary, hold, history)
                    .ConfigureAwait(false);
            }
        }
        catch (Exception cause) when (cause is IOException or InvalidDataException or RaftConfigurationException)
        {
            throw Refusal(path, cause.Message, cause);
        }
        finally
        {
            File.Delete(temporary);
        }
    }

    /// <summary>Decides for all groups at once, because one that the backup has left out has nothing to decide by.</summary>
    private bool Holds(RegionBackupFile backup, SavedRegion region) =>
        RestoreHold.IsNeeded(region.Name, setup.Name, setup.Options.HoldAfterRestore)
        || backup.HeadersOf(region).Any(header => header.Context.IsHeld);

    private void Report(SavedRegion region, string path)
    {
        _log.Info("{Region}: this node has the backup {Backup}. It forms the region with nodes that have no data.", setup.Name, path);
        if (region.WhyIncomplete() is { } lacking)
        {
            _log.Warning("{Region}: the backup is incomplete: {Lacking}.", setup.Name, lacking);
        }
    }

    private void WriteMark(RestoreMark mark)
    {
        var path = MarkIn(setup.Directory);
        using var file = new DurableFile($"{path}.tmp");
        file.Write(JsonSerializer.SerializeToUtf8Bytes(mark));
        file.Keep(path);
    }
}
