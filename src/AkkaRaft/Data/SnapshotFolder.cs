using System.Runtime.Serialization;
using System.Text.RegularExpressions;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using AkkaRaft.Tables;
using Google.Protobuf;

namespace AkkaRaft.Data;

/// <summary>
/// Holds one file per snapshot, named after its content. A linked snapshot also has a folder, which exists before its file and is deleted
/// after it. A lock file keeps other servers out.
/// </summary>
internal sealed partial class SnapshotFolder(string directory, FileStream lockFile) : IDisposable
{
    public const string Ending = ".snapshot";

    /// <summary>The most that a folder of rows and one of the engine's files add to the directory's path.</summary>
    public const int MaxRowsPathLength = 79;

    private const int NameDigits = 8;
    private const string RowsEnding = ".rows";
    private const string UnfinishedEnding = ".unfinished";
    private const string ReceivedEnding = ".part";
    private const string LockName = "lock";

    public static SnapshotFolder Open(string path)
    {
        var fullPath = Path.GetFullPath(path);

        // Each snapshot makes the folder's own name durable. Doing it here would cost a region a sync for each of its groups.
        DiskSync.CreateDirectory(DiskSync.ParentOf(fullPath));
        PrivateFiles.CreateDirectory(fullPath);
        PrivateFiles.Restrict([fullPath, .. Directory.GetFiles(fullPath, $"*{Ending}")]);
        try
        {
            var locked = PrivateFiles.OpenOrCreate(Path.Combine(fullPath, LockName), FileShare.None);
            return new SnapshotFolder(fullPath, locked);
        }
        catch (IOException cause)
        {
            throw new IOException($"The folder {fullPath} is in use by another server. Give each server its own folder.", cause);
        }
    }

    public static string NameOf(SnapshotMetadata snapshot) =>
        $"{snapshot.LastIncludedIndex.Value:d19}-{snapshot.LastIncludedTerm}-{snapshot.Checksum[..NameDigits]}{Ending}";

    public static bool IsNamedAfter(string snapshotFile, string checksum) =>
        snapshotFile.EndsWith($"-{checksum[..NameDigits]}{Ending}", StringComparison.Ordinal);

    /// <summary>Returns the folder with the files that a snapshot lists.</summary>
    public static string RowsOf(string snapshotFile) => Path.ChangeExtension(snapshotFile, RowsEnding);

    /// <summary>Returns the folders of all linked snapshots in a directory. The user may have other folders there.</summary>
    public static string[] AllRowsIn(string path) =>
        [.. Directory.GetDirectories(path).Where(folder => RowsName().IsMatch(Path.GetFileName(folder)))];

    /// <summary>Describes a snapshot whose file has been written.</summary>
    public static SnapshotMetadata MetadataOf(SnapshotHeader header, DurableFile file) =>
        new(header.LastIncludedIndex, header.LastIncludedTerm, header.Configuration, file.SizeBytes + header.LinkedBytes, file.Checksum)
        {
            LinkedBytes = header.LinkedBytes,
        };

    public string PathOf(SnapshotMetadata snapshot) => Path.Combine(directory, NameOf(snapshot));

    /// <summary>Returns a path for a file that the next start deletes.</summary>
    public string TemporaryPathOf(string name) => Path.Combine(directory, name + UnfinishedEnding);

    public DurableFile BeginOwn(LogIndex index) => new(TemporaryPathOf($"{index.Value:d19}"));

    public DurableFile BeginReceived(SnapshotMetadata snapshot) =>
        new(Path.Combine(directory, Path.ChangeExtension(NameOf(snapshot), ReceivedEnding)));

    public WorkFolder BeginRows()
    {
        var rows = new WorkFolder(directory);
        rows.Create();
        return rows;
    }

    /// <summary>Makes a snapshot durable under its name. <c>rows</c> is null unless it is linked.</summary>
    public void Keep(SnapshotMetadata snapshot, DurableFile file, WorkFolder? rows)
    {
        rows?.Keep(RowsOf(PathOf(snapshot)));
        file.Keep(PathOf(snapshot));
        SnapshotRefusal.OnKept(directory, snapshot.LastIncludedIndex);
    }

    public void Keep(SnapshotRefusal refusal) => refusal.WriteTo(directory, TemporaryPathOf(nameof(refusal)));

    public KnownFile OwnFileOf(SnapshotMetadata snapshot) => new(PathOf(snapshot), snapshot.OwnBytes, snapshot.Checksum);

    /// <summary>
    /// Reads the header of a file that has the checksum that the journal recorded. So a failure is not damage, and a repair would not help.
    /// </summary>
    public SnapshotHeader HeaderOf(SnapshotMetadata snapshot)
    {
        var path = PathOf(snapshot);
        using var file = KnownFile.OpenToRead(path);
        try
        {
            return new SnapshotFileReader(file).Header;
        }
        catch (Exception cause) when (cause
            is InvalidDataException or SerializationException or InvalidProtocolBufferException or ArgumentException)
        {
            throw new InvalidDataException(
                $"this version of AkkaRaft cannot read {path}, although its checksum is valid: {FailureText.Of(cause)}. Keep the files of"
                + " all members, and run a version that can read them",
                cause);
        }
    }

    /// <summary>Returns an error if the folder has snapshots from another cluster or from a missing journal; otherwise null.</summary>
    public string? WhyForeign(string clusterId, IReadOnlyList<SnapshotMetadata> known, bool journalIsEmpty)
    {
        // An operator may have moved only the files aside. Their folders would be deleted as orphans.
        var files = FilesExcept(known, Ending).Where(file => !FileNames.IsAppleDouble(file));
        foreach (var file in files.Concat(journalIsEmpty ? RowsExcept(known) : []))
        {
            if (journalIsEmpty)
            {
                return $"the journal is empty, but the folder contains the snapshot {file}. Check that the journal's"
                    + " settings point to this server's journal. If only this journal is lost and a majority of the other members runs,"
                    + " move the snapshots aside: the server gets its data from them. Keep the snapshots until then, as they may be the"
                    + " last copy. If the other members have the same error, keep the files of all of them";
            }

            if (ClusterOf(file) is { } found && found != clusterId)
            {
                return $"{file} is a snapshot of the cluster '{found}', but the server belongs to '{clusterId}'";
            }
        }

        return null;
    }

    /// <returns>Why something is left, or null.</returns>
    public string? DeleteOrphans(IReadOnlyList<SnapshotMetadata> known) =>
        Delete(FilesExcept(known, Ending, UnfinishedEnding, ReceivedEnding), [.. RowsExcept(known), .. WorkFolder.AllIn(directory)]);

    /// <summary>Deletes old snapshots except <c>needed</c>. Newer snapshots are kept, because the journal may not list them yet.</summary>
    /// <returns>Why something is left, or null.</returns>
    public string? DeleteAllBut(IReadOnlyList<SnapshotMetadata> needed)
    {
        var newest = needed.Select(snapshot => snapshot.LastIncludedIndex.Value).DefaultIfEmpty().Max().ToString("d19");
        return Delete(FilesExcept(needed, Ending).FindAll(IsOlder), RowsExcept(needed).FindAll(IsOlder));

        bool IsOlder(string path) => string.CompareOrdinal(Path.GetFileName(path), newest) < 0;
    }

    /// <summary>Returns what is wrong with a snapshot, or null.</summary>
    /// <param name="snapshot">The snapshot.</param>
    /// <param name="rowReader">
    /// The engine that reads every row. If null, shared files are checked only by their size, so that a start does not take longer with
    /// more rows. The engine checks them as it reads them.
    /// </param>
    public string? WhatIsWrongWith(SnapshotMetadata snapshot, IStorageEngine? rowReader)
    {
        var error = OwnFileOf(snapshot).FindError();
        if (error is not null || snapshot.LinkedBytes == 0)
        {
            return error;
        }

        var header = HeaderOf(snapshot);
        var rows = RowsOf(PathOf(snapshot));
        error = header.LinkedFiles.Select(file => file.In(rows).FindError(checksOnlySize: file.IsShared && rowReader is null))
            .FirstOrDefault(found => found is not null);
        return error is not null || rowReader is null ? error : RowCheck.ErrorOf(rowReader, rows, header.Rows);
    }

    public void Dispose() => lockFile.Dispose();

    [GeneratedRegex(@"^\d{19}-\d+-[0-9a-f]{8}\.rows$")]
    private static partial Regex RowsName();

    private static string? ClusterOf(string path)
    {
        using var file = KnownFile.OpenToRead(path);
        try
        {
            return new SnapshotFileReader(file).Header.ClusterId;
        }
        catch (Exception cause) when (cause is InvalidDataException or SerializationException or InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private List<string> FilesExcept(IReadOnlyList<SnapshotMetadata> snapshots, params string[] endings) =>
    [
        .. Directory.EnumerateFiles(directory)
            .Where(file => endings.Contains(Path.GetExtension(file)) && !snapshots.Select(NameOf).Contains(Path.GetFileName(file))),
    ];

    private List<string> RowsExcept(IReadOnlyList<SnapshotMetadata> snapshots) =>
        [.. AllRowsIn(directory).Except(snapshots.Select(snapshot => RowsOf(PathOf(snapshot))))];

    private string? Delete(List<string> files, List<string> folders)
    {
        var failure = Deletion.OfEach(files, DeleteFile);
        var unused = folders.Except(files.Where(File.Exists).Select(RowsOf)).ToList();
        if (unused.Count == 0)
        {
            return failure;
        }

        // A power cut must not bring a snapshot's file back without its folder. That would look like damage.
        DiskSync.SyncDirectory(directory);
        return Deletion.OfEach(unused, folder => Directory.Delete(folder, recursive: true)) ?? failure;
    }

    private static void DeleteFile(string file)
    {
        CrashPoint.Reached(CrashPoint.BeforeSnapshotDelete);
        File.Delete(file);
        CrashPoint.Reached(CrashPoint.AfterSnapshotDelete);
    }
}
