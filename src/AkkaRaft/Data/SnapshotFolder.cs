using System.Runtime.Serialization;
using System.Security.Cryptography;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Diagnostics;
using AkkaRaft.Storage;
using AkkaRaft.Tables;
using Google.Protobuf;

namespace AkkaRaft.Data;

/// <summary>Holds one file per snapshot, named after its content. A lock file keeps other servers out.</summary>
internal sealed class SnapshotFolder(string directory, FileStream lockFile) : IDisposable
{
    public const string Ending = ".snapshot";
    private const string UnfinishedEnding = ".unfinished";
    private const string ReceivedEnding = ".part";
    private const string LockName = "lock";

    /// <summary>
    /// The size of the buffer for hashing a file. SHA256.HashData reads only 4 KiB at a time. Without a buffer, the system calls take
    /// longer than the hashing.
    /// </summary>
    private const int HashBufferBytes = 64 * 1024;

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
        $"{snapshot.LastIncludedIndex.Value:d19}-{snapshot.LastIncludedTerm}-{snapshot.Checksum[..8]}{Ending}";

    public string PathOf(SnapshotMetadata snapshot) => Path.Combine(directory, NameOf(snapshot));

    public DurableFile BeginOwn(LogIndex index) => new(Path.Combine(directory, $"{index.Value:d19}{UnfinishedEnding}"));

    public DurableFile BeginReceived(SnapshotMetadata snapshot) =>
        new(Path.Combine(directory, Path.ChangeExtension(NameOf(snapshot), ReceivedEnding)));

    public static FileStream OpenToRead(string path) =>
        new(path, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, bufferSize: 0);

    /// <summary>Returns an error if the folder has snapshots from another cluster or from a missing journal; otherwise null.</summary>
    public string? WhyForeign(string clusterId, IReadOnlyList<SnapshotMetadata> known, bool journalIsEmpty)
    {
        foreach (var file in FilesExcept(known, Ending))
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

    public void DeleteOrphans(IReadOnlyList<SnapshotMetadata> known)
    {
        FilesExcept(known, Ending, UnfinishedEnding, ReceivedEnding).ForEach(Delete);
        foreach (var folder in WorkFolder.AllIn(directory))
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Deletes old snapshots except <c>needed</c>. Newer snapshots are kept, because the journal may not list them yet.</summary>
    public void DeleteAllBut(IReadOnlyList<SnapshotMetadata> needed)
    {
        var newest = needed.Select(snapshot => snapshot.LastIncludedIndex.Value).DefaultIfEmpty().Max().ToString("d19");
        FilesExcept(needed, Ending).FindAll(file => string.CompareOrdinal(Path.GetFileName(file), newest) < 0).ForEach(Delete);
    }

    public string? WhatIsWrongWith(SnapshotMetadata snapshot)
    {
        var path = PathOf(snapshot);
        try
        {
            using var file = OpenToRead(path);
            if (file.Length != snapshot.SizeBytes)
            {
                return $"{path} has {file.Length} bytes instead of {snapshot.SizeBytes}";
            }

            using var buffered = new BufferedStream(file, HashBufferBytes);
            var checksum = Convert.ToHexStringLower(SHA256.HashData(buffered));
            return checksum == snapshot.Checksum ? null : $"{path} is damaged: its SHA-256 is {checksum} instead of {snapshot.Checksum}";
        }
        catch (FileNotFoundException)
        {
            return $"{path} is missing";
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return $"{path} cannot be read: {cause.Message}";
        }
    }

    public void Dispose() => lockFile.Dispose();

    private static string? ClusterOf(string path)
    {
        using var file = OpenToRead(path);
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

    private static void Delete(string file)
    {
        CrashPoint.Reached(CrashPoint.BeforeSnapshotDelete);
        File.Delete(file);
        CrashPoint.Reached(CrashPoint.AfterSnapshotDelete);
    }
}
