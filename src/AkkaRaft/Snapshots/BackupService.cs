namespace AkkaRaft.Snapshots;

/// <summary>Serves one backup at a time. Backup requests are queries, so they have the same consistency guarantees.</summary>
internal sealed class BackupService(RaftSettings settings, ReplicatedState state, Action written)
{
    private BackupFile? _backup;

    private int MaxPartBytes => settings.MaxAnswerBytes - 128;

    public object? Answer(BackupQuery query)
    {
        switch (query)
        {
            case TakeBackup when _backup?.Token == query.Token:
                return (object?)_backup.Taken ?? BlockingQuery.Instance;
            case TakeBackup:
                Begin(query.Token);
                return BlockingQuery.Instance;
            case ReadBackup read when _backup?.Token == query.Token:
                return _backup.Read(Math.Max(0, read.Offset), Math.Clamp(read.Length, 0, MaxPartBytes));
            case DropBackup:
                Drop(query.Token);
                return null;
            default:
                throw new InvalidOperationException("this server has no such backup: it restarted, or another backup was requested");
        }
    }

    public void Stop() => _backup?.Dispose();

    private void Begin(long token)
    {
        if (!state.HasSnapshots)
        {
            throw new NotSupportedException("the state machine does not support snapshots");
        }

        if (settings.SnapshotDirectory.Length == 0)
        {
            throw new NotSupportedException("akka-raft.snapshot-directory is not set; backups are written there first");
        }

        _backup?.Dispose();
        _backup = null;
        _backup = BackupFile.Begin(Path.GetFullPath(settings.SnapshotDirectory), token, state.Capture(), written);
    }

    private void Drop(long token)
    {
        if (_backup?.Token == token)
        {
            _backup.Dispose();
            _backup = null;
        }
    }
}

/// <summary>A query that the server answers instead of the state machine. Retries use the same token.</summary>
internal abstract record BackupQuery(long Token) : IRaftWireMessage;

internal sealed record TakeBackup(long Token) : BackupQuery(Token);

internal sealed record ReadBackup(long Token, long Offset, int Length) : BackupQuery(Token);

internal sealed record DropBackup(long Token) : BackupQuery(Token);

internal sealed record BackupTaken(LogIndex LastIncludedIndex, Term LastIncludedTerm, long SizeBytes, string Checksum) : IRaftWireMessage;

internal sealed record BackupPart(ReadOnlyMemory<byte> Data) : IRaftWireMessage;
