using AkkaRaft.Diagnostics;

namespace AkkaRaft.FileSystem;

/// <summary>Writes and hashes a temporary file. Call <c>Keep</c> to sync and rename it; otherwise <c>Dispose</c> deletes it.</summary>
internal sealed class DurableFile : ForwardStream
{
    /// <summary>The number of bytes between syncs. A large amount of unsynced data would delay the fsync of other files.</summary>
    private const int SyncEachBytes = 1024 * 1024;

    private readonly string _temporaryPath;
    private readonly FileStream _file;
    private readonly FileChecksum _checksum = new();
    private long _synced;
    private bool _isKept;

    /// <summary>
    /// The failure of an earlier sync. The user's code, which writes snapshots, may catch that exception and go on. A later sync would
    /// succeed without the data.
    /// </summary>
    private IOException? _syncFailure;

    public DurableFile(string temporaryPath)
    {
        _temporaryPath = temporaryPath;
        CrashPoint.Reached(CrashPoint.BeforeSnapshotWrite);
        _file = PrivateFiles.CreateNew(temporaryPath, FileShare.Read);
    }

    public long SizeBytes { get; private set; }

    public string Checksum => _checksum.Value;

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        _file.Write(buffer);
        _checksum.Write(buffer);
        SizeBytes += buffer.Length;
        CrashPoint.Reached(CrashPoint.InSnapshotWrite);
        if (SizeBytes - _synced >= SyncEachBytes)
        {
            Sync();
            _synced = SizeBytes;
        }
    }

    /// <summary>Opens what has been written so far. Close the stream before <c>Keep</c>.</summary>
    public FileStream OpenToRead() => new(_temporaryPath, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);

    /// <exception cref="IOException">The file is not durable. It stays under <c>path</c> only if it has replaced another.</exception>
    public void Keep(string path)
    {
        CrashPoint.Reached(CrashPoint.AfterSnapshotWrite);
        Sync();
        _file.Dispose();
        CrashPoint.Reached(CrashPoint.BeforeSnapshotRename);
        var isNew = !File.Exists(path);
        DiskSync.Replace(_temporaryPath, path);
        _isKept = true;
        CrashPoint.Reached(CrashPoint.AfterSnapshotRename);
        try
        {
            DiskSync.SyncDirectoryAndParent(DiskSync.ParentOf(path));
        }
        catch (IOException) when (isNew)
        {
            // The next attempt would find the file, and take it for durable.
            File.Delete(path);
            throw;
        }

        CrashPoint.Reached(CrashPoint.AfterSnapshotSync);
    }

    protected override void Dispose(bool disposing)
    {
        _file.Dispose();
        _checksum.Dispose();
        if (!_isKept)
        {
            File.Delete(_temporaryPath);
            _isKept = true;
        }

        base.Dispose(disposing);
    }

    private void Sync()
    {
        if (_syncFailure is not null)
        {
            throw new IOException(_syncFailure.Message, _syncFailure);
        }

        try
        {
            DiskSync.SyncFile(_file);
        }
        catch (IOException failure)
        {
            _syncFailure = failure;
            throw;
        }
    }
}
