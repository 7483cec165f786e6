using AkkaRaft.Messages;
using AkkaRaft.Rules;

namespace AkkaRaft.Server.Backups;

/// <summary>Serves backups. Backup requests are sent as queries, so a backup is as consistent as any other read.</summary>
internal sealed class BackupService(RaftSettings settings, UserStateMachine user, TaskScheduler tasks, Action written)
{
    /// <summary>Room for the answer's envelope around a part.</summary>
    private const int PartOverheadBytes = 128;

    /// <summary>
    /// How long a backup may get no requests before it counts as abandoned. Its file is deleted when the next backup starts.
    /// </summary>
    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromMinutes(1);

    private readonly Dictionary<long, BackupFile> _backups = [];

    private int MaxPartBytes => settings.MaxAnswerBytes - PartOverheadBytes;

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
        if (!user.HasSnapshots)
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
        var backup = new BackupFile(path, user.Capture(isBackup: true), tasks);
        backup.Taken.ContinueWith(_ => written(), tasks);
        _backups[token] = backup;
        return backup;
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
