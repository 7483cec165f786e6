using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal;
using AkkaRaft.Sharding.Hosting;
using AkkaRaft.Wire;

namespace AkkaRaft.Sharding;

/// <summary>Verifies a backup, or the data directory of a region's node, as <see cref="RaftData"/> does for a server.</summary>
public static class RaftRegionData
{
    /// <summary>
    /// Replays the journal of each replica, and verifies its snapshots. A journal in files is first copied to the folder for temporary
    /// files. A stopped node cannot start until this returns.
    /// </summary>
    /// <param name="node">Where the data is, such as <c>new RaftRegionOptions().UseSqlite("data")</c>.</param>
    /// <exception cref="ArgumentException"><paramref name="node"/> selects no journal.</exception>
    /// <exception cref="RaftJournalException">No region has run in the directory, or its journal cannot be opened.</exception>
    public static Task<RegionDataReport> InspectAsync(RaftRegionOptions node)
    {
        ArgumentNullException.ThrowIfNull(node);
        return node is { Journal: { } journal, DataDirectory: { } path }
            ? InspectAsync(journal, path)
            : throw new ArgumentException("The options select no journal. Call UseSqlite, UseFileJournal or UseJournal.", nameof(node));
    }

    /// <summary>Verifies the checksums of a backup from <see cref="RaftRegion"/>, and returns what it holds of each region.</summary>
    /// <exception cref="InvalidDataException">The file is damaged, or is not such a backup.</exception>
    /// <exception cref="System.Runtime.Serialization.SerializationException">A newer version wrote it.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static IReadOnlyList<RegionBackupSummary> InspectBackup(string file)
    {
        ArgumentException.ThrowIfNullOrEmpty(file);
        using var backup = RegionBackupFile.Open(file);
        return [.. backup.Regions.Select(RegionBackupSummary.Of)];
    }

    private static async Task<RegionDataReport> InspectAsync(RaftJournal journal, string path)
    {
        var identity = DirectoryIdentity.Read(path);
        if (!identity.IsRegion)
        {
            throw new RaftJournalException($"{path} belongs to {identity.Name}, not to a region. Use RaftData.InspectAsync.");
        }

        using var held = DirectoryLock.TryHold(path, out var obstacle);
        var isInUse = obstacle is not null;
        var found = await InspectedDirectory.RepeatAsync(isInUse, ReadOnceAsync, inspection => inspection.Errors).ConfigureAwait(false);
        var replicas = found.Replicas.ToDictionary(replica => replica.Key, replica => RaftData.ReportOf(replica.Value));
        return new RegionDataReport(found.Region, replicas, found.Problems);

        Task<RegionInspection> ReadOnceAsync() =>
            JournalReading.ReadAsync(journal, identity.Server, isInUse, source => RegionInspection.OfAsync(path, identity, source));
    }
}

/// <summary>Describes the readable part of a node's data.</summary>
/// <param name="Region">The name of the region that owns the data.</param>
/// <param name="Replicas">The replicas that have records, by the number of their group.</param>
/// <param name="Errors">What is damaged or missing, in a replica or in what they share. Empty if all checksums are valid.</param>
public sealed record RegionDataReport(string Region, IReadOnlyDictionary<int, DataReport> Replicas, IReadOnlyList<string> Errors)
    : IPipedResult;
