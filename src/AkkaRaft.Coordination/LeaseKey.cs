using System.Text;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.KeyValue;
using AkkaRaft.Settings;

namespace AkkaRaft.Coordination;

/// <summary><c>Revision</c> is the fencing token. <c>SentAt</c> is a timestamp taken before the lease was requested.</summary>
internal sealed record TakenLease(long Lease, long Revision, long SentAt);

/// <summary>The key that represents a lease. Its value is the owner, and it expires unless the owner renews it.</summary>
internal sealed class LeaseKey(RaftLeaseSettings settings, ActorSystem system, TimeProvider clock, ILoggingAdapter log)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(50);

    public RaftRequestException? LastFailure { get; private set; }

    public KeyValueClient Client => RaftLeaseClients.Of(system).For(settings);

    /// <summary>Retries until the outcome is known. Returns null if another owner has the key.</summary>
    public async Task<TakenLease?> TakeAsync(CancellationToken over)
    {
        LastFailure = null;
        var grant = new Grant();
        TakenLease? taken = null;
        try
        {
            while (true)
            {
                try
                {
                    // Read first: a cluster with a different state machine fails the query, and must not receive a command.
                    var entry = await Client.GetAsync(settings.Key, cancellationToken: over).ConfigureAwait(false);
                    if (entry is not null && !IsOwn(entry))
                    {
                        return null;
                    }

                    if (entry is not null && entry.Lease == grant.Lease && grant.Lease != 0)
                    {
                        // The last attempt was committed, but its reply was lost.
                        return taken = grant.ToLease(entry.Revision);
                    }

                    if (await TryTakeAsync(entry, grant, over).ConfigureAwait(false) is { } revision)
                    {
                        return taken = grant.ToLease(revision);
                    }
                }
                catch (LeaseLostException)
                {
                    grant.Clear();
                }
                catch (RaftRequestException failure) when (failure is not QueryFailedException { IsFinal: true })
                {
                    LastFailure = failure;
                    await Task.Delay(RetryAfter, clock, over).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            if (taken is null && grant.Lease != 0)
            {
                _ = TryRevokeAsync(grant.Lease);
            }
        }
    }

    /// <summary>Returns whether the owner still has the key, and throws if that is unknown.</summary>
    public async Task<bool> RenewAsync(TakenLease taken, CancellationToken over)
    {
        try
        {
            await Client.KeepLeaseAliveAsync(taken.Lease, over).ConfigureAwait(false);
            return (await Client.GetAsync(settings.Key, cancellationToken: over).ConfigureAwait(false))?.Lease == taken.Lease;
        }
        catch (LeaseLostException)
        {
            return false;
        }
    }

    /// <summary>Retries for one time to live, after which the lease has expired anyway.</summary>
    public async Task<bool> TryRevokeAsync(long lease)
    {
        using var over = new CancellationTokenSource(settings.TimeToLive.ForTimer(), clock);
        while (true)
        {
            try
            {
                await Client.RevokeLeaseAsync(lease, over.Token).ConfigureAwait(false);
                return true;
            }
            catch (RaftRequestException failure)
            {
                LastFailure = failure;
                await Task.Delay(RetryAfter, clock, over.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (OperationCanceledException)
            {
                log.Warning("{0} of {1} was not released within {2}; it has expired.", settings.Key, settings.Owner, settings.TimeToLive);
                return false;
            }
            catch (InvalidOperationException) when (system.WhenTerminated.IsCompleted)
            {
                // The client stopped with the actor system. The lease will expire.
                return false;
            }
        }
    }

    private async Task<long?> TryTakeAsync(KeyEntry? entry, Grant grant, CancellationToken over)
    {
        if (grant.Lease == 0 || clock.GetElapsedTime(grant.SentAt) > settings.LocalTimeToLive / 2)
        {
            grant.SentAt = clock.GetTimestamp();
            grant.Lease = (await Client.GrantLeaseAsync(settings.TimeToLive, over).ConfigureAwait(false)).Id;
        }

        var compared = await Client.CompareRevisionAndSetAsync(settings.Key, entry?.Revision ?? 0, settings.Owner, grant.Lease, over)
            .ConfigureAwait(false);
        if (!compared.Succeeded)
        {
            return null;
        }

        if (entry is { Lease: not 0 })
        {
            // Revoking the old lease notifies the earlier incarnation of this owner.
            log.Info("{0} took the lease {1} over from an earlier incarnation of itself.", settings.Owner, settings.Key);
            _ = TryRevokeAsync(entry.Lease);
        }

        return compared.Revision;
    }

    private bool IsOwn(KeyEntry entry) => entry.Value.Memory.Span.SequenceEqual(Encoding.UTF8.GetBytes(settings.Owner));

    private sealed class Grant
    {
        public long Lease { get; set; }

        public long SentAt { get; set; }

        public void Clear() => Lease = 0;

        public TakenLease ToLease(long revision) => new(Lease, revision, SentAt);
    }
}
