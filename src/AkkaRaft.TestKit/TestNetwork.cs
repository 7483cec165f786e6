using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.TestKit.Time;
using AkkaRaft.Transport;

namespace AkkaRaft.TestKit;

/// <summary>
/// The network of a test's cluster. Messages arrive immediately and in order, unless a rule matches them or their link is cut. Only the
/// links between servers can be cut. Clients have rules of their own, such as <see cref="DropReplies"/>.
/// </summary>
/// <remarks>
/// Every rule that matches a message applies to it, in whichever order the rules were added. Delays add up, a duplicate is delayed like its
/// original, and a drop removes all copies.
/// </remarks>
public sealed class TestNetwork : IInterceptor
{
    private const int MaxCaptured = 100_000;
    private readonly Lock _lock = new();
    private readonly List<NetworkRule> _rules = [];
    private readonly HashSet<Link> _cuts = [];
    private readonly Queue<RaftMessage> _captured = new();
    private readonly Random _random;
    private readonly VirtualScheduler _scheduler;
    private readonly IReadOnlyList<ServerId> _servers;

    internal TestNetwork(VirtualScheduler scheduler, IReadOnlyList<ServerId> servers, int seed, ClusterTrace trace)
    {
        _scheduler = scheduler;
        _servers = servers;
        Trace = trace;
        _random = SeededQueue.RandomOf(seed, "network");
    }

    /// <summary>What has happened in the cluster so far. A failure shows the end of it.</summary>
    public ClusterTrace Trace { get; }

    IScheduler IInterceptor.Scheduler => _scheduler;

    /// <summary>Drops messages of the given type.</summary>
    /// <typeparam name="T">The message type. Use <see cref="RaftMessage"/> to match all messages.</typeparam>
    /// <param name="from">Filters by sender.</param>
    /// <param name="to">Filters by recipient.</param>
    /// <param name="when">Filters by content.</param>
    /// <param name="probability">The chance that a matching message is affected, from 0 to 1.</param>
    /// <param name="first">The maximum number of messages to affect.</param>
    /// <exception cref="ArgumentException">A server is unknown, or a number is out of range.</exception>
    public NetworkRule Drop<T>(
        ServerId? from = null, ServerId? to = null, Func<T, bool>? when = null, double probability = 1, int first = int.MaxValue)
        where T : RaftMessage => Add(from, to, when, probability, first, _ => []);

    /// <summary>Delays messages by a fixed time. See <see cref="Drop{T}"/> for the filters.</summary>
    public NetworkRule Delay<T>(
        TimeSpan by,
        ServerId? from = null, ServerId? to = null, Func<T, bool>? when = null, double probability = 1, int first = int.MaxValue)
        where T : RaftMessage
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(by, TimeSpan.Zero);
        return Add(from, to, when, probability, first, delay => [delay + by]);
    }

    /// <summary>Delivers messages a second time, after a delay. See <see cref="Drop{T}"/> for the filters.</summary>
    public NetworkRule Duplicate<T>(
        TimeSpan after,
        ServerId? from = null, ServerId? to = null, Func<T, bool>? when = null, double probability = 1, int first = int.MaxValue)
        where T : RaftMessage
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(after, TimeSpan.Zero);
        return Add(from, to, when, probability, first, delay => [delay, delay + after]);
    }

    /// <summary>Reorders messages by delaying each for a random time. See <see cref="Drop{T}"/> for the filters.</summary>
    public NetworkRule Reorder<T>(
        TimeSpan within,
        ServerId? from = null, ServerId? to = null, Func<T, bool>? when = null, double probability = 1, int first = int.MaxValue)
        where T : RaftMessage
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(within, TimeSpan.Zero);
        return Add(from, to, when, probability, first, delay => [delay + (within * _random.NextDouble())]);
    }

    /// <summary>
    /// Drops the commands and queries that clients send: those of a <see cref="RaftClient"/>, of the kit's <c>Propose</c> and <c>Query</c>,
    /// and <see cref="Raft.Propose"/> and <see cref="Raft.Query"/>. A client's own requests, such as the one for a session, still arrive.
    /// </summary>
    /// <param name="to">Filters by server.</param>
    /// <param name="when">Filters by command or query: <c>request => request is Deposit</c>.</param>
    /// <param name="probability">The chance that a matching message is affected, from 0 to 1.</param>
    /// <param name="first">The maximum number of messages to affect.</param>
    /// <exception cref="ArgumentException">The server is unknown, or a number is out of range.</exception>
    public NetworkRule DropRequests(
        ServerId? to = null, Func<object, bool>? when = null, double probability = 1, int first = int.MaxValue) =>
        AddForClients(isReply: false, RequireKnown(to, nameof(to)), when, probability, first, _ => []);

    /// <summary>Drops the replies to commands and queries. A redirect to the leader still arrives, because nothing has run yet.</summary>
    /// <param name="from">Filters by server.</param>
    /// <param name="when">Filters by the command or query that the reply is for: <c>request => request is Deposit</c>.</param>
    /// <param name="probability">The chance that a matching message is affected, from 0 to 1.</param>
    /// <param name="first">The maximum number of messages to affect.</param>
    /// <exception cref="ArgumentException">The server is unknown, or a number is out of range.</exception>
    public NetworkRule DropReplies(
        ServerId? from = null, Func<object, bool>? when = null, double probability = 1, int first = int.MaxValue) =>
        AddForClients(isReply: true, RequireKnown(from, nameof(from)), when, probability, first, _ => []);

    /// <summary>Delays commands and queries by a fixed time. See <see cref="DropRequests"/> for the filters.</summary>
    public NetworkRule DelayRequests(
        TimeSpan by, ServerId? to = null, Func<object, bool>? when = null, double probability = 1, int first = int.MaxValue)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(by, TimeSpan.Zero);
        return AddForClients(isReply: false, RequireKnown(to, nameof(to)), when, probability, first, delay => [delay + by]);
    }

    /// <summary>Delays the replies to commands and queries by a fixed time. See <see cref="DropReplies"/> for the filters.</summary>
    public NetworkRule DelayReplies(
        TimeSpan by, ServerId? from = null, Func<object, bool>? when = null, double probability = 1, int first = int.MaxValue)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(by, TimeSpan.Zero);
        return AddForClients(isReply: true, RequireKnown(from, nameof(from)), when, probability, first, delay => [delay + by]);
    }

    /// <summary>Cuts the link from one server to another, in this direction only.</summary>
    public void Cut(ServerId from, ServerId to)
    {
        RequireKnown(from, nameof(from));
        RequireKnown(to, nameof(to));
        _lock.Run(() => _cuts.Add(new Link(from, to)));
    }

    /// <summary>Partitions these servers from the rest. They stay connected to each other.</summary>
    public void Isolate(params ServerId[] servers)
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
        var delays = _lock.Run(() => DelaysOf(transmission));
        Trace.OnSent(transmission, delays);
        Deliver(delays, transmission.Deliver);
    }

    /// <summary>Returns the delay of each copy that arrives.</summary>
    internal TimeSpan[] DelaysOf(ClientTraffic traffic) => _lock.Run(() => ApplyRules(traffic));

    internal void Deliver(TimeSpan[] delays, Action deliver)
    {
        foreach (var delay in delays)
        {
            if (delay == TimeSpan.Zero)
            {
                deliver();
            }
            else
            {
                ((IScheduler)_scheduler).Advanced.ScheduleOnce(delay, deliver);
            }
        }
    }

    /// <summary>Returns the delay of each copy that arrives.</summary>
    private TimeSpan[] DelaysOf(Transmission transmission)
    {
        var isCut = _cuts.Contains(new Link(transmission.From, transmission.To));
        TimeSpan[] delays = isCut ? [] : [TimeSpan.Zero];
        if (transmission.Message is not PeerMessage { Message: var message })
        {
            return delays;
        }

        // A spec tells a heartbeat by its lack of entries, so a part of a large entry must not look like one.
        if (message is AppendEntries { Part: not null } part)
        {
            message = part with { Entries = part.Carried };
        }

        _captured.Enqueue(message);
        if (_captured.Count > MaxCaptured)
        {
            _captured.Dequeue();
        }

        return isCut ? delays : ApplyRules(message);
    }

    private TimeSpan[] ApplyRules(object message)
    {
        TimeSpan[] delays = [TimeSpan.Zero];
        try
        {
            return _rules.Aggregate(delays, (copies, rule) => rule.Apply(message, copies));
        }
        catch (Exception cause)
        {
            // This runs in a server's actor, which would restart without failing the spec.
            _scheduler.Thread.Fail(new RaftTestException($"The filter of a network rule has thrown at {message}: {cause.Message}", cause));
            return delays;
        }
    }

    private ServerId? RequireKnown(ServerId? server, string parameter)
    {
        if (server is { } id && !_servers.Contains(id))
        {
            throw new ArgumentException($"There is no server '{id}'. Use one of {string.Join(", ", _servers)}.", parameter);
        }

        return server;
    }

    private NetworkRule Add<T>(
        ServerId? from, ServerId? to, Func<T, bool>? when, double probability, int first, Func<TimeSpan, TimeSpan[]> fault)
        where T : RaftMessage
    {
        RequireKnown(from, nameof(from));
        RequireKnown(to, nameof(to));
        return Add(Matches, probability, first, fault);

        bool Matches(object message) =>
            message is T typed && (from is null || typed.From == from) && (to is null || typed.To == to) && (when is null || when(typed));
    }

    private NetworkRule AddForClients(
        bool isReply, ServerId? server, Func<object, bool>? when, double probability, int first, Func<TimeSpan, TimeSpan[]> fault)
    {
        return Add(Matches, probability, first, fault);

        bool Matches(object message) =>
            message is ClientTraffic traffic && traffic.IsReply == isReply && (server is null || traffic.Server == server)
            && (when is null || (traffic.Read() is { } request && when(request)));
    }

    private NetworkRule Add(Func<object, bool> matches, double probability, int first, Func<TimeSpan, TimeSpan[]> fault)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(first);
        if (probability is not (>= 0 and <= 1))
        {
            throw new ArgumentOutOfRangeException(nameof(probability), probability, "Use a number from 0 to 1, such as 0.3 for 30%.");
        }

        var rule = new NetworkRule(message => matches(message) && (probability >= 1 || _random.NextDouble() < probability), first, fault);
        lock (_lock)
        {
            _rules.Add(rule);
        }

        return rule;
    }

    private readonly record struct Link(ServerId From, ServerId To);
}
