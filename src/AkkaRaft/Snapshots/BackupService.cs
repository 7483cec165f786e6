using System.Diagnostics;

namespace AkkaRaft.Snapshots;

/// <summary>Serves backups. Backup requests are sent as queries, so a backup is as consistent as any other read.</summary>
internal sealed class BackupService(RaftSettings settings, ReplicatedState state, Action written)
{
    /// <summary>A backup that gets no requests for this long is abandoned. Its file is deleted when the next backup starts.</summary>
    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromMinutes(1);

    private readonly Dictionary<long, BackupFile> _backups = [];

    private int MaxPartBytes => settings.MaxAnswerBytes - 128;

    public object? Answer(BackupQuery query)
    {
        var backup = _backups.GetValueOrDefault(query.Token);
        backup?.Idle.Restart();
        switch (query)
        {
            case TakeBackup:
                backup ??= Begin(query.Token);
                return backup.Taken.IsCompleted ? backup.Taken.Result : BlockingQuery.Instance;
            case ReadBackup read when backup is not null:
                return backup.Read(Math.Max(0, read.Offset), Math.Clamp(read.Length, 0, MaxPartBytes));
            case DropBackup:
                Drop(each => each == backup);
                return null;
            default:
                throw new InvalidOperationException("the backup was discarded because the server restarted or the download stalled");
        }
    }

    public void Stop() => Drop(_ => true);

    private BackupFile Begin(long token)
    {
        if (!state.HasSnapshots)
        {
            throw new NotSupportedException("the state machine does not support snapshots");
        }

        if (settings.SnapshotDirectory.Length == 0)
        {
            throw new NotSupportedException("the server has no folder for temporary backup files; set akka-raft.snapshot-directory");
        }

        Drop(each => each.Taken.IsFaulted || (each.Taken.IsCompleted && each.Idle.Elapsed > AbandonedAfter));
        if (_backups.Count >= settings.MaxBackups)
        {
            throw new InvalidOperationException(
                $"this server is already serving {settings.MaxBackups} backups; try again in a minute, or raise akka-raft.max-backups");
        }

        var path = Path.Combine(Path.GetFullPath(settings.SnapshotDirectory), $"backup-{token:x16}.part");
        var backup = new BackupFile(path, state.Capture());
        backup.Taken.ContinueWith(_ => written(), TaskScheduler.Default);
        return _backups[token] = backup;
    }

    private void Drop(Func<BackupFile, bool> matches)
    {
        foreach (var (token, backup) in _backups.Where(pair => matches(pair.Value)).ToList())
        {
            _backups.Remove(token);
            backup.Dispose();
        }
    }
}

/// <summary>Holds a backup on disk while a client downloads it. Files left by a crash are deleted at the next startup.</summary>
internal sealed class BackupFile : IDisposable
{
    private readonly string _path;
    private readonly StopSignal _stopped = new();
    private FileStream? _file;

    public BackupFile(string path, WriteSnapshot content)
    {
        _path = path;
        Taken = Task.Factory.StartNew(() => Write(content), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public Task<BackupTaken> Taken { get; }

    public Stopwatch Idle { get; } = Stopwatch.StartNew();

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
        ((IAsyncResult)Taken).AsyncWaitHandle.WaitOne();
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

/// <summary>A backup request. It is sent as a query, but never reaches the state machine. The token identifies the backup.</summary>
internal abstract record BackupQuery(long Token) : IRaftWireMessage;

internal sealed record TakeBackup(long Token) : BackupQuery(Token);

internal sealed record ReadBackup(long Token, long Offset, int Length) : BackupQuery(Token);

internal sealed record DropBackup(long Token) : BackupQuery(Token);

internal sealed record BackupTaken(LogIndex LastIncludedIndex, Term LastIncludedTerm, long SizeBytes, string Checksum) : IRaftWireMessage;

internal sealed record BackupPart(ReadOnlyMemory<byte> Data) : IRaftWireMessage;
