using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>Takes a backup every <c>akka-raft.backup-interval</c>, and reports the outcome to its parent.</summary>
internal sealed class BackupScheduler : ReceiveActor, IWithTimers
{
    /// <summary>
    /// How often the schedule is checked in each interval. A backup is late by at most one such part of the interval, and a failed backup
    /// is tried again just as soon.
    /// </summary>
    private const int ChecksPerInterval = 60;

    private static readonly TimeSpan ShortestCheck = TimeSpan.FromMilliseconds(100);

    private readonly BoundedLog _logger = BoundedLog.For(Context);
    private readonly StopSignal _stopped = new();
    private readonly RaftSettings _settings;
    private readonly BackupFolder _folder;
    private readonly IBackupSource _source;
    private readonly ITimeProvider _clock = Context.System.Scheduler;

    public BackupScheduler(RaftSettings settings, IBackupSource source)
    {
        _settings = settings;
        _folder = new BackupFolder(settings, source.Owner);
        _source = source;

        Receive<CheckSchedule>(_ => Task.Run(BackUpIfDueAsync).PipeTo(Self));
        Receive<BackupEnded>(OnEnded);
        Receive<NothingToSave>(_ => ScheduleCheck());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Returns the props of a scheduler. The settings name the folder, the interval, and the server or node that writes.</summary>
    public static Props PropsOf(RaftSettings settings, IBackupSource source) =>
        Props.Create(() => new BackupScheduler(settings, source)).WithMailbox(GuardedMailbox.Id);

    protected override void PreStart() => ScheduleCheck();

    protected override void PostStop() => _stopped.Stop();

    private void OnEnded(BackupEnded ended)
    {
        Context.Parent.Tell(ended);
        ScheduleCheck();
    }

    private void ScheduleCheck()
    {
        var delay = _settings.BackupInterval / ChecksPerInterval;
        Timers.StartSingleTimer(nameof(CheckSchedule), new CheckSchedule(), delay > ShortestCheck ? delay : ShortestCheck);
    }

    /// <summary>
    /// Takes a backup if one is due, and returns the outcome as a message for this actor. It runs on another thread, so it uses only
    /// read-only fields.
    /// </summary>
    private async Task<object> BackUpIfDueAsync()
    {
        try
        {
            var now = _clock.Now;
            if (!_folder.IsDue(now))
            {
                // If this node has failed, another one with the same folder has taken the backup since.
                return new BackupEnded(Failure: null);
            }

            var history = await _source.HistoryAsync().ConfigureAwait(false);
            if (history == 0)
            {
                return new NothingToSave();
            }

            using var file = _folder.Begin();
            using var guarded = new DiskReserve(file, _settings.BackupDirectory, _settings);
            using var target = new StoppableStream(guarded, _stopped);
            var contents = await _source.WriteAsync(target).ConfigureAwait(false);

            // Another node with the same folder has been faster. A second copy of that moment would displace an older backup.
            if (!_folder.IsDue(now))
            {
                return new BackupEnded(Failure: null);
            }

            var path = _folder.Keep(file, now, history, out var whyOldStays);
            _logger.Info("{Server} wrote the backup {Path}, {Contents}", _settings.ServerId.Value, path, contents);
            if (whyOldStays is not null)
            {
                _logger.Warning("{Server} cannot delete an old backup: {Why}", _settings.ServerId.Value, whyOldStays);
            }

            return new BackupEnded(Failure: null);
        }
        catch (Exception cause)
        {
            // This is reported as a problem until a backup succeeds.
            return new BackupEnded($"{_settings.ServerId} cannot take its scheduled backup: {FailureText.Of(cause)}");
        }
    }

    private sealed record CheckSchedule;

    private sealed record NothingToSave : IDeadLetterSuppression;
}

/// <summary>The outcome of a scheduled backup. <c>Failure</c> is null if it succeeded.</summary>
internal sealed record BackupEnded(string? Failure) : IProblemReport, IDeadLetterSuppression;
