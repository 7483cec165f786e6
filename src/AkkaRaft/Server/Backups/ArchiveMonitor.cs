using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>Looks for gaps in a server's archive, and reports them to its parent.</summary>
internal sealed class ArchiveMonitor : ReceiveActor, IWithTimers
{
    /// <summary>The time that other servers get to fill a new gap with their own files.</summary>
    private static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(10);

    /// <summary>Files can also be deleted or added by hand, and a gap ends when the backups before it expire.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly RaftSettings _settings;
    private ArchiveReview? _review;
    private bool _isChecking;
    private bool _isCheckSoon;

    public ArchiveMonitor(RaftSettings settings)
    {
        _settings = settings;
        Receive<ReviewArchive>(OnChanged);
        Receive<Check>(_ => OnCheck());
        Receive<ArchiveReviewed>(OnReviewed);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props PropsOf(RaftSettings settings) => Props.Create(() => new ArchiveMonitor(settings)).WithMailbox(GuardedMailbox.Id);

    private void OnChanged(ReviewArchive changed)
    {
        _review ??= new ArchiveReview(_settings, changed.History);
        if (!_isCheckSoon)
        {
            _isCheckSoon = true;
            Timers.StartSingleTimer(nameof(Check), new Check(), FirstDelay);
        }
    }

    private void OnCheck()
    {
        _isCheckSoon = false;
        Timers.StartSingleTimer(nameof(Check), new Check(), Interval);

        // A directory that hangs must not take one thread after the other.
        if (!_isChecking)
        {
            _isChecking = true;
            Task.Run(_review!.DescribeGaps).PipeTo(
                Self,
                success: gaps => new ArchiveReviewed(gaps),
                failure: cause => new ArchiveReviewed($"the archive of {_settings.ServerId} cannot be listed: {FailureText.Of(cause)}"));
        }
    }

    private void OnReviewed(ArchiveReviewed reviewed)
    {
        _isChecking = false;
        Context.Parent.Tell(reviewed);
    }

    private sealed record Check;
}

/// <summary>What is missing from the archive. <c>Gaps</c> is null if nothing is.</summary>
internal sealed record ArchiveReviewed(string? Gaps) : IProblemReport, IDeadLetterSuppression;
