using System.Runtime.ExceptionServices;
using Akka.Actor;
using Akka.TestKit;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.Server;
using AkkaRaft.Settings;
using AkkaRaft.StateMachines;
using AkkaRaft.TestKit.Time;
using AkkaRaft.Wire;

namespace AkkaRaft.TestKit;

/// <summary>
/// Runs real servers in one process, with journals that survive crashes and a network that the test controls. Virtual time advances only
/// while the test waits. The actors take one message at a time, in an order that follows from the seed, so one seed gives one run. Whenever
/// they are idle, the kit checks Raft's invariants.
/// </summary>
/// <remarks>
/// With xunit, derive from <c>RaftTestKit</c> in AkkaRaft.TestKit.Xunit2 or AkkaRaft.TestKit.Xunit. With another framework, derive from
/// this class, use a new instance for each test, and dispose of it afterwards.
/// </remarks>
public abstract class RaftTestKitBase : VirtualTimeTestKit
{
    /// <summary>How long before a timer the clock's jump ends.</summary>
    /// <remarks>A leader looks at its clock once a second, and then sets an alarm for a timer that is near.</remarks>
    private static readonly TimeSpan RunUp = 1.5 * StateMachineDriver.Interval;

    private readonly Dictionary<ServerId, TestServer> _servers;
    private readonly ClusterInvariants _invariants = new();
    private readonly Func<IStateMachine> _stateMachine;
    private readonly Dictionary<Func<IStateMachine>, long> _builds = [];
    private readonly SpecClient _client;
    private readonly List<RaftClient> _clients = [];
    private readonly List<IActorRef> _others = [];
    private readonly List<RaftEventHandler> _handlers = [];
    private readonly EventTap _events;
    private readonly ClusterTrace _trace;
    private readonly ClientLinks _links;
    private readonly ThrownExceptions _exceptions = new();
    private readonly int _founders;
    private readonly string? _snapshotRoot;
    private bool _hasStarted;
    private bool _expectsDivergence;

    /// <summary>The first check that has failed during a wait. The spec may have caught it, for example in <c>AwaitAssert</c>.</summary>
    private Exception? _violation;

    /// <summary>Creates a cluster. Its servers start the first time the test waits for something.</summary>
    /// <param name="assertions">Reports failed expectations to the test framework.</param>
    /// <param name="servers">The number of servers, named node1, node2 and so on.</param>
    /// <param name="stateMachine">
    /// Creates a state machine. The default echoes each command. With <c>RaftPersistence.CreateStateMachine</c>, the spec's persistent
    /// actors keep their events in this cluster.
    /// </param>
    /// <param name="config">HOCON overrides, such as <c>akka-raft.snapshot-entries = 10</c>.</param>
    /// <param name="seed">The seed for election timeouts, network faults and the order of messages.</param>
    /// <param name="joining">The number of extra servers that wait to be added.</param>
    /// <param name="snapshots">Whether servers take snapshots, in temporary folders.</param>
    protected RaftTestKitBase(
        ITestKitAssertions assertions,
        int servers = 3,
        Func<IStateMachine>? stateMachine = null,
        string config = "",
        int seed = 1,
        int joining = 0,
        bool snapshots = false)
        : base(assertions, SpecConfiguration.Of(servers, joining, config, stateMachine))
    {
        _founders = servers;
        _snapshotRoot = snapshots ? Directory.CreateTempSubdirectory("akkaraft-spec-").FullName : null;
        Raft.Prepare(Sys);
        _stateMachine = stateMachine ?? (() => new EchoStateMachine());
        CurrentSeed = seed;
        Scheduler.SeedIds(seed);
        var codec = new PayloadCodec(Sys, new SettingsReader(Sys.Settings.Config).Switch("akka-raft.allow-json-payloads"));
        _client = new SpecClient(Sys, Scheduler.Thread, codec);
        Servers = [.. SpecConfiguration.Names(servers + joining)];
        _trace = new ClusterTrace(Scheduler, Servers, codec);
        _events = new EventTap(codec, _trace);
        Network = new TestNetwork(Scheduler, Servers, seed, _trace);
        _servers = Servers.ToDictionary(
            id => id, id => new TestServer(id, Sys, seed, _trace, new StateMachineRecord(id, _trace, _events, _exceptions)));
        _links = new ClientLinks(Network, _servers);
        Scheduler.HoldsBack = HoldsBack;
    }

    /// <summary>How to run the test again with this seed.</summary>
    internal string Replay { get; init; } = "run the test again.";

    /// <summary>The seed of this run. Use it for the test's own random choices too: <c>new Random(CurrentSeed)</c>.</summary>
    protected int CurrentSeed { get; }

    /// <summary>The servers' names, in order.</summary>
    protected IReadOnlyList<ServerId> Servers { get; }

    /// <summary>The network between the servers, and to their clients.</summary>
    protected TestNetwork Network { get; }

    /// <summary>The servers' contact points.</summary>
    protected IReadOnlyList<string> ContactPoints => [.. _servers.Values.Select(server => server.Address)];

    /// <summary>
    /// Whether to check, at the end of a test, that all servers had the same state and that the state machine is deterministic. The check
    /// applies the commands again to new instances, so turn it off if your state machine has side effects.
    /// </summary>
    protected virtual bool ComparesStates => true;

    /// <summary>The servers' clock, from which a state machine gets its <c>Now</c>. It starts on 1 January 2000.</summary>
    protected DateTimeOffset UtcNow => Sys.Scheduler.Now;

    /// <summary>A server's disk.</summary>
    protected JournalStore Journal(ServerId server) => _servers[server].Journal;

    /// <summary>The folder of a server's snapshots.</summary>
    protected string SnapshotFolder(ServerId server) =>
        Path.Combine(_snapshotRoot ?? throw new RaftTestException("Snapshots are off. Create the kit with snapshots: true."), server.Value);

    /// <summary>Returns a server's status as of the last time the cluster was idle.</summary>
    protected RaftStatus Status(ServerId server) =>
        _servers[server].Status ?? throw new RaftTestException($"{server} has not started, or has crashed.");

    /// <summary>The commands that a server has applied since it last started.</summary>
    protected IReadOnlyList<AppliedCommand> Applied(ServerId server) => _servers[server].Record.Applied;

    /// <summary>The server's actor, which accepts client requests.</summary>
    protected IActorRef RaftOf(ServerId server) => _servers[server].Raft ?? throw new RaftTestException($"{server} is not running.");

    /// <summary>
    /// Fills a server's log before the server starts, with one entry for each of the given terms. Call this method for every initial
    /// member, because a server without data cannot vote until the others admit it.
    /// </summary>
    protected void PrepareLog(ServerId server, Term currentTerm, params long[] entryTerms)
    {
        const long history = 1;
        var incarnations = Servers.Take(_founders).Select((id, index) => KeyValuePair.Create(id, index + 1L)).ToList();
        var members = new ClusterConfiguration(Servers.Take(_founders), [], [], [], [], incarnations)
        {
            History = history,
            Format = ClusterFormat.Latest,
        };
        List<object> events =
        [
            new JournalOwner(SpecConfiguration.ClusterId, server) { Incarnation = members.Incarnations[server] },
            new Bootstrapped(members),
            new TermAndVote(currentTerm, null, history),
        ];
        if (entryTerms.Length > 0)
        {
            var entries = entryTerms.Select((term, i) => new LogEntry(new LogIndex(i + 1), new Term(term), NoOp.Instance));
            events.Add(new EntriesAppended([.. entries]));
        }

        _servers[server].Journal.Prepare(events);
    }

    /// <summary>
    /// Creates a real client, which contacts all servers by default. Virtual time advances only while the client is idle.
    /// </summary>
    protected RaftClient CreateClient(params string[] contactPoints) => CreateClient(settings => settings, contactPoints);

    /// <summary>Creates a client with modified settings. It contacts all servers by default.</summary>
    protected RaftClient CreateClient(Func<RaftClientSettings, RaftClientSettings> change, params string[] contactPoints)
    {
        SpecContext.Enter(Scheduler.Thread);
        var settings = change(RaftClientSettings.From(Sys.Settings.Config));
        var client = RaftClient.Create(Sys, settings, contactPoints.Length > 0 ? contactPoints : ContactPoints);
        _clients.Add(client);
        return client;
    }

    /// <summary>
    /// Keeps virtual time from advancing until this actor has processed the messages in its mailbox. Only an actor with a dispatcher of its
    /// own needs this.
    /// </summary>
    protected void WaitFor(IActorRef actor)
    {
        if (actor is not ActorRefWithCell { Underlying: ActorCell { Dispatcher: SeededDispatcher } })
        {
            _others.Add(actor);
        }
    }

    /// <summary>Sends each later event of a type to an actor, once, so that the test can wait for it with <c>ExpectMsg</c>.</summary>
    /// <typeparam name="TEvent">An event type, or the base type of several.</typeparam>
    /// <param name="subscriber">The test actor by default.</param>
    protected void SubscribeToEvents<TEvent>(IActorRef? subscriber = null) => _events.Subscribe<TEvent>(subscriber ?? TestActor);

    /// <summary>Gives an event handler to each server that starts from now on. It runs on the actors' thread, and must not block.</summary>
    protected void AddEventHandler<TEvent>(string name, IRaftEventHandler<TEvent> handler)
    {
        _handlers.Add(RaftEventHandler.Create<TEvent>(name, HandleAsync));

        async Task HandleAsync(Published<TEvent> published, CancellationToken cancellation)
        {
            try
            {
                await handler.HandleAsync(published, cancellation).ConfigureAwait(false);
            }
            catch (Exception cause) when (cause is not OperationCanceledException || !cancellation.IsCancellationRequested)
            {
                if (_exceptions.AddOfHandler(name, published.Position, cause))
                {
                    _trace.Tell(name, new HandlerThrew(published.Position, cause));
                }

                throw;
            }
        }
    }

    /// <summary>
    /// Advances virtual time until the state machine or an event handler has thrown an exception of this type, and returns it. Each call
    /// expects one more, oldest first. An exception that the spec does not expect fails it at its end.
    /// </summary>
    /// <remarks>A spec also expects each <see cref="CommandFailedException"/> that <see cref="Await(Task)"/> has thrown at it.</remarks>
    /// <param name="within">The timeout in virtual time. The default is the rest of the enclosing <c>Within</c>, or 30 seconds.</param>
    protected async Task<TException> AwaitException<TException>(TimeSpan? within = null)
        where TException : Exception
    {
        TException? thrown = null;
        await Await(HasThrown, $"a {typeof(TException)} that the spec has not expected yet", within).ConfigureAwait(false);
        return thrown!;

        bool HasThrown()
        {
            thrown = _exceptions.Expect<TException>();
            return thrown is not null;
        }
    }

    /// <summary>Lets the state machine and event handlers throw any number of exceptions of this type, at any time in the spec.</summary>
    protected void AllowExceptions<TException>()
        where TException : Exception => _exceptions.Allow(typeof(TException));

    /// <summary>
    /// Lets minutes or days pass for the state machine. Each timer fires on time, as with <c>Advance</c>, but the servers' clock jumps over
    /// the quiet time between timers. So heartbeats, Akka's timers, leases and client sessions see only a few seconds of it.
    /// </summary>
    protected async Task FastForward(TimeSpan time)
    {
        var end = UtcNow + time;
        await Advance(TimeSpan.Zero).ConfigureAwait(false);
        while (UtcNow < end)
        {
            var next = NextTimer() is { } due && due < end ? due : end;
            if (next - UtcNow > RunUp)
            {
                Scheduler.Shift(next - UtcNow - RunUp);
            }

            await Advance(next - UtcNow).ConfigureAwait(false);
        }
    }

    /// <summary>Sends a command to one server, which may forward it.</summary>
    protected TestRequest Propose(ServerId server, object command) => _client.Propose(RelayOf(server), command);

    /// <summary>Sends a membership change to one server, which may forward it.</summary>
    protected TestRequest ChangeMembers(ServerId server, params IReadOnlyList<MemberChange> changes) =>
        _client.ChangeMembers(RelayOf(server), changes);

    /// <summary>A server's address.</summary>
    protected string AddressOf(ServerId server) => _servers[server].Address;

    /// <summary>Sends a query to one server, which may forward it.</summary>
    protected TestRequest Query(ServerId server, object query) => _client.Query(RelayOf(server), query);

    /// <summary>Stops a server immediately. It loses everything that is not on disk.</summary>
    protected Task Crash(ServerId server) => Act(() =>
    {
        // Requests that the test has just sent race with the crash.
        StartCluster();
        _servers[server].Crash();
        _invariants.Forget(server);
        Settle();
    });

    /// <summary>Stops a server gracefully, like <see cref="Raft.StopAsync"/>.</summary>
    protected Task Stop(ServerId server) => VirtualTime.Run(() =>
    {
        Time.BetweenMessages(Settle);
        Time.BetweenMessages(_servers[server].Stop);
        Time.Await(() => _servers[server].Raft is null, $"{server} to stop", limit: null);
        _invariants.Forget(server);
    });

    /// <summary>Starts a crashed server from its disk.</summary>
    /// <exception cref="RaftTestException">The server is running.</exception>
    protected Task Restart(ServerId server) => Act(() =>
    {
        StartServer(server);
        Settle();
    });

    /// <summary>
    /// Restarts a server with a new state machine factory, which later restarts use too. Each factory counts as another build, so pass the
    /// same delegate for servers that run the same code.
    /// </summary>
    protected async Task Upgrade(ServerId server, Func<IStateMachine> stateMachine)
    {
        await Act(Settle).ConfigureAwait(false);
        if (_servers[server].Raft is not null)
        {
            await Stop(server).ConfigureAwait(false);
        }

        Deploy(server, stateMachine);
        await Restart(server).ConfigureAwait(false);
    }

    /// <summary>
    /// Stops all running servers at the same moment, and restarts all servers with a new state machine factory, as in
    /// <see cref="Upgrade"/>. To replay the log with the new code, <see cref="Crash"/> them first.
    /// </summary>
    /// <remarks>A graceful stop leaves nothing to replay only if the kit has <c>snapshots: true</c>, as a real server has.</remarks>
    protected Task UpgradeAll(Func<IStateMachine> stateMachine) => VirtualTime.Run(() =>
    {
        Time.BetweenMessages(Settle);
        Time.BetweenMessages(() => _servers.Values.Where(server => server.Raft is not null).ToList().ForEach(server => server.Stop()));
        Time.Await(() => _servers.Values.All(server => server.Raft is null), "all servers to stop", limit: null);
        Time.BetweenMessages(() =>
        {
            foreach (var server in Servers)
            {
                _invariants.Forget(server);
                Deploy(server, stateMachine);
                StartServer(server);
            }

            Settle();
        });
    });

    /// <summary>
    /// Advances virtual time until a server's state machine has halted, and returns why. If its state has diverged, the spec expects that
    /// from now on, and does not fail for it at its end.
    /// </summary>
    /// <remarks>A running cluster compares its states every 30 seconds, so the default waits for a minute.</remarks>
    protected async Task<StateMachineFailure> AwaitHalt(ServerId server, TimeSpan? within = null)
    {
        var limit = within ?? 2 * StateDigests.Interval;
        await Await(() => _servers[server].Status?.StateMachineFailure is not null, $"{server} to halt", limit).ConfigureAwait(false);
        var failure = Status(server).StateMachineFailure!;
        _expectsDivergence |= failure.IsDivergence;
        return failure;
    }

    /// <summary>Blocks a server's state machine at its next command, until <see cref="ReleaseStateMachine"/>.</summary>
    /// <remarks>Followers apply only what a leader has applied. So they wait for a blocked leader until it hands over.</remarks>
    protected void HoldStateMachine(ServerId server) => Time.BetweenMessages(_servers[server].HoldStateMachine);

    /// <summary>Ends <see cref="HoldStateMachine"/>.</summary>
    protected void ReleaseStateMachine(ServerId server) => Time.BetweenMessages(_servers[server].ReleaseStateMachine);

    /// <summary>Advances virtual time until a client's request ends.</summary>
    protected async Task Await(Task request)
    {
        await Await(() => request.IsCompleted, "a client's request to end").ConfigureAwait(false);
        try
        {
            await request.ConfigureAwait(false);
        }
        catch (CommandFailedException failure)
        {
            _exceptions.Expect(failure);
            throw;
        }
    }

    /// <summary>Advances virtual time until a client's request ends, and returns its result.</summary>
    protected async Task<T> Await<T>(Task<T> request)
    {
        await Await((Task)request).ConfigureAwait(false);
        var result = await request.ConfigureAwait(false);

        // This is what Await(Assert.ThrowsAsync(...)) returns.
        if (result is CommandFailedException failure)
        {
            _exceptions.Expect(failure);
        }

        return result;
    }

    /// <summary>Waits for a leader that a majority follows.</summary>
    /// <param name="except">Servers to ignore, such as a partitioned former leader.</param>
    protected async Task<ServerId> AwaitLeader(params ServerId[] except)
    {
        await Await(() => LeaderOfMajority(except) is not null, "a leader that a majority follows").ConfigureAwait(false);
        return LeaderOfMajority(except)!.Value;
    }

    /// <summary>Makes a server the leader by dropping the others' vote requests and heartbeats until it wins.</summary>
    protected async Task Elect(ServerId server)
    {
        var rule = Network.Drop<RaftMessage>(when: message => message is PreVote or RequestVote or AppendEntries && message.From != server);
        try
        {
            await Await(() => LeaderOfMajority([]) == server, $"{server} to become leader").ConfigureAwait(false);
        }
        finally
        {
            Network.Heal(rule);
        }
    }

    /// <summary>Waits until a request is answered.</summary>
    protected Task AwaitAnswer(TestRequest request) => Await(() => request.IsAnswered, "an answer to a request");

    /// <summary>Waits until all running servers have the same log on disk, all of it committed and applied.</summary>
    protected Task AwaitConvergence() => Await(HasConverged, "all servers to have the same log, committed and applied");

    /// <inheritdoc />
    protected override void Dispose(bool disposing)
    {
        try
        {
            base.Dispose(disposing);
        }
        finally
        {
            // The servers may write snapshots until their actor system has terminated.
            if (Directory.Exists(_snapshotRoot))
            {
                Directory.Delete(_snapshotRoot, recursive: true);
            }
        }
    }

    /// <summary>Lets AkkaRaft's own specs change limits that have no HOCON key.</summary>
    private protected virtual RaftSettings Adjust(RaftSettings settings) => settings;

    /// <summary>Returns the end of the trace and the seed, for a failure that does not have them yet.</summary>
    internal string Report() => Describe();

    /// <summary>Forgets the check that has failed. This is for the kit's own tests, which break a check on purpose.</summary>
    internal void ForgetViolation() => _violation = null;

    private ActorSelection RelayOf(ServerId server) => Sys.ActorSelection(_servers[server].Address);

    private Task Act(Action action) => VirtualTime.Run(() => Time.BetweenMessages(action));

    private bool HoldsBack(SeededDispatcher.Delivery delivery)
    {
        if (_links.Intercept(delivery))
        {
            return true;
        }

        foreach (var server in _servers.Values)
        {
            if (server.HoldsBack(delivery))
            {
                return true;
            }
        }

        return false;
    }

    private void StartCluster()
    {
        if (_hasStarted)
        {
            return;
        }

        // Seed the order only now, so that it does not depend on how the system was set up.
        _hasStarted = true;
        Scheduler.Thread.Queue.Seed(CurrentSeed);
        foreach (var server in Servers.Where(id => _servers[id].Starts == 0))
        {
            StartServer(server);
        }

        Scheduler.Thread.RunUntilIdle();
    }

    private void Deploy(ServerId server, Func<IStateMachine> stateMachine)
    {
        _builds.TryAdd(stateMachine, _builds.Count + 2);
        _servers[server].Record.Factory = stateMachine;
        _servers[server].Record.BuildId = stateMachine == _stateMachine ? 1 : _builds[stateMachine];
    }

    private void StartServer(ServerId server)
    {
        var settings = SpecConfiguration.SettingsOf(Sys.Settings.Config, server, joins: !Servers.Take(_founders).Contains(server));
        settings = Adjust(settings with { EventHandlers = [.. _handlers] }) with
        {
            SnapshotDirectory = _snapshotRoot is null ? "" : SnapshotFolder(server),
        };
        var hooks = new ServerHooks { Interceptor = Network, InterceptReply = reply => _links.Intercept(server, reply) };
        _servers[server].Start(settings, hooks, _stateMachine, ComparesStates);
    }

    /// <summary>Returns when the next timer is due, or null. An overdue timer is waiting for a leader, so it does not count.</summary>
    private DateTimeOffset? NextTimer() => Running()
        .Select(server => (DateTimeOffset?)server.Record.Context?.FirstDue)
        .Where(due => due > UtcNow)
        .Min();

    private ServerId? LeaderOfMajority(ServerId[] except)
    {
        var leader = Running().FirstOrDefault(server => server.Status!.Role == RaftRole.Leader && !except.Contains(server.Id));
        if (leader is null)
        {
            return null;
        }

        var voters = leader.Status!.Members.Select(member => member.Id).Except(leader.Status.Learners).ToList();
        var followers = Running().Count(
            server => voters.Contains(server.Id) && server.Status!.Leader == leader.Id && server.Status.Term == leader.Status.Term);
        return followers > voters.Count / 2 ? leader.Id : null;
    }

    private bool HasConverged()
    {
        var running = Running().ToList();
        var first = running[0];
        return running.All(server => server.Status!.LastApplied == server.Status.LastLogIndex
            && server.Status.LastLogIndex == first.Status!.LastLogIndex
            && server.Journal.LastIndex == server.Status.LastLogIndex
            && HaveSameEntries(server.Journal.Entries, first.Journal.Entries));
    }

    /// <summary>
    /// Whether two logs agree. It compares only the common suffix, because each log may be compacted at a different index.
    /// </summary>
    private static bool HaveSameEntries(IReadOnlyList<LogEntry> left, IReadOnlyList<LogEntry> right) =>
        left.TakeLast(right.Count).SequenceEqual(right.TakeLast(left.Count));

    private IEnumerable<TestServer> Running() => _servers.Values.Where(server => server.Status is { DownReason: null });

    private protected override string Describe()
    {
        var warnings = SpecLogger.WarningsOf(Sys);
        string[] lines =
        [
            .. _servers.Values.Select(server => $"  {server.Id}: {server.Describe()}"),
            "",
            "The application's last events:",
            _trace.ToText(view: TraceView.Application),
            "",
            .. warnings.Count == 0 ? warnings : ["The last warnings:", .. warnings, ""],
            ClusterTrace.Heading,
            _trace.ToText(),
            "",
            _trace.ToMermaid(),
            "",
            $"The seed is {CurrentSeed}. To repeat this run: {Replay}",
        ];
        return string.Join(Environment.NewLine, lines);
    }

    private protected override void Settle()
    {
        StartCluster();
        Scheduler.Thread.SendDeferred();
        Scheduler.Thread.RunUntilIdle();
        foreach (var actor in _others)
        {
            AwaitMailbox(actor);
        }

        foreach (var server in _servers.Values)
        {
            server.ReadStatus();
        }

        WithReport(CheckInvariants);

        // After DisposeAsync, it would be too late to fail the right test.
        if (IsCleaningUp)
        {
            WithReport(_exceptions.Check);
        }
    }

    private protected override void Check() => WithReport(CheckAtEnd);

    private protected override void BeforeShutdown()
    {
        _trace.End();
        foreach (var client in _clients)
        {
            client.Dispose();
        }
    }

    /// <summary>Waits until an actor has processed its mailbox.</summary>
    /// <remarks>The spec's actors keep running meanwhile, because the other actor may be waiting for one of them.</remarks>
    private void AwaitMailbox(IActorRef actor)
    {
        var answer = actor.Ask<ActorIdentity>(new Identify(null!), Scheduler.Thread.Timeout);
        while (Task.WaitAny([answer], TimeSpan.FromMilliseconds(1)) < 0)
        {
            Scheduler.Thread.RunUntilIdle();
        }

        answer.Block();
        Scheduler.Thread.RunUntilIdle();
    }

    private void WithReport(Action check)
    {
        try
        {
            check();
        }
        catch (RaftTestException failure)
        {
            _violation ??= failure;
            throw new RaftTestException($"{failure.Message}{Environment.NewLine}{Describe()}", failure.InnerException);
        }
    }

    private void ThrowIfFailed()
    {
        if (Scheduler.Thread.TakeFailure() is { } failure)
        {
            _violation ??= failure;
            ExceptionDispatchInfo.Throw(failure);
        }
    }

    private void CheckInvariants()
    {
        ThrowIfFailed();
        var changed = _servers.Values.Where(server => server.TakeChange()).ToList();
        foreach (var server in changed)
        {
            _invariants.Check(server.Status!, server.Journal, server.DurableIndex, server.Record.TakeUnchecked());
        }

        if (changed.Count == 0)
        {
            return;
        }

        foreach (var (left, right) in Running().Zip(Running().Skip(1)))
        {
            // The entries that both have committed were compared above.
            var after = LogIndex.Min(left.Journal.Checked, right.Journal.Checked);
            ClusterInvariants.CheckLogMatching(left.Id, left.Journal.EntriesAfter(after), right.Id, right.Journal.EntriesAfter(after));
        }
    }

    private void CheckAtEnd()
    {
        ThrowIfFailed();
        if (_violation is not null)
        {
            ExceptionDispatchInfo.Throw(_violation);
        }

        _exceptions.Check();
        if (_servers.Values.Select(server => server.Record.StateProblem).OfType<string>().FirstOrDefault() is { } problem)
        {
            throw new RaftTestException(problem);
        }

        foreach (var check in _servers.Values.SelectMany(server => server.Record.Checks))
        {
            check.Run();
        }

        if (ComparesStates && !_expectsDivergence && _invariants.Divergence is { } divergence)
        {
            throw new RaftTestException(divergence);
        }
    }
}
