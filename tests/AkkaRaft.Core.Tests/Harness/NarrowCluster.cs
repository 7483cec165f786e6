using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests.Harness;

/// <summary>Three servers in virtual time, with the default timeouts. Each has one uplink, which sends its messages one by one.</summary>
internal sealed class NarrowCluster
{
    public static readonly ProtocolOptions Options = new()
    {
        ElectionTimeoutMin = TimeSpan.FromMilliseconds(600),
        ElectionTimeoutMax = TimeSpan.FromSeconds(1),
        HeartbeatInterval = TimeSpan.FromMilliseconds(100),
        MaxCommandBytes = 2 << 20,
    };

    private const int HeaderBytes = 200;

    private readonly PriorityQueue<Action, (TimeSpan Due, long Number)> _events = new();
    private readonly Dictionary<ServerId, RaftServer> _servers = [];
    private readonly Dictionary<ServerId, TimeSpan> _busyUntil = [];
    private readonly Dictionary<(ServerId, RaftTimer), TimeSpan> _timers = [];
    private readonly int _latestFormat;
    private long _scheduled;

    /// <summary>Starts the servers, and waits for a leader.</summary>
    public NarrowCluster(double megabitsPerSecond, int latestFormat = ClusterFormat.Latest)
    {
        MegabitsPerSecond = megabitsPerSecond;
        _latestFormat = latestFormat;
        foreach (var (number, id) in Members(3).Members.Index())
        {
            _servers[id] = new RaftServer(id, [], Disk(Members(3)), Options, seed: (ulong)number + 1);
            Step(id, new Started(Now));
        }

        RunUntil(() => Now > TimeSpan.FromSeconds(3));
        Leader = _servers.Single(server => server.Value.View.Role == RaftRole.Leader).Key;
        Campaigns = 0;
        Sent.Clear();
    }

    public double MegabitsPerSecond { get; set; }

    public TimeSpan Latency { get; set; } = TimeSpan.FromMilliseconds(1);

    public TimeSpan Sync { get; set; } = TimeSpan.FromMilliseconds(2);

    public Func<RaftMessage, bool> Drops { get; set; } = _ => false;

    /// <summary>The server that takes no further steps. What it has sent still arrives.</summary>
    public ServerId? Frozen { get; set; }

    public TimeSpan Now { get; private set; }

    /// <summary>The first leader.</summary>
    public ServerId Leader { get; }

    /// <summary>How often a server has changed its role, term or leader since then.</summary>
    public int Campaigns { get; private set; }

    public List<RaftMessage> Sent { get; } = [];

    /// <summary>The commands that each server has applied.</summary>
    public List<(ServerId Server, EntryPayload Payload)> Applied { get; } = [];

    public List<TimeSpan> ReadsServedAt { get; } = [];

    /// <summary>The bytes of commands that were sent, including repeats.</summary>
    public long SentBytes => Sent.Sum(BytesOf);

    public bool HasNewLeader => _servers.Any(server => server.Key != Leader && server.Value.View.Role == RaftRole.Leader);

    public void Propose(EntryPayload command) => Step(Leader, new Propose(Now, [new Proposal(R(++_scheduled), command, Forwarded: false)]));

    public void Read() => Step(Leader, new Read(Now, R(++_scheduled), Forwarded: false));

    /// <summary>Returns how long it took until the condition held.</summary>
    public TimeSpan RunUntil(Func<bool> condition)
    {
        var start = Now;
        while (!condition())
        {
            Assert.True(_events.TryDequeue(out var action, out var next) && next.Due - start < TimeSpan.FromMinutes(2), "It never holds.");
            Now = next.Due;
            action();
        }

        return Now - start;
    }

    private static long BytesOf(RaftMessage message) =>
        (message as AppendEntries)?.Carried.Sum(entry => EntryPart.DataOf(entry).Length) ?? 0;

    private void At(TimeSpan due, Action action) => _events.Enqueue(action, (due, ++_scheduled));

    private void Step(ServerId id, RaftInput input)
    {
        foreach (var effect in id == Frozen ? [] : _servers[id].Step(input))
        {
            CarryOut(id, effect);
        }
    }

    private void CarryOut(ServerId id, RaftEffect effect)
    {
        switch (effect)
        {
            case Send send:
                Transmit(send.Message);
                break;
            case Persist persist:
                At(Now + Sync, () => Step(id, new Persisted(Now, persist.Sequence)));
                break;
            case SetTimer timer:
                _timers[(id, timer.Timer)] = Now + timer.After;
                At(Now + timer.After, () => Fire(id, timer.Timer));
                break;
            case Apply apply:
                var commands = apply.Entries.Where(entry => entry.Payload is Command or SessionCommand);
                Applied.AddRange(commands.Select(entry => (id, entry.Payload)));
                At(Now, () => Step(id, new Applied(Now, apply.Entries[^1].Index)));
                break;
            case Serve:
                ReadsServedAt.Add(Now);
                break;
            case RoleChanged:
                Campaigns++;
                break;
        }
    }

    private void Fire(ServerId id, RaftTimer timer)
    {
        if (_timers.TryGetValue((id, timer), out var due) && due == Now)
        {
            _timers.Remove((id, timer));
            Step(id, new TimerElapsed(Now, timer));
        }
    }

    private void Transmit(RaftMessage message)
    {
        Sent.Add(message);
        var begins = new[] { Now, _busyUntil.GetValueOrDefault(message.From) }.Max();
        var ends = begins + TimeSpan.FromMicroseconds(8 * (HeaderBytes + BytesOf(message)) / MegabitsPerSecond);
        _busyUntil[message.From] = ends;
        if (!Drops(message))
        {
            At(ends + Latency, () => Step(message.To, new MessageReceived(Now, message) { LatestFormat = _latestFormat }));
        }
    }
}
