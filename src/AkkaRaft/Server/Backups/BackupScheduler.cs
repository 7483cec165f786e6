using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Server.StateMachine;
using AkkaRaft.Storage;

namespace AkkaRaft.Server.Backups;

/// <summary>Takes a backup of its own server every <c>akka-raft.backup-interval</c>, as a client would, and reports the outcome.</summary>
internal sealed class BackupScheduler : ReceiveActor, IWithTimers
{
    /// <summary>A backup is late by at most this part of the interval. A failed one is tried again just as soon.</summary>
    private const int ChecksPerInterval = 60;

    private static readonly TimeSpan ShortestCheck = TimeSpan.FromMilliseconds(100);

    private readonly ILoggingAdapter _logger = Context.GetLogger();
    private readonly StopSignal _stopped = new();
    private readonly RaftSettings _settings;
    private readonly BackupFolder _folder;
    private readonly RaftClient _client;
    private readonly string _contact = Context.Parent.Path.ToStringWithAddress(((ExtendedActorSystem)Context.System).Provider.DefaultAddress);

    public BackupScheduler(RaftSettings settings, MemberTokens tokens)
    {
        _settings = settings;
        _folder = new BackupFolder(settings);
        var ofServer = RaftClientSettings.From(Context.System.Settings.Config) with
        {
            ClusterId = settings.ClusterId,
            Home = settings.ServerId,
        };
        _client = RaftClient.Create(Context.System, ofServer, [_contact]);
        _client.Token = tokens.Own;

        Receive<CheckSchedule>(_ => Task.Run(BackUpIfDueAsync).PipeTo(Self));
        Receive<BackupEnded>(OnEnded);
        Receive<NothingDue>(_ => ScheduleCheck());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => ScheduleCheck();

    protected override void PostStop()
    {
        _stopped.Stop();
        _client.Dispose();
    }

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

    /// <summary>Returns the message for this actor. It runs on another thread, so it uses only read-only fields.</summary>
    private async Task<object> BackUpIfDueAsync()
    {
        try
        {
            var now = _client.System.Scheduler.Now;
            if (!_folder.IsDue(now))
            {
                return new NothingDue();
            }

            // A server that is not in a cluster yet has nothing to save. The status and the readiness check say why.
            var status = await _client.StatusAsync(_contact).ConfigureAwait(false);
            if (status.History == 0 || status.LastApplied == LogIndex.Zero)
            {
                return new NothingDue();
            }

            using var file = _folder.Begin();
            using var target = new StoppableStream(file, _stopped);
            var summary = await _client.BackupAsync(target, _contact).ConfigureAwait(false);
            var path = _folder.Keep(file, now, status.History);
            _logger.Info("{Server} wrote the backup {Path}, up to entry {Index}", _settings.ServerId.Value, path, summary.Index.Value);
            return new BackupEnded(Failure: null);
        }
        catch (Exception cause)
        {
            // The server reports this as a problem until a backup succeeds.
            return new BackupEnded(FailureText.Of(cause));
        }
    }

    private sealed record CheckSchedule;

    private sealed record NothingDue : IDeadLetterSuppression;
}

/// <summary>The outcome of a scheduled backup. <c>Failure</c> is null if it succeeded.</summary>
internal sealed record BackupEnded(string? Failure) : IMonitorMessage, IDeadLetterSuppression;
