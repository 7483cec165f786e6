namespace AkkaRaft.Core.Admission;

/// <summary>
/// Decides how long a busy client's commands wait for each other, so that they share one round of replication. Not thread-safe.
/// </summary>
/// <remarks>
/// A round costs each server a sync, however few commands it has. Callers that were answered together send their next commands a little
/// apart, so without a wait they split up into ever more rounds. Commands therefore wait for the round in progress, and then for the
/// callers that it has answered. A few callers never wait, and neither does a burst on an idle client.
/// </remarks>
internal sealed class GroupCommit
{
    /// <summary>The longest wait for a round in progress. On a long link or a slow disk, rounds must overlap.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(10);

    /// <summary>With this much, a round's fixed cost hardly matters, and overlapping rounds are faster.</summary>
    public const int FullBytes = 128 << 10;

    /// <summary>With fewer callers, the servers are not busy, and a wait would only add to the latency.</summary>
    public const int MinCallers = 8;

    /// <summary>For how many rounds nobody waits for callers, after they have not come back.</summary>
    public const int RoundsAfterMiss = 32;

    private TimeSpan _sentAt;
    private bool _isInRound;

    /// <summary>The most commands that were waiting or in progress at once since the last round ended.</summary>
    private int _mostCallers;
    private int _roundsToSkip;
    private Awaited? _awaited;

    /// <summary>Returns until when the queued commands wait, or null if they may start. Call it after each arrival and answer.</summary>
    public TimeSpan? WaitUntil<T>(RequestQueue<T> commands, TimeSpan now)
    {
        var queued = commands.Count;
        var inProgress = commands.InProgress;
        _mostCallers = Math.Max(_mostCallers, inProgress + queued);
        if (inProgress == 0 && _isInRound)
        {
            EndRound(queued, now);
        }

        if (queued == 0 || commands.SizeBytes >= FullBytes)
        {
            return null;
        }

        if (inProgress > 0)
        {
            var isBusy = inProgress + queued >= MinCallers && _sentAt - commands.AnsweredAt < MaxDelay;
            return isBusy && now < _sentAt + MaxDelay ? _sentAt + MaxDelay : null;
        }

        if (_awaited is not { } awaited || queued >= awaited.Queued + awaited.Callers)
        {
            return null;
        }

        if (now < awaited.Until)
        {
            return awaited.Until;
        }

        // Independent callers arrive at their own pace. A wait would only add to their latency.
        if (queued - awaited.Queued < awaited.Callers * 3 / 4.0)
        {
            _roundsToSkip = RoundsAfterMiss;
        }

        return null;
    }

    /// <summary>Records how many commands have started after <see cref="WaitUntil"/> has returned null.</summary>
    public void OnStarted(int count, TimeSpan now)
    {
        if (count == 0)
        {
            return;
        }

        _sentAt = now;
        _isInRound = true;
        _awaited = null;
    }

    private void EndRound(int queued, TimeSpan now)
    {
        // A wait that is longer than a round costs more than the round that it saves.
        var roundTrip = now - _sentAt;
        var waits = _roundsToSkip == 0 && _mostCallers >= MinCallers;
        var until = now + (roundTrip < MaxDelay ? roundTrip : MaxDelay);
        _awaited = waits ? new Awaited(_mostCallers - queued, queued, until) : null;
        _roundsToSkip = Math.Max(0, _roundsToSkip - 1);
        _mostCallers = queued;
        _isInRound = false;
    }

    /// <summary>The callers that a round has answered, and how many commands of others were waiting then.</summary>
    private readonly record struct Awaited(int Callers, int Queued, TimeSpan Until);
}
