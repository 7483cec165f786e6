namespace AkkaRaft.Snapshots;

/// <summary>A temporary file in the snapshot folder. It is deleted after the download, by the next backup, or at startup.</summary>
internal sealed class BackupFile : IDisposable
{
    private readonly string _path;
    private readonly StopSignal _stopped = new();
    private readonly Task<BackupTaken> _taken;
    private FileStream? _file;

    private BackupFile(long token, string path, WriteSnapshot content)
    {
        Token = token;
        _path = path;
        _taken = Task.Factory.StartNew(
            () => Write(content), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public long Token { get; }

    /// <summary>Null while the file is being written. Throws if the write failed.</summary>
    public BackupTaken? Taken => _taken.IsCompleted ? _taken.Result : null;

    public static BackupFile Begin(string folder, long token, WriteSnapshot content, Action whenDone)
    {
        var backup = new BackupFile(token, Path.Combine(folder, $"backup-{token:x16}.part"), content);
        backup._taken.ContinueWith(_ => whenDone(), TaskScheduler.Default);
        return backup;
    }

    public BackupPart Read(long offset, int length)
    {
        _file ??= SnapshotFolder.OpenToRead(_path);
        _file.Position = offset;
        var data = new byte[Math.Min(length, Math.Max(0, _file.Length - offset))];
        _file.ReadExactly(data);
        return new BackupPart(data);
    }

    public void Dispose()
    {
        _stopped.Stop();
        ((IAsyncResult)_taken).AsyncWaitHandle.WaitOne();
        _file?.Dispose();
        File.Delete(_path);
    }

    private BackupTaken Write(WriteSnapshot content)
    {
        using var capture = content.Capture;
        using var file = new DurableFile(Path.ChangeExtension(_path, ".unfinished"));
        using var stoppable = new StoppableStream(file, _stopped);
        SnapshotFileWriter.Write(stoppable, content.Header, content.Sessions, capture.WriteTo);
        var taken = new BackupTaken(content.Header.LastIncludedIndex, content.Header.LastIncludedTerm, file.SizeBytes, file.Checksum());
        file.Keep(_path);
        return taken;
    }
}
