using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.Remoting;
using AkkaRaft.TestKit.Time;

namespace AkkaRaft.TestKit;

/// <summary>
/// The network between the servers of a test's cluster. Messages arrive immediately and in order, unless a rule matches them or
/// their link is cut. Client traffic bypasses this network.
/// </summary>
public sealed class TestNetwork : IInterceptor
{
    private const int MaxCaptured = 100_000;
    private readonly Lock _lock = new();
    private readonly List<NetworkRule> _rules = [];
    private readonly HashSet<Link> _cuts = [];
    private readonly Queue<RaftMessage> _captured = new();
    private readonly Random _random;
    private readonly IScheduler _scheduler;
    private readonly IReadOnlyList<ServerId> _servers;

    private long _passed;

    internal TestNetwork(IScheduler scheduler, IReadOnlyList<ServerId> servers, int seed)
    {
        _scheduler = scheduler;
        _servers = servers;
        _random = new Random(seed);
    }

    IScheduler IInterceptor.Scheduler => _scheduler;

    internal long Activity => Interlocked.Read(ref _passed);

    /// <summary>Drops messages of the given type.</summary>
    /// <typeparam name="T">The message type. Use <see cref="RaftMessage"/> to match all messages.</typeparam>
    /// <param name="from">Filters by sender.</param>
    /// <param name="to">Filters by recipient.</param>
    /// <param name="when">Filters by content.</param>
    /// <param name="probability">The chance that a matching message is affected, from 0 to 1.</param>
    /// <param name="first">The maximum number of messages to affect.</param>
    public NetworkRule Drop<T>(
        ServerId? from = null, ServerId? to = null, Func<T, bool>? when = null, double probability = 1, int first = int.MaxValue)
        where T : RaftMessage => Add(from, to, when, probability, first, _ => { });

    /// <summary>Delays messages by a fixed time. See <see cref="Drop{T}"/> for the filters.</summary>
    public NetworkRule Delay<T>(
        TimeSpan by,
        ServerId? from = null, ServerId? to = null, Func<T, bool>? when = null, double probability = 1, int first = int.MaxValue)
        where T : RaftMessage => Add(from, to, when, probability, first, sent => Later(by, sent));

    /// <summary>Delivers messages immediately and again after a delay. See <see cref="Drop{T}"/> for the filters.</summary>
    public NetworkRule Duplicate<T>(
        TimeSpan after,
        ServerId? from = null, ServerId? to = null, Func<T, bool>? when = null, double probability = 1, int first = int.MaxValue)
        where T : RaftMessage => Add(from, to, when, probability, first, sent =>
        {
            sent.Deliver();
            Later(after, sent);
        });

    /// <summary>Reorders messages by delaying each for a random time. See <see cref="Drop{T}"/> for the filters.</summary>
    public NetworkRule Reorder<T>(
        TimeSpan within,
        ServerId? from = null, ServerId? to = null, Func<T, bool>? when = null, double probability = 1, int first = int.MaxValue)
        where T : RaftMessage => Add(from, to, when, probability, first, sent => Later(within * _random.NextDouble(), sent));

    /// <summary>Cuts the link from one server to another, in this direction only.</summary>
    public void Cut(ServerId from, ServerId to) => _lock.Run(() => _cuts.Add(new Link(from, to)));

    /// <summary>Partitions these servers from the rest. They stay connected to each other.</summary>
    public void CutOff(params ServerId[] servers)
    {
        foreach (var inside in servers)
        {
            foreach (var outside in _servers.Except(servers))
            {
                Cut(inside, outside);
                Cut(outside, inside);
            }
        }
    }

    /// <summary>Removes a rule.</summary>
    public void Heal(NetworkRule rule) => _lock.Run(() => _rules.Remove(rule));

    /// <summary>Removes all rules and cuts. Delayed messages still arrive.</summary>
    public void Heal()
    {
        lock (_lock)
        {
            _rules.Clear();
            _cuts.Clear();
        }
    }

    /// <summary>The sent messages of the given type, in order, including dropped ones.</summary>
    public IReadOnlyList<T> Captured<T>()
        where T : RaftMessage => _lock.Run(() => _captured.OfType<T>().ToList());

    /// <summary>Routes a message. A cut link drops everything, even forwarded requests; rules affect only Raft protocol messages.</summary>
    void IInterceptor.Intercept(Transmission transmission)
    {
        lock (_lock)
        {
            var message = (transmission.Message as PeerMessage)?.Message;
            if (message is not null)
            {
                _captured.Enqueue(message);
            }

            if (_captured.Count > MaxCaptured)
            {
                _captured.Dequeue();
            }

            if (!_cuts.Contains(new Link(transmission.From, transmission.To)))
            {
                Route(message, transmission);
            }
        }

        CountMessage();
    }

    internal void CountMessage() => Interlocked.Increment(ref _passed);

    /// <summary>Passes a message to the first rule that matches it, or delivers it.</summary>
    private void Route(RaftMessage? message, Transmission transmission)
    {
        foreach (var rule in _rules)
        {
            if (rule.TryApply(message, transmission))
            {
                return;
            }
        }

        transmission.Deliver();
    }

    private void Later(TimeSpan delay, Transmission sent) => _scheduler.Advanced.ScheduleOnce(delay, () => sent.Deliver());

    private NetworkRule Add<T>(ServerId? from, ServerId? to, Func<T, bool>? when, double probability, int first, Action<Transmission> fault)
        where T : RaftMessage
    {
        var rule = new NetworkRule(Matches, first, fault);
        lock (_lock)
        {
            _rules.Add(rule);
        }

        return rule;

        bool Matches(RaftMessage? message) =>
            message is T typed && (from is null || typed.From == from) && (to is null || typed.To == to)
            && (when is null || when(typed)) && (probability >= 1 || _random.NextDouble() < probability);
    }

    private readonly record struct Link(ServerId From, ServerId To);
}
