using Akka.Actor;
using Akka.Coordination;
using Akka.Event;
using AkkaRaft.KeyValue;
using Lease = Akka.Coordination.Lease;

namespace AkkaRaft.Coordination;

/// <summary>
/// A lease of Akka.Coordination that a Raft cluster has: for the split-brain resolver's <c>lease-majority</c>, cluster singletons and
/// sharding. Akka.NET makes it from the section <see cref="ConfigPath"/>, which <see cref="RaftLeaseConfiguration.WithRaftLease"/> brings.
/// </summary>
/// <remarks>
/// The lease's name is a key of the key-value store, its value is the owner, and it is attached to a key-value lease with the time to live
/// <c>heartbeat-timeout</c>. The cluster measures that in replicated time, which never runs ahead of real time and stops while there is no
/// leader. The holder measures less, from before it sends each renewal: its lease is lost first, and the callback called, before another
/// owner can acquire the lease. A process that stands still at that moment can call nothing; when it goes on, <see cref="CheckLease"/> is
/// false at once. Guard what must never happen twice with <see cref="FencingToken"/>.
/// </remarks>
#pragma warning disable CA1001 // A SemaphoreSlim whose wait handle nobody asked for has nothing to dispose of.
public sealed class RaftLease : Lease
#pragma warning restore CA1001
{
    /// <summary>The section with the lease's settings, to be named where Akka.NET asks for a lease.</summary>
    public const string ConfigPath = "akka.coordination.lease.raft";

    private readonly RaftLeaseSettings _settings;
    private readonly TimeProvider _clock;
    private readonly ILoggingAdapter _log;
    private readonly LeaseKey _key;

    /// <summary>Operations run one after another: Akka.NET releases a lease while it still acquires it.</summary>
    private readonly SemaphoreSlim _turn = new(1);

    private volatile HeldLease? _held;

    /// <summary>The key-value lease that a release could not give back yet, or 0.</summary>
    private long _unreleased;

    /// <summary>Creates the lease; called by Akka.NET. Nothing is sent before the first acquire.</summary>
    /// <param name="settings">The lease's name, owner and section.</param>
    /// <param name="system">The system of the owner.</param>
    /// <exception cref="RaftConfigurationException">A setting is wrong.</exception>
    public RaftLease(LeaseSettings settings, ExtendedActorSystem system)
        : this(settings, system, LeaseClock.Instance)
    {
    }

    /// <summary>Creates the lease with a clock of a spec's.</summary>
    internal RaftLease(LeaseSettings settings, ExtendedActorSystem system, TimeProvider clock)
        : base(settings)
    {
        _settings = RaftLeaseSettings.From(settings, SystemConfig.Of(system));
        _clock = clock;
        _log = Logging.GetLogger(system, typeof(RaftLease));
        _key = new LeaseKey(_settings, system, clock, _log);
        system.RegisterOnTermination(() => _held?.Lose("the actor system of the owner has ended"));
    }

    /// <summary>
    /// The fencing token of the lease while it is held, and null otherwise. It rises from holder to holder: what the lease guards should
    /// refuse a token below one that it has seen.
    /// </summary>
    public long? FencingToken => _held is { IsHeld: true } held ? held.Taken.Revision : null;

    /// <summary>The client that sends the lease's requests.</summary>
    internal KeyValueClient Client => _key.Client;

    /// <summary>Acquires the lease without a callback. See <see cref="Acquire(Action{Exception?})"/>.</summary>
    /// <returns>Whether the lease is acquired.</returns>
    public override Task<bool> Acquire() => Acquire(null);

    /// <summary>
    /// Acquires the lease unless another owner holds it. For an owner that holds it already this changes the callback only. An owner with
    /// the name of the holder takes the lease over: it is the holder's next incarnation, and the former one loses the lease.
    /// </summary>
    /// <param name="leaseLostCallback">
    /// Called once, on a thread of the pool, when the lease is lost and not when it is released; with the reason. It must return soon.
    /// </param>
    /// <returns>True if the lease is acquired, and false if another owner holds it.</returns>
    /// <exception cref="LeaseTimeoutException">
    /// It is not known within <c>lease-operation-timeout</c>, as the cluster has no leader or cannot be reached. This owner does not hold
    /// the lease; what it may have written is given back, or expires.
    /// </exception>
    /// <exception cref="LeaseException">The servers cannot keep leases: they have another state machine.</exception>
    public override Task<bool> Acquire(Action<Exception?>? leaseLostCallback)
    {
        var answer = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = AcquireAsync(leaseLostCallback ?? (_ => { }), answer);
        return answer.Task;
    }

    /// <summary>
    /// Releases the lease: another owner can acquire it as soon as this returns, and <see cref="CheckLease"/> is false from the call on. A
    /// lease that is not held, as it was never acquired or is lost, is left alone.
    /// </summary>
    /// <returns>True: this owner does not hold the lease.</returns>
    /// <exception cref="LeaseTimeoutException">
    /// The cluster has not confirmed it within <c>lease-operation-timeout</c>. This owner holds the lease no more; other owners can acquire
    /// it within <c>heartbeat-timeout</c> of replicated time.
    /// </exception>
    public override async Task<bool> Release()
    {
        using var over = new CancellationTokenSource(_settings.OperationTimeout, _clock);
        EndHeld();
        try
        {
            await _turn.WaitAsync(over.Token).ConfigureAwait(false);
            try
            {
                EndHeld();
                var lease = Interlocked.Read(ref _unreleased);
                if (lease != 0 && await _key.TryRevokeAsync(lease).WaitAsync(over.Token).ConfigureAwait(false))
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
            throw TimedOut("release", $"it expires after {SettingsReader.InWords(_settings.TimeToLive)}");
        }
    }

    /// <summary>
    /// Whether the owner certainly holds the lease. Nothing is sent: it is false once the local deadline has passed, which is
    /// <c>heartbeat-timeout</c> less <c>max-clock-drift</c> after the last renewal that succeeded was sent.
    /// </summary>
    public override bool CheckLease()
    {
        if (_held is not { } held)
        {
            return false;
        }

        if (held.IsHeld)
        {
            return true;
        }

        if (!held.HasEnded)
        {
            // The machine was suspended, or the process paused, and the timers come late.
            ThreadPool.QueueUserWorkItem(overdue => overdue.LoseIfOverdue(), held, preferLocal: false);
        }

        return false;
    }

    /// <inheritdoc />
    public override string ToString() => $"{nameof(RaftLease)}({_settings.Key}, {_settings.Owner})";

    private async Task AcquireAsync(Action<Exception?> lost, TaskCompletionSource<bool> answer)
    {
        using var over = new CancellationTokenSource(_settings.OperationTimeout, _clock);
        try
        {
            await _turn.WaitAsync(over.Token).ConfigureAwait(false);
            try
            {
                if (_held is { } before && !before.LoseIfOverdue() && before.TryReplaceCallback(lost))
                {
                    answer.SetResult(true);
                    return;
                }

                await TakeAsync(lost, answer, over.Token).ConfigureAwait(false);
            }
            finally
            {
                _turn.Release();
            }
        }
        catch (OperationCanceledException)
        {
            answer.SetException(TimedOut("acquire", "another owner may hold it, or nobody"));
        }
        catch (QueryFailedException failure)
        {
            answer.SetException(new LeaseException($"{this} cannot be acquired: the servers have no key-value store. {failure.Message}", failure));
        }
        catch (Exception failure)
        {
            answer.SetException(new LeaseException($"{this} cannot be acquired: {failure.Message}", failure));
        }
    }

    private async Task TakeAsync(Action<Exception?> lost, TaskCompletionSource<bool> answer, CancellationToken over)
    {
        var taken = await _key.TakeAsync(over).ConfigureAwait(false);
        if (taken is null)
        {
            _held = null;
            answer.SetResult(false);
            return;
        }

        var held = new HeldLease(_settings, _key, taken, lost, _clock, _log);
        if (!held.IsHeld)
        {
            // The process was paused meanwhile.
            _ = _key.TryRevokeAsync(taken.Lease);
            throw new OperationCanceledException();
        }

        _held = held;
        Interlocked.Exchange(ref _unreleased, 0);

        // The callback comes behind the answer, as Akka.NET wants it.
        answer.SetResult(true);
        held.Begin();
    }

    private void EndHeld()
    {
        if (_held is { } held && held.End())
        {
            Interlocked.Exchange(ref _unreleased, held.Taken.Lease);
        }
    }

    private LeaseTimeoutException TimedOut(string operation, string state) => new(
        $"{this} could not {operation} within {SettingsReader.InWords(_settings.OperationTimeout)}, and {state}."
            + (_key.LastFailure is { } failure ? $" {failure.Message}" : ""),
        _key.LastFailure);
}
