using System.Collections;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

/// <summary>
/// Loads a state into the simulator's world, runs one step of one server there, and numbers the result. So a search has the same shell
/// and the same invariants as a seed.
/// </summary>
internal sealed class StepRunner
{
    /// <summary>The roots of images, what is not state, and immutable values that are quicker to look up than to copy.</summary>
    public static readonly Type[] SharedTypes =
    [
        typeof(World), typeof(SimulatedServer), typeof(Histories), typeof(Attempt),
        typeof(Trace), typeof(StepChange), typeof(ActingWorkload), typeof(ServersOnDemand),
        typeof(ProtocolOptions), typeof(ClusterConfiguration), typeof(LogEntry), typeof(EntryPayload), typeof(SnapshotMetadata),
    ];

    private const int Unknown = -1;

    /// <summary>The search makes all choices, so each random generator starts from zero in each step.</summary>
    private readonly Archive _archive = new(SharedTypes, zeroed: [typeof(SimulationRandom), typeof(SeededRandom)]);

    private readonly Numbering<byte[]> _serverImages = Numbering.OfBytes();
    private readonly Numbering<byte[]> _invariantImages = Numbering.OfBytes();
    private readonly Numbering<byte[]> _messageImages = Numbering.OfBytes();
    private readonly List<ServerFacts> _facts = [];
    private readonly List<SimulatedEvent> _messages = [];
    private readonly SearchBounds _bounds;
    private readonly World _world;
    private readonly SearchedServer[] _servers;
    private readonly object[] _invariantRoots;
    private readonly byte[] _worldImage;

    /// <summary>The state that the world is to have, and the parts that it has. Loads take most of a search's time.</summary>
    private ClusterState _wanted;
    private ClusterState _loaded;

    private int _stepping;
    private bool _hasReadOthers;

    public StepRunner(SearchBounds bounds)
    {
        _bounds = bounds;
        _world = bounds.Stage.World;
        _servers = [.. _world.Servers.Select(server => new SearchedServer(_world, server))];
        _invariantRoots = [_world.Histories, .. _world.Attempts];
        FirstMessages = TakeEvents();
        for (var index = 0; index < _servers.Length; index++)
        {
            _loaded.Servers[index] = Save(_servers[index]);
        }

        _loaded.Invariants = _invariantImages.NumberOf(_archive.Save(_invariantRoots));
        First = _loaded;

        // An invariant asks whether the run has lost disks. The answer must not depend on the order of the search.
        _world.Statistics.Wipes += bounds.Choices.Count(choice => choice.Name == Choice.LostDisk.Name);
        _world.Servers = new ServersOnDemand(this);
        _worldImage = _archive.Save(_world);
        _archive.Load(_worldImage, _world);
    }

    /// <summary>The first state, without its messages.</summary>
    public ClusterState First { get; }

    public Sent[] FirstMessages { get; }

    /// <summary>How many steps have really run.</summary>
    public long Steps { get; private set; }

    public bool IsUp(int server) => _facts[server].IsUp;

    public bool IsPossible(int server, int choice) => _facts[server].Choices[choice];

    public StepResult Deliver(in ClusterState state, int index, int message) =>
        Run(state, index, each => each.Server.Receive(_messages[message]));

    public StepResult Run(in ClusterState state, int index, Action<SearchedServer> step)
    {
        Steps++;
        Load(state, index);
        _stepping = index;
        _hasReadOthers = false;
        step(_servers[index]);
        var sent = TakeEvents();
        _loaded.Servers[index] = Save(_servers[index]);
        _loaded.Invariants = _invariantImages.NumberOf(_archive.Save(_invariantRoots));
        return new StepResult(_loaded.Servers[index], _loaded.Invariants, sent, _hasReadOthers);
    }

    /// <summary>Lets time run from a state without messages, and throws if the cluster does not recover.</summary>
    public void RequireRecovery(in ClusterState state)
    {
        foreach (var server in _servers)
        {
            Load(state, server.Server.Index);
            server.Release();
        }

        DeadEnds.RequireRecovery(_world, _bounds);
        Reset();
    }

    private void Reset()
    {
        _archive.Load(_worldImage, _world);
        _loaded.Invariants = Unknown;
        _loaded.Servers[..].Fill(Unknown);
    }

    private void Load(in ClusterState state, int index)
    {
        _wanted = state;
        if (_loaded.Invariants != state.Invariants)
        {
            _archive.Load(_invariantImages[state.Invariants], _invariantRoots);
            _loaded.Invariants = state.Invariants;
        }

        // Even the right state must be loaded, to reset its random generators.
        _loaded.Servers[index] = Unknown;
        ServerAt(index);
    }

    private SimulatedServer ServerAt(int index)
    {
        var searched = _servers[index];
        _hasReadOthers |= index != _stepping;
        if (_loaded.Servers[index] != _wanted.Servers[index])
        {
            _archive.Load(_serverImages[_wanted.Servers[index]], searched, searched.Server);
            _loaded.Servers[index] = _wanted.Servers[index];
        }

        return searched.Server;
    }

    private int Save(SearchedServer searched)
    {
        searched.Normalize();
        var number = _serverImages.NumberOf(_archive.Save(searched, searched.Server));
        if (number == _facts.Count)
        {
            var choices = _bounds.Choices
                .Select(choice => choice.Servers.Contains(searched.Server.Index + 1) && choice.IsPossible(searched));
            _facts.Add(new ServerFacts(searched.Server.IsUp, [.. choices]));
        }

        return number;
    }

    /// <summary>Empties the world's queue, and returns the messages. A server's own events wait for their choice, or happen now.</summary>
    private Sent[] TakeEvents()
    {
        List<Sent> sent = [];
        while (_world.TryTakeEvent(out var next, out var delay))
        {
            switch (next)
            {
                case { Payload: Envelope envelope }:
                    sent.Add(Number(next, envelope.Message.From));
                    break;
                case { Payload: StateReport report }:
                    sent.Add(Number(next, report.From));
                    break;
                case { Kind: EventKind.ClientAnswer or EventKind.ForwardedRequest or EventKind.Disconnected }:
                    // The invariants checked an answer when it was sent. The other two are dropped, which is allowed.
                    break;
                case var _ when Waits(next):
                    _servers[next.Target].Add(next, delay);
                    break;
                default:
                    _servers[next.Target].Server.Receive(next);
                    break;
            }
        }

        return [.. sent];
    }

    private bool Waits(SimulatedEvent next) => next.Kind is EventKind.Timer or EventKind.StartCheckTimeout
        || _bounds.Choices.Any(choice => choice.Finishes == next.Kind && choice.Servers.Contains(next.Target + 1));

    private Sent Number(SimulatedEvent arrival, ServerId from)
    {
        var number = _messageImages.NumberOf(_archive.Save(arrival));
        if (number == _messages.Count)
        {
            _messages.Add(arrival);
        }

        return new Sent(ClusterState.LinkOf(_world.IndexOf(from), arrival.Target), number);
    }

    private sealed record ServerFacts(bool IsUp, bool[] Choices);

    /// <summary>Loads another server only if an invariant looks at it, which few steps need.</summary>
    private sealed class ServersOnDemand(StepRunner runner) : IReadOnlyList<SimulatedServer>
    {
        public int Count => ClusterState.ServerCount;

        public SimulatedServer this[int index] => runner.ServerAt(index);

        public IEnumerator<SimulatedServer> GetEnumerator() => Enumerable.Range(0, Count).Select(runner.ServerAt).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}

/// <summary>The result of one step of a server.</summary>
/// <param name="Server">Its next state.</param>
/// <param name="Invariants">The next state of the invariants.</param>
/// <param name="Sent">Its messages.</param>
/// <param name="HasReadOthers">Whether an invariant has looked at another server, so that the result holds only with those.</param>
internal readonly record struct StepResult(int Server, int Invariants, Sent[] Sent, bool HasReadOthers);

internal readonly record struct Sent(int Link, int Message);
