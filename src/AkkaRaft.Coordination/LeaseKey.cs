using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Dispatch;
using AkkaRaft.KeyValue;
using AkkaRaft.Settings;

namespace AkkaRaft.Coordination;

/// <summary>An acquired lease. <c>Revision</c> is its fencing token, and <c>SentAt</c> is when it was requested.</summary>
internal sealed record TakenLease(long Lease, long Revision, long SentAt);

/// <summary>The key that represents a lease. It holds the owner's name, and expires unless the owner renews the lease.</summary>
internal sealed class LeaseKey(RaftLeaseSettings settings, ActorSystem system, TimeProvider clock, ILoggingAdapter logger)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(50);
    private static readonly ConditionalWeakTable<ActorSystem, ConcurrentDictionary<string, Lazy<KeyValueClient>>> Clients = new();

    public RaftRequestException? LastFailure { get; private set; }

    /// <summary>The store client. Leases in one actor system share it if they have the same store, timeout and user.</summary>
    public KeyValueClient Client
    {
        get
        {
            var store = $"{string.Join(' ', settings.ContactPoints)} {settings.Client.StateMachine}";
            var name = $"{store} {settings.Client.Timeout} {settings.User} {settings.Password}";
            return Clients.GetOrCreateValue(system).GetOrAdd(name, _ => new Lazy<KeyValueClient>(CreateClient)).Value;
        }
    }

    /// <summary>
    /// Acquires the key, retrying until the outcome is known. Returns null if another owner still holds it after <c>wait</c>.
    /// </summary>
    public async Task<TakenLease?> TakeAsync(TimeSpan wait, CancellationToken deadline)
    {
        var startedAt = clock.GetTimestamp();
        LastFailure = null;
        var lease = 0L;
        var sentAt = 0L;
        TakenLease? taken = null;
        try
        {
            while (true)
            {
                try
                {
                    // Read before writing: if the cluster is not a key-value store, the read fails before any command reaches its log.
                    var entry = await Client.GetAsync(settings.Key, cancellationToken: deadline).ConfigureAwait(false);
                    if (entry is not null && !IsOwn(entry))
                    {
                        var waited = clock.GetElapsedTime(startedAt);
                        if (waited >= wait)
                        {
                            return null;
                        }

                        // The pauses grow, because hundreds of shards may be waiting for a dead node's leases.
                        await system.DelayAsync(RetryAfter + (waited / 2), deadline).ConfigureAwait(false);
                        continue;
                    }

                    if (entry is not null && entry.Lease == lease && lease != 0)
                    {
                        // The last attempt was committed, but its reply was lost.
                        taken = new TakenLease(lease, entry.Revision, sentAt);
                        return taken;
                    }

                    // After long retries, an earlier grant would leave too little time for the first renewal.
                    if (lease == 0 || clock.GetElapsedTime(sentAt) > settings.LocalTimeToLive / 2)
                    {
                        var now = clock.GetTimestamp();
                        var granted = await Client.GrantLeaseAsync(settings.TimeToLive, deadline).ConfigureAwait(false);
                        lease = granted.Id;
                        sentAt = now;
                    }

                    if (await TryTakeAsync(entry, lease, deadline).ConfigureAwait(false) is { } revision)
                    {
                        taken = new TakenLease(lease, revision, sentAt);
                        return taken;
                    }
                }
                catch (LeaseLostException)
                {
                    lease = 0;
                }
                catch (RaftRequestException failure) when (failure is not QueryFailedException { IsFinal: true })
                {
                    LastFailure = failure;
                    await system.DelayAsync(RetryAfter, deadline).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            if (taken is null && lease != 0)
            {
                _ = TryRevokeAsync(lease);
            }
        }
    }

    /// <summary>Renews the lease. Returns whether the owner still holds the key, and throws if the request fails.</summary>
    public async Task<bool> RenewAsync(TakenLease taken, CancellationToken deadline)
    {
        try
        {
            await Client.KeepLeaseAliveAsync(taken.Lease, deadline).ConfigureAwait(false);
            var entry = await Client.GetAsync(settings.Key, cancellationToken: deadline).ConfigureAwait(false);
            return entry?.Lease == taken.Lease;
        }
        catch (LeaseLostException)
        {
            return false;
        }
    }

    /// <summary>Revokes a lease, retrying on failure. Gives up after the time to live, because the lease then expires anyway.</summary>
    public async Task<bool> TryRevokeAsync(long lease)
    {
        using var deadline = new CancellationTokenSource(settings.TimeToLive.ForTimer(), clock);
        while (true)
        {
            try
            {
                await Client.RevokeLeaseAsync(lease, deadline.Token).ConfigureAwait(false);
                return true;
            }
            catch (RaftRequestException failure)
            {
                LastFailure = failure;
                await system.DelayAsync(RetryAfter, deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (KeyValueRefusedException refused)
            {
                logger.Warning("{0} could not release {1}; the lease will expire. {2}", settings.Owner, settings.Key, refused.Message);
                return false;
            }
            catch (OperationCanceledException)
            {
                logger.Warning(
                    "{0} could not release {1} within {2}; the lease expired.", settings.Owner, settings.Key, settings.TimeToLive);
                return false;
            }
            catch (InvalidOperationException) when (system.WhenTerminated.IsCompleted)
            {
                // The client stopped with the actor system. The lease will expire.
                return false;
            }
        }
    }

    private async Task<long?> TryTakeAsync(KeyEntry? entry, long lease, CancellationToken deadline)
    {
        var compared = await Client.CompareRevisionAndSetAsync(settings.Key, entry?.Revision ?? 0, settings.Owner, lease, deadline)
            .ConfigureAwait(false);
        if (compared.Succeeded && entry is { Lease: not 0 })
        {
            // An earlier instance of this owner may still be running. Revoking its lease makes its next renewal fail.
            logger.Info("{0} took over the lease {1} from an earlier instance with the same name.", settings.Owner, settings.Key);
            _ = TryRevokeAsync(entry.Lease);
        }

        return compared.Succeeded ? compared.Revision : null;
    }

    private KeyValueClient CreateClient()
    {
        var client = KeyValueClient.Create(system, settings.Client, settings.ContactPoints);
        return settings.User.Length > 0 ? client.WithUser(settings.User, settings.Password) : client;
    }

    private bool IsOwn(KeyEntry entry) => entry.Value.Span.SequenceEqual(Encoding.UTF8.GetBytes(settings.Owner));
}
