using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.Server;
using AkkaRaft.TestKit.Time;
using AkkaRaft.Wire;

namespace AkkaRaft.TestKit;

/// <summary>One server of a test cluster, across its crashes and restarts. Its methods run on the actors' thread.</summary>
internal sealed class TestServer
{
    private readonly ActorSystem _system;
    private readonly int _seed;
    private readonly ClusterTrace _trace;
    private readonly MarkSlot _mark = new();
    private StatusSources _sources = new();
    private StateMachineHold? _hold;
    private Position? _checked;

    public TestServer(ServerId id, ActorSystem system, int seed, ClusterTrace trace, StateMachineRecord record)
    {
        Id = id;
        _system = system;
        _seed = seed;
        _trace = trace;
        Journal = TestJournal.StoreOf(system, id.Value);
        Record = record;
        system.ActorOf(Props.Create(() => new Relay(this, false)), SpecConfiguration.RelayName(id));
    }

    public ServerId Id { get; }

    public JournalStore Journal { get; }

    public StateMachineRecord Record { get; }

    public IActorRef? Raft { get; private set; }

    public RaftStatus? Status { get; private set; }

    public LogIndex DurableIndex => _sources.DurableIndex?.Invoke() ?? LogIndex.Zero;

    public string Address => SpecConfiguration.RelayAddress(Id);

    public int Starts { get; private set; }

    /// <summary>The server's actor name. It changes with each start, so that a message to an earlier start is lost.</summary>
    public string Name { get; private set; } = "not-started";

    public void Start(RaftSettings settings, ServerHooks hooks, Func<IStateMachine> stateMachine, bool comparesStates)
    {
        if (Raft is not null)
        {
            throw new RaftTestException($"{Id} is still running. Call Crash or Stop first.");
        }

        Starts++;
        Name = $"raft-{Id.Value}-{Starts}";
        _sources = new StatusSources();
        _trace.Tell(Id.Value, "starts");

        // Each server and each start needs its own random numbers. The two primes keep the seeds of different tests and starts apart.
        var seedOfStart = (ulong)((_seed * 1_000_003) + (Starts * 7919));
        var seed = seedOfStart + (ulong)Id.Value.Sum(character => character);
        var ids = SeededQueue.RandomOf(_seed, Name);
        hooks = hooks with
        {
            Seed = () => seed,
            NewId = () => ids.NextInt64(1, SessionLimits.HighestId),
            OnStep = (input, effects) => _trace.OnStep(Id, input, effects),
            WantsExplanations = true,
            Status = _sources,
            Observer = Record,
        };
        var code = Record.Factory ?? stateMachine;
        Record.ComparesStates = comparesStates;
        Raft = ConfiguredServer.CreateActor(_system, Create, new ServerSetup(settings) { Hooks = hooks, Mark = _mark }, Name);

        IStateMachine Create()
        {
            var check = new DeterminismCheck(code, new PayloadCodec(_system, settings.AllowJsonPayloads));
            Record.Checks.Enqueue(check);
            return RecordingStateMachine.Around(code, Record, comparesStates ? check : null);
        }
    }

    public void Crash()
    {
        _system.Stop(Running());
        _trace.Tell(Id.Value, "crashes");
    }

    public void Stop()
    {
        Running().Tell(new StopGracefully(), ActorRefs.NoSender);
        _trace.Tell(Id.Value, "is told to stop");
    }

    public void HoldStateMachine() => _hold ??= new StateMachineHold();

    public void ReleaseStateMachine()
    {
        _hold?.Release();
        _hold = null;
    }

    public bool HoldsBack(SeededDispatcher.Delivery delivery) => _hold?.TryHold(delivery, Name) == true;

    /// <summary>Updates the server's status. Call this when the actors are idle.</summary>
    public void ReadStatus()
    {
        if (Raft is not null && _sources.Supervisor is null)
        {
            OnStopped();
        }

        var status = _sources.Server?.Invoke();
        var current = status is null || _hold is not null ? status : _sources.StateMachine!(status);
        current ??= _sources.Supervisor?.Invoke();
        if (current?.DownReason is { } why && Status?.DownReason is null)
        {
            _trace.Tell(Id.Value, $"is down: {why}");
        }

        Status = current;
    }

    /// <summary>Whether anything that the invariants look at has changed since the last call. Most events are only heartbeats.</summary>
    public bool TakeChange()
    {
        var before = _checked;
        _checked = Status is { } status
            ? new Position(
                Starts, status.DownReason, status.Role, status.Term, status.LastLogIndex, status.CommitIndex, status.LastApplied,
                status.Digest, Journal.HighestSequenceNr)
            : null;
        return _checked is not null && _checked != before;
    }

    public string Describe() => Status is { } status
        ? $"{status.Role} in term {status.Term}, leader {status.Leader?.Value ?? "unknown"}, last {status.LastLogIndex}, "
            + $"commit {status.CommitIndex}, applied {status.LastApplied}{(status.DownReason is { } down ? $", down: {down}" : "")}"
        : "crashed";

    private IActorRef Running() => Raft ?? throw new RaftTestException($"{Id} is not running.");

    private void OnStopped()
    {
        Raft = null;
        _hold = null;
        Journal.LoseHeldWrites();
    }

    private readonly record struct Position(
        int Starts, string? DownReason, RaftRole Role, Term Term, LogIndex Last, LogIndex Commit, LogIndex Applied, string? Digest,
        long Records);

    /// <summary>Gives the server an address that survives restarts. Clients use the relay; peers use its child actor.</summary>
    private sealed class Relay : UntypedActor
    {
        private readonly TestServer _server;
        private readonly bool _isForPeers;
        private string? _name;
        private ActorSelection? _target;

        public Relay(TestServer server, bool isForPeers)
        {
            _server = server;
            _isForPeers = isForPeers;
            if (!isForPeers)
            {
                Context.ActorOf(Props.Create(() => new Relay(server, true)), "server");
            }
        }

        protected override void OnReceive(object message)
        {
            if (_name != _server.Name)
            {
                _name = _server.Name;
                _target = Context.ActorSelection(_isForPeers ? $"/user/{_name}/server" : $"/user/{_name}");
            }

            _target!.Tell(message, Sender);
        }
    }
}
