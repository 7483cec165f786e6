using System.IO.Compression;
using System.Text.Json;
using Akka.Actor;
using AkkaRaft.Data;
using AkkaRaft.Server.Backups;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Node;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;
using AkkaRaft.Storage;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>A region's backup is a ZIP file with <c>region.json</c> and the ordinary backup of each group.</summary>
internal sealed class RegionBackup(RaftRegion region) : IBackupSource
{
    private const int Format = 1;
    private const string ManifestName = "region.json";

    /// <summary>Not the node's id, which changes with its disk. Nobody would delete the files of a former id.</summary>
    public string Owner => "region";

    public async Task<long> HistoryAsync() => (await region.ViewAsync(CancellationToken.None).ConfigureAwait(false)).Map?.History ?? 0;

    public async Task<string> WriteAsync(Stream target)
    {
        await WriteAsync(region, target, CancellationToken.None).ConfigureAwait(false);
        return $"with the {region.Groups} groups of the region '{region.Name}'";
    }

    public static async Task WriteAsync(RaftRegion region, Stream target, CancellationToken cancellationToken)
    {
        var status = await region.StatusAsync(cancellationToken).ConfigureAwait(false);
        if (status.WhyWaiting is { } why)
        {
            throw new InvalidOperationException($"No backup can be taken, because {why}.");
        }

        var reachable = status.Nodes.Where(node => node.IsReachable).Select(node => node.Id).ToList();
        var zip = await ZipArchive.CreateAsync(target, ZipArchiveMode.Create, leaveOpen: true, entryNameEncoding: null, cancellationToken)
            .ConfigureAwait(false);
        await using var closing = zip.ConfigureAwait(false);
        foreach (var group in status.EntityGroups)
        {
            var node = group.Leader ?? group.Nodes.FirstOrDefault(reachable.Contains) ?? group.Nodes[0];
            await WriteAsync(zip, NameOf(group.Number), entry => region.ClientOf(group.Number).BackupAsync(entry, node, cancellationToken))
                .ConfigureAwait(false);
        }

        // The manifest comes last, so that a backup that failed halfway cannot be restored.
        var manifest = JsonSerializer.SerializeToUtf8Bytes(new Manifest(Format, region.Name, region.Groups));
        await WriteAsync(zip, ManifestName, entry => entry.WriteAsync(manifest, cancellationToken).AsTask()).ConfigureAwait(false);
    }

    /// <summary>Fills one replica of each group on this node. After a crash, it goes on with the groups that are missing.</summary>
    /// <exception cref="RaftConfigurationException">The backup is missing, damaged, or of another kind of region.</exception>
    public static async Task RestoreAsync(ActorSystem system, NodeSetup setup, string path)
    {
        var temporary = Path.Combine(setup.Directory, "restore.tmp");
        var history = RegionFormation.NewHistory(system.Scheduler.Now);
        var replica = new ReplicaId(setup.Self, PlacementMap.RestoredReplica);
        try
        {
            using var zip = ZipFile.OpenRead(path);
            CheckManifest(zip, setup);
            for (var group = 0; group < setup.Groups; group++)
            {
                using (var file = PrivateFiles.Open(temporary, FileMode.Create, FileShare.None))
                {
                    using var entry = Open(zip, NameOf(group));
                    await entry.CopyToAsync(file).ConfigureAwait(false);
                }

                var settings = GroupSettings.Of(setup, group, replica) with { Join = false };
                await BackupRestore.RunAsync(system, setup.CreateEntities(), settings, temporary, history).ConfigureAwait(false);
            }
        }
        catch (Exception cause) when (cause is IOException or InvalidDataException or JsonException or RaftConfigurationException)
        {
            throw new RaftConfigurationException("The backup", $"'{path}'", $"it cannot be restored: {cause.Message.TrimEnd('.')}", cause);
        }
        finally
        {
            File.Delete(temporary);
        }
    }

    private static string NameOf(int group) => $"{group}.snapshot";

    private static async Task WriteAsync(ZipArchive zip, string name, Func<Stream, Task> write)
    {
        var entry = await zip.CreateEntry(name, CompressionLevel.Fastest).OpenAsync().ConfigureAwait(false);
        await using var closing = entry.ConfigureAwait(false);
        await write(entry).ConfigureAwait(false);
    }

    private static Stream Open(ZipArchive zip, string name) => zip.GetEntry(name)?.Open()
        ?? throw new InvalidDataException($"it has no {name}, so it is incomplete or not the backup of a region");

    private static void CheckManifest(ZipArchive zip, NodeSetup setup)
    {
        using var entry = Open(zip, ManifestName);
        var manifest = JsonSerializer.Deserialize<Manifest>(entry);
        if (manifest?.Format != Format)
        {
            throw new InvalidDataException($"it is in format {manifest?.Format}, and this version of AkkaRaft reads format {Format}");
        }

        if (manifest.Groups != setup.Groups)
        {
            throw new InvalidDataException($"it has {manifest.Groups} groups, and this region {setup.Groups}. They must be equal");
        }
    }

    private sealed record Manifest(int Format, string Region, int Groups);
}
