using Akka.Actor;
using AkkaRaft.Data;
using AkkaRaft.Dispatch;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>Serves backups. Backup requests are sent as queries, so a backup is as consistent as any other read.</summary>
internal sealed class BackupService(
    RaftSettings settings, UserStateMachine user, ActorSystem system, ITimerScheduler timers, IActorRef server, Action wake)
{
    /// <summary>How many backups a server serves at once. Each keeps a captured state and a buffer of up to 16 MiB in memory.</summary>
    public const int MaxBackups = 4;

    /// <summary>Room for the checksum and the answer's envelope around a part.</summary>
    public const int PartOverheadBytes = 256;

    /// <summary>How long a backup may get no requests before it is dropped.</summary>
    public static readonly TimeSpan AbandonedAfter = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<long, OpenBackup> _backups = [];

    /// <summary>Dropped backups whose writer is still in the user's code. Waiting for it would stop the state machine.</summary>
    private readonly List<BackupStream> _stopping = [];

    private TimeSpan Now => system.Scheduler.HighResMonotonicClock;

    public object? Answer(BackupQuery query)
    {
        var backup = _backups.GetValueOrDefault(query.Token);
        backup?.UsedAt = Now;
        switch (query)
        {
            case TakeBackup:
                return (backup ?? Begin(query.Token)).Stream.Taken;
            case ReadBackup { Length: <= 0 } when backup is not null:
                return BackupPart.Empty;
            case ReadBackup read when backup is not null:
                var length = Math.Min(read.Length, settings.MaxAnswerBytes - PartOverheadBytes);
                return TryRead(backup.Stream, Math.Max(0, read.Offset), length) ?? (object)BlockingQuery.Instance;
            case DropBackup:
                Drop(each => each == backup);
                return null;
            default:
                throw new InvalidOperationException(
                    "it was discarded because the server restarted, its disk was nearly full, or the download stalled for a minute");
        }
    }

    public void OnCheck()
    {
        // An open backup keeps the engine from deleting rows that have been replaced since.
        var room = RoomForRows();
        Drop(each => Now - each.UsedAt > AbandonedAfter || (room < 0 && room < each.RoomAtStart - DiskReserve.StepBytes));
        if (_backups.Count == 0 && _stopping.Count == 0)
        {
            timers.Cancel(nameof(CheckBackups));
        }
    }

    public void Stop()
    {
        Drop(_ => true);
        _stopping.ForEach(stream => stream.Dispose());
    }

    private BackupPart? TryRead(BackupStream stream, long offset, int length)
    {
        try
        {
            return stream.TryRead(offset, length);
        }
        catch (UnrestorableStateException refusal)
        {
            server.Tell(new BackupRefused(new SnapshotRefusal(stream.Taken.LastIncludedIndex, refusal.Message)), ActorRefs.NoSender);
            throw;
        }
    }

    private long? RoomForRows() => settings.StorageEngine is null ? null : DiskReserve.RoomIn(settings.SnapshotDirectory, settings);

    private OpenBackup Begin(long token)
    {
        if (!user.HasSnapshots)
        {
            throw new NotSupportedException("the state machine does not support snapshots");
        }

        Drop(each => each.Stream.HasFailed);
        if (_backups.Count >= MaxBackups || _stopping.Count > MaxBackups)
        {
            throw new InvalidOperationException($"this server is already serving {MaxBackups} backups; try again in a minute");
        }

        if (!timers.IsTimerActive(nameof(CheckBackups)))
        {
            timers.StartPeriodicTimer(nameof(CheckBackups), new CheckBackups(), CheckInterval);
        }

        var stream = new BackupStream(user.Capture(isBackup: true), system.Tasks(), wake, AbandonedAfter);
        var backup = new OpenBackup(stream, RoomForRows()) { UsedAt = Now };
        _backups[token] = backup;
        return backup;
    }

    private void Drop(Func<OpenBackup, bool> matches)
    {
        foreach (var (token, backup) in _backups.Where(pair => matches(pair.Value)).ToList())
        {
            _backups.Remove(token);
            _stopping.Add(backup.Stream);
        }

        foreach (var stream in _stopping.ToList())
        {
            var writer = stream.StopAsync();
            if (writer.IsCompleted)
            {
                _stopping.Remove(stream);
                stream.Dispose();
            }
        }
    }

    private sealed record OpenBackup(BackupStream Stream, long? RoomAtStart)
    {
        public TimeSpan UsedAt { get; set; }
    }
}

internal sealed record CheckBackups;

/// <summary>A backup has found that the state would not come back. No snapshot would either.</summary>
internal sealed record BackupRefused(SnapshotRefusal Refusal);
