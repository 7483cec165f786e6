using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.Settings;

namespace AkkaRaft.KeyValue;

/// <summary>A lease that renews itself in the background. Its keys are removed when it expires.</summary>
/// <remarks>
/// The cluster measures leases in replicated time, which never runs faster than real time and stops while there is no leader. The holder
/// gives up 10% early to allow for clock drift, so <see cref="Lost"/> is cancelled before the keys are removed. If the process is paused or
/// suspended, cancellation follows within a second after it resumes. Protect critical writes with a fencing token.
/// </remarks>
public sealed class KeyValueLease : IAsyncDisposable
{
    // If one renewal is lost, there is time for another.
    internal const int RenewalsPerTimeToLive = 3;

    private readonly KeyValueClient _client;
    private readonly CancellationTokenSource _lost = new();
    private readonly LeaseRenewal _renewal;

    internal KeyValueLease(KeyValueClient client, LeaseGranted granted, long askedAt)
    {
        _client = client;
        Id = granted.Id;
        TimeToLive = granted.TimeToLive;
        var local = TimeToLive * (1 - LeaseRenewal.DefaultMaxClockDrift);
        _renewal = new LeaseRenewal(local, local / RenewalsPerTimeToLive, askedAt, RenewAsync, OnLost, client.Clock);
        _renewal.Begin();
    }

    /// <summary>The lease's id, for <see cref="KeyValueClient.SetAsync"/>.</summary>
    public long Id { get; }

    /// <summary>The time to live of the grant and of each renewal.</summary>
    public TimeSpan TimeToLive { get; }

    /// <summary>
    /// Cancelled on disposal, or as soon as the lease may have expired. Callbacks run on other threads and do not delay the expiry. Their
    /// exceptions are logged.
    /// </summary>
    public CancellationToken Lost => _lost.Token;

    /// <summary>Like <see cref="Lost"/>, but its callbacks run at once. So they do not race with a spec's virtual time.</summary>
    internal CancellationToken Ended => _renewal.Ended;

    /// <summary>Ends the lease and removes its keys. If the cluster cannot be reached, the lease expires instead.</summary>
    public async ValueTask DisposeAsync()
    {
        var wasHeld = _renewal.End();
        _ = CancelLostAsync();
        try
        {
            if (wasHeld)
            {
                // This is real time even in a spec, because no virtual time passes at the end of an "await using".
                using var timeout = new CancellationTokenSource(TimeToLive.ForTimer());
                await _client.RevokeLeaseAsync(Id, timeout.Token).ConfigureAwait(false);
            }
        }
        catch (Exception failure)
            when (failure is RaftRequestException or KeyValueRefusedException or OperationCanceledException or ObjectDisposedException)
        {
            // The lease will expire instead.
        }
    }

    private async Task<bool> RenewAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _client.KeepLeaseAliveAsync(Id, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (Exception failure) when (failure is LeaseLostException or ObjectDisposedException)
        {
            return false;
        }
    }

    private void OnLost(string why, Exception? cause) => _ = CancelLostAsync();

    private async Task CancelLostAsync()
    {
        try
        {
            await _lost.CancelAsync().ConfigureAwait(false);
        }
        catch (AggregateException failure)
        {
            BoundedLog.For(_client.RaftClient.System, typeof(KeyValueLease))
                .Error(failure, "A callback for the loss of the lease {0} failed.", Id);
        }
    }
}
