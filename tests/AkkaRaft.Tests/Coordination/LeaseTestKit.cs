using Akka.Actor;
using Akka.Coordination;
using AkkaRaft.Coordination;
using AkkaRaft.KeyValue;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Coordination;

/// <summary>
/// Leases on a cluster in virtual time. Each lease has its own client and its own clock, as if its owner ran in a separate process.
/// </summary>
public abstract class LeaseTestKit() : RaftTestKit(stateMachine: () => new KeyValueStore(), config: Settings)
{
    protected static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(15);
    protected static readonly TimeSpan LocalTimeToLive = TimeSpan.FromSeconds(13.5);
    protected static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    private const string Settings =
        """
        # These tests let minutes pass, and each heartbeat costs real time.
        akka-raft { election-timeout-min = 600ms, election-timeout-max = 1s, heartbeat-interval = 250ms }
        akka.actor {
          serializers.akkaraft-key-value = "AkkaRaft.KeyValue.Wire.KeyValueSerializer, AkkaRaft.KeyValue"
          serialization-bindings { "AkkaRaft.KeyValue.Store.IKeyValueMessage, AkkaRaft.KeyValue" = akkaraft-key-value }
        }
        """;

    private readonly Dictionary<RaftLease, VirtualClock> _clocks = [];

    /// <summary>What happened, in order.</summary>
    private protected Happenings Happened { get; } = new();

    /// <summary>Creates a lease for an owner, with the package's default settings.</summary>
    private protected RaftLease LeaseOf(string owner, string name = "job")
    {
        var reference = RaftLeaseConfiguration.DefaultConfig.GetConfig(RaftLease.ConfigPath);
        var settings = LeaseSettings.Create(reference, name, owner);

        // Leases with the same timeouts would share a client.
        var times = settings.TimeoutSettings.withOperationTimeout(TimeSpan.FromMilliseconds(5_000 + (2 * _clocks.Count)));
        var clock = new VirtualClock(Sys.Scheduler);
        var lease = new RaftLease(settings.WithTimeoutSettings(times), (ExtendedActorSystem)Sys, clock);
        _clocks.Add(lease, clock);
        return lease;
    }

    /// <summary>Pauses the process of a lease's owner.</summary>
    private protected void Pause(RaftLease lease) => _clocks[lease].Pause();

    private protected void Resume(RaftLease lease) => _clocks[lease].Resume();

    /// <summary>Acquires a lease, and records when it is lost.</summary>
    private protected Task<bool> Acquire(RaftLease lease) => Finish(lease.Acquire(_ => Happened.Add($"{lease.Settings.OwnerName} lost")));

    /// <summary>Retries until the lease is acquired, which is when no other owner can still hold it.</summary>
    private protected async Task AcquireAtLast(RaftLease lease)
    {
        while (!await Acquire(lease))
        {
            await Advance(TimeSpan.FromMilliseconds(500));
        }

        Happened.Add($"{lease.Settings.OwnerName} acquired");
    }

    private protected async Task<T> Finish<T>(Task<T> task)
    {
        await Await(() => task.IsCompleted, "an operation to end", TimeSpan.FromMinutes(1));
        return await task;
    }

    /// <summary>A thread-safe list.</summary>
    private protected sealed class Happenings
    {
        private readonly Lock _lock = new();
        private readonly List<string> _all = [];

        public IReadOnlyList<string> All
        {
            get
            {
                lock (_lock)
                {
                    return [.. _all];
                }
            }
        }

        public void Add(string what)
        {
            lock (_lock)
            {
                _all.Add(what);
            }
        }
    }
}
