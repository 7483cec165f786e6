using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>
/// Takes a backup every <c>akka-raft.backup-interval</c>, and when the archive needs one to begin at. It reports the outcome to its parent.
/// </summary>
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
    private bool _isChecking;

    /// <summary>The archive that may lack a backup, or null.</summary>
    private ArchiveReview? _doubted;

    /// <summary>When the archive may next cause a backup. One that keeps getting gaps must not displace all older backups.</summary>
    private TimeSpan _nextExtraBackup;

    public BackupScheduler(RaftSettings settings, IBackupSource source)
    {
        _settings = settings;
        _folder = new BackupFolder(settings, source.Owner);
        _source = source;

        Receive<CheckSchedule>(_ => Check());
        Receive<ReviewArchive>(OnArchiveChanged);
        Receive<Checked>(OnChecked);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Returns the props of a scheduler. The settings name the folder, the interval, and the server or node that writes.</summary>
    public static Props PropsOf(RaftSettings settings, IBackupSource source) =>
        Props.Create(() => new BackupScheduler(settings, source)).WithMailbox(GuardedMailbox.Id);

    protected override void PreStart() => ScheduleCheck();

    protected override void PostStop() => _stopped.Stop();

    private void OnArchiveChanged(ReviewArchive changed)
    {
        _doubted = new ArchiveReview(_settings, changed.History);
        Check();
    }

    private void Check()
    {
        if (!_isChecking)
        {
            _isChecking = true;
            var doubted = _clock.HighResMonotonicClock >= _nextExtraBackup ? _doubted : null;
            Task.Run(() => BackUpIfDueAsync(doubted)).PipeTo(Self);
        }
    }

    private void OnChecked(Checked done)
    {
        _isChecking = false;
        if (done.Outcome is { } ended)
        {
            Context.Parent.Tell(ended);
        }

        if (done.WasExtra)
        {
            _nextExtraBackup = _clock.HighResMonotonicClock + _settings.BackupInterval;
        }

        if (done.Reviewed == _doubted)
        {
            _doubted = null;
        }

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
    private async Task<Checked> BackUpIfDueAsync(ArchiveReview? doubted)
    {
        try
        {
            var now = _clock.Now;
            var isScheduled = _folder.IsDue(now);
            if (!isScheduled && doubted?.LacksBackup() != true)
            {
                // If this node has failed, another one with the same folder has taken the backup since.
                return new Checked(new BackupEnded(Failure: null), doubted);
            }

            var history = await _source.HistoryAsync().ConfigureAwait(false);
            if (history == 0)
            {
                return new Checked(Outcome: null);
            }

            using var file = _folder.Begin();
            using var guarded = new DiskReserve(file, _settings.BackupDirectory, _settings);
            using var target = new StoppableStream(guarded, _stopped);
            var contents = await _source.WriteAsync(target).ConfigureAwait(false);

            // Another node with the same folder has been faster. A second copy of that moment would displace an older backup.
            if (isScheduled && !_folder.IsDue(now))
            {
                return new Checked(new BackupEnded(Failure: null));
            }

            var path = _folder.Keep(file, now, history, out var whyOldStays);
            _logger.Info("{Server} wrote the backup {Path}, {Contents}", _settings.ServerId.Value, path, contents);
            if (whyOldStays is not null)
            {
                _logger.Warning("{Server} cannot delete an old backup: {Why}", _settings.ServerId.Value, whyOldStays);
            }

            return new Checked(new BackupEnded(Failure: null), doubted, WasExtra: !isScheduled);
        }
        catch (Exception cause)
        {
            // This is reported as a problem until a backup succeeds.
            return new Checked(new BackupEnded($"{_settings.ServerId} cannot take its scheduled backup: {FailureText.Of(cause)}"));
        }
    }

    private sealed record CheckSchedule;

    /// <param name="Outcome">Null if there is nothing to save yet.</param>
    /// <param name="Reviewed">The archive that is now known to have its backup, or null.</param>
    /// <param name="WasExtra">Whether a backup was taken only for the archive.</param>
    private sealed record Checked(BackupEnded? Outcome, ArchiveReview? Reviewed = null, bool WasExtra = false) : IDeadLetterSuppression;
}

/// <summary>The outcome of a scheduled backup. <c>Failure</c> is null if it succeeded.</summary>
internal sealed record BackupEnded(string? Failure) : IProblemReport, IDeadLetterSuppression;
