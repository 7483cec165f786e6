using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests.Harness;

/// <summary>
/// Several servers, and a bag of in-flight messages that the test delivers, holds or drops. Disks are fast unless the test stalls them.
/// </summary>
internal sealed partial class ScriptedCluster
{
    private readonly SortedDictionary<ServerId, ScriptedNode> _nodes = [];
    private readonly HashSet<(ServerId From, ServerId To)> _cut = [];
    private readonly Dictionary<RaftMessage, (long Incarnation, long History)> _senders = new(ReferenceEqualityComparer.Instance);
    private readonly Func<ServerId, ProtocolOptions> _optionsOf;
    private readonly ulong _seed;
    private Action<RaftMessage>? _onDelivery;
    private Func<RaftMessage, bool> _isLost = _ => false;

    public ScriptedCluster(int members, ProtocolOptions? options = null, Func<ServerId, PersistentState>? disks = null, ulong seed = 1)
        : this(members, _ => options ?? new ProtocolOptions { CommitNoticeDelay = TimeSpan.Zero }, disks, seed)
    {
    }

    public ScriptedCluster(
        int members,
        Func<ServerId, ProtocolOptions> optionsOf,
        Func<ServerId, PersistentState>? disks = null,
        ulong seed = 1,
        Func<ServerId, long>? incarnations = null,
        bool isNew = false)
        : this(optionsOf, seed)
    {
        foreach (var id in Members(members).Voters)
        {
            _nodes[id] = new ScriptedNode(id, disks?.Invoke(id) ?? (isNew ? new PersistentState() : Disk(Members(members))))
            {
                Incarnation = incarnations?.Invoke(id) ?? 0,
                Members = isNew ? Members(members) : ClusterConfiguration.Empty,
            };
            Start(id);
        }
    }

    /// <summary>Creates a cluster without servers.</summary>
    public ScriptedCluster(Func<ServerId, ProtocolOptions> optionsOf, ulong seed)
    {
        _optionsOf = optionsOf;
        _seed = seed;
    }

    /// <summary>Reports each effect once it is carried out, with the role that the server had before the step.</summary>
    public event Action<ScriptedNode, RaftEffect, RaftRole>? CarriedOut;

    /// <summary>Reports the end of each step of any server.</summary>
    public event Action? Stepped;

    public IReadOnlyDictionary<ServerId, ScriptedNode> Nodes => _nodes;

    /// <summary>The messages in flight, in the order in which they were sent.</summary>
    public List<RaftMessage> Bag { get; } = [];

    public TimeSpan Now { get; private set; } = TimeSpan.FromSeconds(1);

    public IEnumerable<ProtocolView> Servers => _nodes.Values.Where(node => node.Server is not null).Select(node => node.Server!);

    public ProtocolView this[ServerId id] => _nodes[id].Server ?? throw new InvalidOperationException($"{id} is down.");

    public IReadOnlyList<LogEntry> AppliedBy(ServerId id) => _nodes[id].Applied;

    public IReadOnlyList<RaftEffect> AnswersOf(ServerId id) => _nodes[id].Answers;

    /// <summary>The terms of the entries in a server's log, in order.</summary>
    public string TermsOf(ServerId id) =>
        string.Join(" ", Enumerable.Range(1, (int)this[id].LastLogIndex.Value).Select(i => this[id].EntryAt(I(i))!.Term));

    public void StallDisk(ServerId id) => _nodes[id].DiskIsStalled = true;

    /// <summary>Completes all pending writes, and reports that to the server immediately.</summary>
    public void ResumeDisk(ServerId id)
    {
        var node = _nodes[id];
        node.DiskIsStalled = false;
        if (Write(node) is [.., var last])
        {
            Step(id, last);
        }
    }

    /// <summary>Adds a server that is down, or replaces the one with its id.</summary>
    public void Add(ScriptedNode node) => _nodes[node.Id] = node;

    /// <summary>Kills the process. Writes that were not durable and messages that were not sent are lost.</summary>
    public void Crash(ServerId id)
    {
        _nodes[id].Core = null;
        _nodes[id].Unwritten.Clear();
        _nodes[id].Timers.Clear();
        _nodes[id].Applied.Clear();
        _nodes[id].DiskIsStalled = false;
    }

    public void Restart(ServerId id)
    {
        Crash(id);
        Start(id);
    }

    /// <summary>Cuts the link from one server to another, in that direction only. Messages on it are lost.</summary>
    public void CutWay(ServerId from, ServerId to) => _cut.Add((from, to));

    public void Cut(ServerId one, ServerId other)
    {
        CutWay(one, other);
        CutWay(other, one);
    }

    public void Isolate(ServerId id)
    {
        foreach (var other in _nodes.Keys.Where(other => other != id))
        {
            Cut(id, other);
        }
    }

    public bool IsCut(RaftMessage message) => _cut.Contains((message.From, message.To));

    public void Heal() => _cut.Clear();

    public void Heal(ServerId one, ServerId other)
    {
        _cut.Remove((one, other));
        _cut.Remove((other, one));
    }

    /// <summary>Drops matching messages from now on.</summary>
    public void LoseOnTheWay(Func<RaftMessage, bool> which) => _isLost = which;

    public void Propose(ServerId id, params long[] requests) =>
        Step(id, new Propose(Now, [.. requests.Select(request => new Proposal(R(request), Put($"value {request}"), Forwarded: false))]));

    public void Read(ServerId id, long request, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        Step(id, new Read(Now, R(request), Forwarded: false) { Consistency = consistency });

    public void Change(ServerId id, long request, params MemberChange[] changes) =>
        Step(id, new ChangeMembers(Now, R(request), changes, Forwarded: false));

    public void Transfer(ServerId id, long request, ServerId? target = null) =>
        Step(id, new TransferLeadership(Now, R(request), target, Forwarded: false));

    public void Form(ServerId id, params ServerId[] absent) => Step(id, new FormCluster(Now, absent));

    public void DiskIsFull(ServerId id, bool isFull = true) => Step(id, new DiskSpaceChanged(Now, isFull));

    /// <summary>Delivers messages, including those that they trigger, until none is left or the limit is reached.</summary>
    public void Settle(int bound = 10_000)
    {
        while (Bag.Count > 0)
        {
            Assert.True(bound-- > 0, $"still talking: {Bag[0]}");
            DeliverAt(0);
        }
    }

    /// <summary>Delivers the oldest message in flight, if there is one.</summary>
    public void DeliverNext()
    {
        if (Bag.Count > 0)
        {
            DeliverAt(0);
        }
    }

    /// <summary>Delivers the matching messages that are in the bag now, but not those that they trigger.</summary>
    public void Deliver(Func<RaftMessage, bool> which)
    {
        foreach (var message in Bag.Where(which).ToArray())
        {
            DeliverAt(Bag.IndexOf(message));
        }
    }

    public void Drop(Func<RaftMessage, bool> which) => Bag.RemoveAll(message => which(message));

    public void DropAll() => Bag.Clear();

    /// <summary>Counts how often each server rejects an AppendEntries from now on.</summary>
    public IReadOnlyDictionary<ServerId, int> CountRefusals()
    {
        var refusals = _nodes.Keys.ToDictionary(id => id, _ => 0);
        _onDelivery = message => refusals[message.From] += message is AppendEntriesReply { Success: false } ? 1 : 0;
        return refusals;
    }

    /// <summary>Delivers a message to its recipient, whether or not it is in the bag.</summary>
    public void Hand(RaftMessage message)
    {
        _onDelivery?.Invoke(message);
        var input = new MessageReceived(Now, message)
        {
            Incarnation = _senders.GetValueOrDefault(message).Incarnation,
            History = _senders.GetValueOrDefault(message).History,
        };
        Step(message.To, input);
    }

    public void Pass(TimeSpan time) => Now += time;

    /// <summary>Advances the clock by an election timeout, and lets only this server campaign.</summary>
    public void ElectionTimeout(ServerId id)
    {
        Pass(_optionsOf(id).ElectionTimeoutMax);
        Step(id, new TimerElapsed(Now, RaftTimer.Election));
    }

    public void HeartbeatTimeout(ServerId id)
    {
        Pass(_optionsOf(id).HeartbeatInterval);
        Step(id, new TimerElapsed(Now, RaftTimer.Heartbeat));
    }

    /// <summary>Advances the clock. Timers fire when they are due, and messages arrive instantly.</summary>
    public void RunFor(TimeSpan time)
    {
        var end = Now + time;
        Settle();
        while (NextTimer() is { } next && next.Due <= end)
        {
            Now = next.Due > Now ? next.Due : Now;
            _nodes[next.Server].Timers.Remove(next.Timer);
            Step(next.Server, new TimerElapsed(Now, next.Timer));
            Settle();
        }

        Now = end;
    }

    /// <summary>The leaders of the highest term that any server has seen.</summary>
    public IEnumerable<ServerId> Leaders()
    {
        var latest = Servers.Max(server => server.CurrentTerm);
        return Servers.Where(server => server.Role == RaftRole.Leader && server.CurrentTerm == latest).Select(server => server.Id);
    }

    /// <summary>The server campaigns, and all resulting messages are delivered.</summary>
    public void Elect(ServerId id)
    {
        ElectionTimeout(id);
        Settle();
        Assert.Equal(RaftRole.Leader, this[id].Role);
    }

    /// <summary>The server campaigns until it has caught up with the others' terms and is elected.</summary>
    public void ElectEventually(ServerId id)
    {
        for (var attempts = 0; this[id].Role != RaftRole.Leader; attempts++)
        {
            Assert.True(attempts < 10, $"{id} cannot be elected");
            ElectionTimeout(id);
            Settle();
        }
    }

    /// <summary>Starts a server that is down, from the state on its disk.</summary>
    public void Start(ServerId id)
    {
        var node = _nodes[id];
        var seed = (_seed * 1000) + id.Value[^1];
        node.Core = new RaftServer(
            id, node.Members.Members, node.Replay(), _optionsOf(id), seed, node.Incarnation, newHistory: 1 + Now.Ticks);
        Step(id, new Started(Now));
    }

    /// <summary>Gives a server an input, and then the inputs that its shell produces in response to the effects.</summary>
    public void Step(ServerId id, RaftInput input)
    {
        var node = _nodes[id];
        var inputs = new Queue<RaftInput>([input]);
        while (inputs.TryDequeue(out var next))
        {
            List<RaftInput> results = [];
            var former = node.Server!.Role;
            foreach (var effect in node.Core!.Step(next))
            {
                Interpret(node, effect, results);
                CarriedOut?.Invoke(node, effect, former);
            }

            Write(node).ForEach(inputs.Enqueue);
            results.ForEach(inputs.Enqueue);
            Stepped?.Invoke();
        }
    }

    private (TimeSpan Due, ServerId Server, RaftTimer Timer)? NextTimer()
    {
        var timers =
            from node in _nodes
            where node.Value.Server is not null
            from timer in node.Value.Timers
            orderby timer.Value, node.Key, timer.Key
            select ((TimeSpan, ServerId, RaftTimer)?)(timer.Value, node.Key, timer.Key);
        return timers.FirstOrDefault();
    }

    private void DeliverAt(int position)
    {
        var message = Bag[position];
        Bag.RemoveAt(position);
        var isLost = IsCut(message) || _isLost(message);
        if (!isLost && _nodes.TryGetValue(message.To, out var node) && node.Server is not null)
        {
            Hand(message);
        }
    }

    private void Send(ScriptedNode node, RaftMessage message)
    {
        _senders[message] = (node.Incarnation, node.Server!.History);
        Bag.Add(message);
    }

    private List<Persisted> Write(ScriptedNode node)
    {
        List<Persisted> written = [];
        while (!node.DiskIsStalled && node.Unwritten.TryDequeue(out var persist))
        {
            node.Journal.Add(persist.Events);
            written.Add(new Persisted(Now, persist.Sequence));
        }

        return written;
    }
}
