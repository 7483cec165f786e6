using System.Runtime.CompilerServices;
using Akka;
using Akka.Actor;
using Akka.Coordination;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.Settings;
using Lease = Akka.Coordination.Lease;

namespace AkkaRaft.Coordination;

/// <summary>
/// A Raft-backed lease for the split-brain resolver's <c>lease-majority</c>, cluster singletons and sharding. Akka.NET creates it from the
/// section <see cref="ConfigPath"/>, which <see cref="RaftLeaseConfiguration.WithRaftLease"/> adds.
/// </summary>
/// <remarks>
/// The cluster expires the lease after <c>heartbeat-timeout</c> of replicated time, a clock that is kept in the Raft log. This clock never
/// runs faster than real time, and stops while there is no leader. The holder uses an earlier deadline, so its lease-lost callback runs
/// before another owner can acquire the lease. A paused process cannot run the callback, but <see cref="CheckLease"/> returns false as
/// soon as the process resumes. Protect critical writes with <see cref="FencingToken"/>.
/// </remarks>
#pragma warning disable CA1001 // A SemaphoreSlim needs no disposal unless its wait handle is used.
public sealed class RaftLease : Lease
#pragma warning restore CA1001
{
    /// <summary>The path of the lease's settings. Use it wherever Akka.NET takes a lease.</summary>
    public const string ConfigPath = "akka.coordination.lease.raft";

    /// <summary>
    /// How long a shard waits for another owner's release, which may still be on its way. Sharding would try again only after 5 seconds.
    /// </summary>
    private static readonly TimeSpan HandOffWait = TimeSpan.FromSeconds(2);

    private readonly RaftLeaseSettings _settings;
    private readonly ActorSystem _system;
    private readonly TimeProvider _clock;
    private readonly BoundedLog _logger;
    private readonly LeaseKey _key;
    private readonly StoreOutageLog _outages;

    /// <summary>Serializes operations: Akka.NET may call Release while Acquire is still running.</summary>
    private readonly SemaphoreSlim _turn = new(1);

    private volatile HeldLease? _held;

    /// <summary>The last release that a shard has not waited for.</summary>
    private volatile Task<Done> _backgroundRelease = Task.FromResult(Done.Instance);

    /// <summary>The key-value lease that still has to be revoked, or 0.</summary>
    private long _unreleased;

    /// <summary>Creates the lease without contacting the cluster. Akka.NET calls this constructor.</summary>
    /// <exception cref="RaftConfigurationException">A setting is invalid.</exception>
    public RaftLease(LeaseSettings settings, ExtendedActorSystem system)
        : this(settings, system, LeaseClock.Of(system))
    {
    }

    internal RaftLease(LeaseSettings settings, ExtendedActorSystem system, TimeProvider clock)
        : base(settings)
    {
        var store = RaftLeaseSettings.StoreNameOf(settings, system.Settings.Config);
        _settings = new RaftLeaseSettings(settings, SystemConfig.Of(system, store), store);
        _outages = StoreOutageLog.Of(system);
        _system = system;
        _clock = clock;
        _logger = BoundedLog.For(system, typeof(RaftLease));
        _key = new LeaseKey(_settings, system, clock, _logger);
        system.OnTermination(() => _held?.Renewal.Lose("the owner's actor system has terminated"));
        if (IsOfShard)
        {
            // This phase follows the stop of the shards, and comes before that of the servers and of remoting.
            CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseClusterShutdown, "akka-raft-lease", () => _backgroundRelease);
        }
    }

    /// <summary>
    /// A token that increases with each holder, or null if this instance has never held the lease. The protected resource should reject
    /// tokens lower than the highest it has seen.
    /// </summary>
    /// <remarks>
    /// The token stays after a release or a loss, because Akka.NET releases a singleton's lease before that singleton has stopped.
    /// </remarks>
    public long? FencingToken => _held?.Taken.Revision;

    internal KeyValueClient Client => _key.Client;

    private bool IsOfShard => IsNameOfShard(Settings.LeaseName, _system);

    /// <summary>Whether Akka.Cluster.Sharding has created a lease. Only its name shows that.</summary>
    internal static bool IsNameOfShard(string name, ActorSystem system) =>
        name.StartsWith($"{system.Name}-shard-", StringComparison.Ordinal);

    /// <summary>Acquires the lease without a callback. See <see cref="Acquire(Action{Exception?})"/>.</summary>
    /// <returns>Whether the lease is acquired.</returns>
    public override Task<bool> Acquire() => Acquire(null);

    /// <summary>
    /// Acquires the lease. If this instance is already the holder, only the callback is replaced. If the holder is another instance with
    /// the same owner name, this instance takes the lease over.
    /// </summary>
    /// <param name="leaseLostCallback">Runs once on the thread pool if the lease is lost, but not on release. Must not block.</param>
    /// <returns>False if another owner holds the lease.</returns>
    /// <exception cref="LeaseTimeoutException">No result arrived within <c>lease-operation-timeout</c>. The lease is not held.</exception>
    /// <exception cref="LeaseException">The servers do not run the key-value store, or the store refuses the user.</exception>
    public override Task<bool> Acquire(Action<Exception?>? leaseLostCallback)
    {
        var answer = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = AcquireAsync(leaseLostCallback ?? (_ => { }), answer);
        return _system.Resumed(answer.Task);
    }

    /// <summary>Releases the lease if it is held. <see cref="CheckLease"/> returns false as soon as this is called.</summary>
    /// <returns>Always true.</returns>
    /// <exception cref="LeaseTimeoutException">
    /// The cluster did not confirm within <c>lease-operation-timeout</c>. The lease is no longer held, and others can acquire it within
    /// <c>heartbeat-timeout</c> of replicated time.
    /// </exception>
    /// <remarks>
    /// The release of a shard's lease completes at once, and goes on in the background. Each shard blocks a pool thread in this call, and
    /// the request needs that pool: in the client, in the sockets, and in a local server's journal.
    /// </remarks>
    public override Task<bool> Release()
    {
        if (!IsOfShard)
        {
            return ReleaseAsync();
        }

        _backgroundRelease = ReleaseAndLogAsync();
        return Task.FromResult(true);
    }

    /// <summary>
    /// Checks that the lease is held, without contacting the cluster. The lease is valid for
    /// <c>heartbeat-timeout</c> * (1 - <c>max-clock-drift</c>), measured from when the last successful renewal was sent.
    /// </summary>
    public override bool CheckLease()
    {
        if (_held?.Renewal is { IsHeld: false, HasEnded: false } overdue)
        {
            // The timer is late because the process was paused or the machine suspended.
            _ = _system.RunAsync(() => overdue.LoseIfOverdue());
        }

        return _held is { Renewal.IsHeld: true };
    }

    /// <inheritdoc />
    public override string ToString() => $"{nameof(RaftLease)}({_settings.Key}, {_settings.Owner})";

    private async Task AcquireAsync(Action<Exception?> lost, TaskCompletionSource<bool> answer)
    {
        using var deadline = new CancellationTokenSource(_settings.OperationTimeout, _clock);
        try
        {
            await AwaitTurnAsync(deadline.Token).ConfigureAwait(false);
            try
            {
                await TakeAsync(lost, answer, deadline.Token).ConfigureAwait(false);
            }
            finally
            {
                _turn.Release();
            }
        }
        catch (OperationCanceledException)
        {
            var timeout = TimedOut("acquire", "It is unknown whether another owner holds it");
            _outages.Report(timeout);
            answer.SetException(timeout);
        }
        catch (Exception failure)
        {
            var hint = failure is QueryFailedException { Reason: not Core.RejectionReason.WrongCluster }
                ? "the servers have no key-value store. "
                : "";
            answer.SetException(new LeaseException($"{this} cannot be acquired: {hint}{failure.Message}", failure));
        }
    }

    private async Task<bool> ReleaseAsync()
    {
        using var deadline = new CancellationTokenSource(_settings.OperationTimeout, _clock);
        EndHeld();
        try
        {
            await AwaitTurnAsync(deadline.Token).ConfigureAwait(false);
            try
            {
                // An Acquire that had the turn may have succeeded meanwhile.
                EndHeld();
                var lease = Interlocked.Read(ref _unreleased);
                if (lease != 0 && await _key.TryRevokeAsync(lease).WaitAsync(deadline.Token).ConfigureAwait(false))
                {
                    Interlocked.CompareExchange(ref _unreleased, 0, lease);
                }

                return true;
            }
            finally
            {
                _turn.Release();
            }
        }
        catch (OperationCanceledException)
        {
            throw TimedOut("release", $"The lease will expire after {SettingsReader.ToText(_settings.TimeToLive)}");
        }
    }

    private async Task<Done> ReleaseAndLogAsync()
    {
        try
        {
            await ReleaseAsync().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is LeaseTimeoutException or ObjectDisposedException)
        {
            _logger.Warning("{0}", failure.Message);
        }

        return Done.Instance;
    }

    private async Task AwaitTurnAsync(CancellationToken deadline)
    {
        // Given the token, the semaphore would end the wait on the thread pool, which races with a spec's virtual time.
        var turn = _system.Resumed(_turn.WaitAsync(Timeout.Infinite, CancellationToken.None));
        try
        {
            await turn.WaitAsync(deadline).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The turn still comes, so pass it on.
            _ = turn.ContinueWith(_ => _turn.Release(), _system.Tasks());
            throw;
        }
    }

    private async Task TakeAsync(Action<Exception?> lost, TaskCompletionSource<bool> answer, CancellationToken deadline)
    {
        if (_held is { } before && !before.Renewal.LoseIfOverdue())
        {
            lock (before.Callback)
            {
                if (before.Renewal.IsHeld)
                {
                    before.Callback.Value = lost;
                    answer.SetResult(true);
                    return;
                }
            }
        }

        var wait = IsOfShard ? TimeSpan.FromTicks(Math.Min(HandOffWait.Ticks, _settings.OperationTimeout.Ticks / 2)) : TimeSpan.Zero;
        var taken = await _key.TakeAsync(wait, deadline).ConfigureAwait(false);
        if (taken is null)
        {
            answer.SetResult(false);
            return;
        }

        var callback = new StrongBox<Action<Exception?>>(lost);
        var renewal = new LeaseRenewal(
            _settings.LocalTimeToLive,
            _settings.RenewalInterval,
            taken.SentAt,
            stop => _key.RenewAsync(taken, stop),
            (why, cause) => ReportLoss(callback, why, cause),
            _clock);
        if (!renewal.IsHeld)
        {
            // The local deadline passed while the lease was being acquired, for example because the process was paused.
            _ = _key.TryRevokeAsync(taken.Lease);
            throw new OperationCanceledException();
        }

        _held = new HeldLease(taken, renewal, callback);
        Interlocked.Exchange(ref _unreleased, 0);

        // Akka.NET expects the result before any callback.
        answer.SetResult(true);
        renewal.Begin();
    }

    private void ReportLoss(StrongBox<Action<Exception?>> callback, string why, Exception? cause)
    {
        Action<Exception?> lost;
        lock (callback)
        {
            lost = callback.Value!;
        }

        var reason = new LeaseException($"The lease {_settings.Key} of {_settings.Owner} is lost: {why}.", cause);
        _logger.Warning("{0}{1}", reason.Message, cause is null ? "" : $" {cause.Message}");
        try
        {
            lost(reason);
        }
        catch (Exception failure)
        {
            _logger.Error(failure, "The callback for the lost lease {0} of {1} failed.", _settings.Key, _settings.Owner);
        }
    }

    private void EndHeld()
    {
        // Let a lost lease expire instead of revoking it. The singleton manager calls Release before the singleton has stopped, so revoking
        // could let a second singleton start too early.
        if (_held is { } held && held.Renewal.End())
        {
            Interlocked.Exchange(ref _unreleased, held.Taken.Lease);
        }
    }

    private LeaseTimeoutException TimedOut(string operation, string state)
    {
        var cause = _key.LastFailure;
        var message = $"{this} could not {operation} the lease within {SettingsReader.ToText(_settings.OperationTimeout)}. {state}.";
        return new LeaseTimeoutException(cause is null ? message : $"{message} {cause.Message}", cause);
    }

    /// <summary>The held lease. <c>Callback</c> doubles as a lock, so that a loss is always reported to the newest callback.</summary>
    private sealed record HeldLease(TakenLease Taken, LeaseRenewal Renewal, StrongBox<Action<Exception?>> Callback);
}
