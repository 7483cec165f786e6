using Akka.Coordination;
using Akka.Event;
using AkkaRaft.KeyValue;

namespace AkkaRaft.Coordination;

internal sealed class HeldLease
{
    private readonly RaftLeaseSettings _settings;
    private readonly LeaseRenewal _renewal;
    private readonly ILoggingAdapter _log;
    private readonly Lock _lock = new();

    private Action<Exception?> _lost;

    public HeldLease(
        RaftLeaseSettings settings, LeaseKey key, TakenLease taken, Action<Exception?> lost, TimeProvider clock, ILoggingAdapter log)
    {
        _settings = settings;
        _log = log;
        _lost = lost;
        Taken = taken;
        _renewal = new LeaseRenewal(
            settings.LocalTimeToLive, settings.RenewalInterval, taken.SentAt, over => key.RenewAsync(taken, over), OnLost, clock);
    }

    public TakenLease Taken { get; }

    public bool HasEnded => _renewal.HasEnded;

    public bool IsHeld => _renewal.IsHeld;

    public void Begin() => _renewal.Begin();

    public bool TryReplaceCallback(Action<Exception?> lost)
    {
        lock (_lock)
        {
            if (!IsHeld)
            {
                return false;
            }

            _lost = lost;
            return true;
        }
    }

    /// <summary>Stops renewing without calling the callback. Returns whether the lease was still held.</summary>
    public bool End() => _renewal.End();

    public void Lose(string why) => _renewal.Lose(why);

    public bool LoseIfOverdue() => _renewal.LoseIfOverdue();

    private void OnLost(string why, Exception? cause)
    {
        Action<Exception?> lost;
        lock (_lock)
        {
            lost = _lost;
        }

        var reason = new LeaseException($"The lease {_settings.Key} of {_settings.Owner} is lost: {why}.", cause);
        _log.Warning("{0}{1}", reason.Message, cause is null ? "" : $" {cause.Message}");
        try
        {
            lost(reason);
        }
        catch (Exception failure)
        {
            _log.Error(failure, "The callback for the lost lease {0} of {1} failed.", _settings.Key, _settings.Owner);
        }
    }
}
