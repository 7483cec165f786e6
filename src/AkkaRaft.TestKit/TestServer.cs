using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Server.Host;
using AkkaRaft.Wire;

namespace AkkaRaft.TestKit;

/// <summary>One server of a test cluster, across its crashes and restarts.</summary>
internal sealed class TestServer
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>How long to wait before retrying a status request. A server that is stopping drops these requests.</summary>
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(250);

    private readonly int _seed;
    private readonly IActorRef _relay;
    private Task? _stopped;

    public TestServer(ServerId id, ActorSystem system, TestNetwork network, int seed)
    {
        Id = id;
        _seed = seed;
        Journal = TestJournal.StoreOf(system, id.Value);
        _relay = system.ActorOf(Props.Create(() => new Relay(this, network, "")), SpecConfiguration.RelayName(id));
    }

    public ServerId Id { get; }

    public JournalStore Journal { get; }

    public StateMachineRecord Record { get; } = new();

    public IActorRef? Raft { get; private set; }

    public RaftStatus? Status { get; private set; }

    public string Address => SpecConfiguration.RelayAddress(Id);

    public int Starts { get; private set; }

    /// <summary>True if the server has no disk work pending, or if the test has stalled or delayed the server's writes.</summary>
    public bool IsAtRest =>
        Status is not { Down: null } status || (status.PendingWrites == 0 && !WorksOnSnapshot(status)) || Journal.HeldWrites > 0;

    /// <summary>The server's actor name. It changes with each start, because a stopped actor's name may not be free yet.</summary>
    private string NameOfStart => $"raft-{Id.Value}-{Starts}";

    public void Start(ActorSystem system, RaftSettings settings, ServerHooks hooks, Func<IStateMachine> stateMachine, bool comparesStates)
    {
        Starts++;

        // Each server and each start needs its own random numbers. The two primes keep the seeds of different tests and starts apart.
        var seedOfStart = (ulong)((_seed * 1_000_003) + (Starts * 7919));
        var seed = seedOfStart + (ulong)Id.Value.Sum(character => character);
        var ids = new Random((int)seed);
        hooks = hooks with { Seed = () => seed, NewId = () => ids.NextInt64(1, SessionLimits.HighestId) };
        var code = Record.Code ?? stateMachine;
        Raft = AkkaRaft.Raft.Start(system, Create, new SingleServerHost(settings) { Hooks = hooks }, NameOfStart);

        IStateMachine Create()
        {
            var check = new DeterminismCheck(code, new PayloadCodec(system, settings.AllowJsonPayloads));
            Record.Checks.Enqueue(check);
            return RecordingStateMachine.Around(code(), Record, comparesStates ? check : null);
        }
    }

    public async Task Crash(ActorSystem system)
    {
        var raft = Raft ?? throw new RaftTestException($"{Id} is not running.");
        Raft = null;
        Status = null;
        system.Stop(raft);
        Record.OnStopped();
        Journal.LoseHeldWrites();
        await raft.WatchAsync().WaitAsync(Patience).ConfigureAwait(false);
    }

    public void Stop() => _stopped = AkkaRaft.Raft.StopAsync(Raft ?? throw new RaftTestException($"{Id} is not running."));

    /// <summary>Fetches the status. The server replies only after it has processed the messages already in its mailbox.</summary>
    public async Task RefreshStatus(SpecClient client)
    {
        var deadline = DateTime.UtcNow + Patience;
        while (Raft is { } raft)
        {
            var answer = client.Status(raft, withDigest: !Record.IsHeld);
            await ((Task)answer.WaitAsync(AskAgainAfter)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (answer.IsCompleted)
            {
                Status = await answer.ConfigureAwait(false);
                return;
            }

            if (_stopped is { IsCompletedSuccessfully: true })
            {
                _stopped = null;
                Raft = null;
                Status = null;
                Record.OnStopped();
                return;
            }

            if (DateTime.UtcNow > deadline)
            {
                throw new RaftTestException($"{Id} has not answered for {Patience.TotalSeconds} s.");
            }
        }
    }

    /// <summary>Completes when both relays have passed on the messages that are already in their mailboxes.</summary>
    public Task DrainRelays()
    {
        var drained = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _relay.Tell(new Drain(drained), ActorRefs.NoSender);
        return drained.Task.WaitAsync(Patience);
    }

    public string Describe() => Status is { } status
        ? $"{status.Role} in term {status.Term}, leader {status.Leader?.Value ?? "unknown"}, last {status.LastLogIndex}, "
            + $"commit {status.CommitIndex}, applied {status.LastApplied}{(status.Down is { } down ? $", down: {down}" : "")}"
        : "crashed";

    /// <summary>A capture that is queued after a failed or held entry does no work. It waits for virtual time to pass.</summary>
    private static bool WorksOnSnapshot(RaftStatus status) => status.SnapshotWork > 0 && status.LastApplied >= status.CommitIndex;

    private sealed record Drain(TaskCompletionSource Drained) : INoSerializationVerificationNeeded;

    /// <summary>Gives the server an address that survives restarts. Clients use the relay; peers use its child actor.</summary>
    private sealed class Relay : ReceiveActor
    {
        public Relay(TestServer server, TestNetwork network, string child)
        {
            if (child.Length == 0)
            {
                var forPeers = Context.ActorOf(Props.Create(() => new Relay(server, network, "/server")), "server");
                Receive<Drain>(forPeers.Forward);
            }
            else
            {
                Receive<Drain>(drain => drain.Drained.SetResult());
            }

            ReceiveAny(message =>
            {
                Context.ActorSelection($"/user/{server.NameOfStart}{child}").Tell(message, Sender);
                network.CountMessage();
            });
        }
    }
}
