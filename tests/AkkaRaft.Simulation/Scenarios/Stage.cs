using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Testing.Linearizability;

namespace AkkaRaft.Simulation;

/// <summary>A scripted run. The script specifies each step, and the invariants are checked as usual.</summary>
/// <param name="Name">The name that selects it.</param>
/// <param name="Play">What happens.</param>
internal sealed record Scenario(string Name, Action<Script> Play);

/// <summary>The seed of one run of a scenario. It creates the scenario's stages.</summary>
internal sealed record Script(ulong Seed, Trace? Trace, CoreMutation Mutation = CoreMutation.None)
{
    /// <summary>Creates a cluster that the scenario controls. Its clients send only scripted requests, until they are let loose.</summary>
    public Stage Stage(
        int servers, ProtocolOptions? options = null, Func<int, ProtocolOptions>? optionsOf = null, int clients = 4, ulong salt = 0,
        int spares = 0, CodeChanges? acts = null) =>
        new(new World(new WorldSettings
        {
            Seed = (Seed * 1_000_003) + salt,
            Servers = servers,
            Spares = spares,
            Acts = acts,
            Clients = clients,
            OptionsOf = optionsOf ?? (_ => options ?? new ProtocolOptions()),
            Trace = Trace,
            Mutation = Mutation,
        }));
}

/// <summary>A world, and the helpers for writing a scenario.</summary>
internal sealed class Stage
{
    private static readonly Answer NoAnswer = new(default, new UnknownOutcome(default, null, IndeterminateReason.TimedOut), 0);

    private int _nextClient;

    /// <summary>The history of all servers that get a journal before they start.</summary>
    private long _history;

    public Stage(World world)
    {
        World = world;
        foreach (var client in world.Clients)
        {
            client.IsStopped = true;
        }
    }

    public World World { get; }

    public IReadOnlyList<SimulatedServer> Servers => World.Servers;

    /// <summary>The longest election timeout.</summary>
    public long ElectionTimeout => Servers[0].Options.ElectionTimeoutMax.Ticks;

    /// <summary>How many leaders were elected so far.</summary>
    public long LeadersElected => World.Statistics.LeadersElected;

    /// <summary>Gives a server a journal before it starts: its term, and its log by the terms of its entries.</summary>
    public void Journal(int server, long term, params long[] terms)
    {
        var incarnations = Servers.Select(each => KeyValuePair.Create(each.Id, each.Disk.Incarnation));
        var isFirst = _history == 0;
        _history = isFirst ? World.Histories.NewName(DateTime.UnixEpoch) : _history;
        var initial = new ClusterConfiguration(Servers.Select(each => each.Id), [], [], [], [], incarnations) { History = _history };
        if (isFirst)
        {
            World.Histories.Begin(_history, initial);
        }

        var events = new List<RaftEvent> { new Bootstrapped(initial) };
        var entries = terms.Select((entryTerm, at) => new LogEntry(new LogIndex(at + 1), new Term(entryTerm), NoOp.Instance)).ToList();
        events.Add(new TermAndVote(new Term(term), null, _history));
        if (entries.Count > 0)
        {
            events.Add(new EntriesAppended(entries));
        }

        Servers[server].Disk.Prepare(events);
    }

    public void Start() => World.Start();

    /// <summary>Starts, and has all servers follow one leader.</summary>
    public SimulatedServer StartWithLeader()
    {
        Start();
        return AwaitCommonLeader();
    }

    public void RunFor(long time) => World.RunUntil(World.Now + time);

    public void Await(Func<bool> condition, long within, string what)
    {
        if (!World.RunUntil(condition, World.Now + within))
        {
            Fail($"not within {Duration.Text(within)} s: {what}");
        }
    }

    public SimulatedServer AwaitLeader(long within = 5 * Duration.Second)
    {
        Await(() => World.Leader is not null, within, "there is a leader");
        return World.Leader!;
    }

    /// <summary>Runs until all running servers follow one leader and have applied its whole log.</summary>
    public SimulatedServer AwaitCommonLeader(long within = 5 * Duration.Second)
    {
        Await(
            () => World.Leader is { } leader && Servers.All(server => server.Core is not { } core
                || (core.Leader == leader.Id && core.LastApplied == leader.Core!.LastLogIndex)),
            within,
            "all follow one leader and have applied what it has");
        return World.Leader!;
    }

    /// <summary>Runs until all running members follow one leader. Clients may keep sending requests.</summary>
    public SimulatedServer AwaitCommonLeaderOfMembers(long within = 5 * Duration.Second)
    {
        Await(
            () => World.Leader is { } leader && leader.Log.Configuration.IsVoter(leader.Id) && !leader.Log.Configuration.IsJoint
                && Servers.All(server => server.Core is not { } core || !leader.Log.Configuration.IsMember(server.Id)
                    || core.Leader == leader.Id),
            within,
            "all members follow one leader");
        return World.Leader!;
    }

    /// <summary>A client asks a server.</summary>
    public Attempt Ask(SimulatedServer server, RegisterInput input, int padding = 0)
    {
        var client = World.Clients[_nextClient++ % World.Clients.Count];
        var attempt = World.NewAttempt(number => new Attempt(number, client.Number, input));
        if (!attempt.IsRead)
        {
            attempt.MakeCommand(padding);
        }

        client.Ask(attempt, server.Index);
        return attempt;
    }

    /// <summary>A client writes through a server and waits until it is acknowledged.</summary>
    public void Write(SimulatedServer server, string key, string value)
    {
        var attempt = Ask(server, new WriteRegister(key, value));
        Await(() => attempt.Answer is not null, 2 * Duration.Second, $"{attempt} is answered");
        Check(attempt.Answer!.Failure is null, $"{attempt} failed: {attempt.Answer.Failure}");
    }

    /// <summary>A client opens a session through a server. Returns the session's id.</summary>
    public SessionId OpenSession(SimulatedServer server)
    {
        var client = World.Clients[0];
        var attempt = World.NewAttempt(number => new Attempt(number, client.Number, null));
        var session = new SessionId(attempt.Number + 1);
        attempt.MakeOpenSession(TimeSpan.FromMinutes(1), session);
        client.Ask(attempt, server.Index);
        Await(() => attempt.Answer is { Failure: null }, 2 * Duration.Second, "a session is opened");
        return session;
    }

    /// <summary>A client sends a command in a session.</summary>
    public Attempt AskInSession(SimulatedServer server, RegisterInput input, SessionId session, long sequence)
    {
        var client = World.Clients[0];
        var attempt = World.NewAttempt(number => new Attempt(number, client.Number, input));
        attempt.MakeSessionCommand(session, sequence, acknowledged: sequence - 1, padding: 0);
        client.Ask(attempt, server.Index);
        return attempt;
    }

    /// <summary>The same client retries the same request.</summary>
    public Attempt AskAgain(SimulatedServer server, Attempt attempt)
    {
        var again = World.TryAgain(attempt);
        World.Clients[attempt.Client].Ask(again, server.Index);
        return again;
    }

    /// <summary>The administrator asks a server for a membership change. Returns the answer.</summary>
    public Answer Change(SimulatedServer asked, params MemberChange[] changes)
    {
        foreach (var add in changes.OfType<AddMember>())
        {
            Servers[World.IndexOf(add.Id)].BeAdded();
        }

        World.Administrator.Change(asked, changes);
        World.RunUntil(() => World.Administrator.LastAnswer is not null, World.Now + (2 * Duration.Second));
        return World.Administrator.LastAnswer ?? NoAnswer;
    }

    /// <summary>Retries a membership change on the leader until it succeeds.</summary>
    public void ChangeWithRetries(params MemberChange[] changes)
    {
        for (var tries = 0; tries < 20; tries++)
        {
            if (Change(AwaitLeader(), changes).Failure is null or UnknownOutcome)
            {
                break;
            }

            RunFor(100 * Duration.Millisecond);
        }
    }

    /// <summary>A change that adds a server, as a voter unless it is to stay a learner.</summary>
    public AddMember Add(int server, bool asLearner = false) =>
        new(Servers[server].Id, $"{Servers[server].Id}:1", Servers[server].Disk.Incarnation, asLearner);

    public RemoveMember Remove(int server) => new(Servers[server].Id);

    public void AwaitVoters(params int[] servers)
    {
        var voters = servers.Select(server => Servers[server].Id).Order().ToArray();
        Await(
            () => !World.Ledger.Configuration.IsJoint && World.Ledger.Configuration.Voters.SequenceEqual(voters),
            10 * Duration.Second,
            $"the voters are {string.Join(", ", voters)}");
    }

    /// <summary>Lets all clients send requests on their own, only to these servers.</summary>
    public void StartClients(params int[] servers)
    {
        foreach (var client in World.Clients)
        {
            client.IsStopped = false;
            client.Knows = servers.Length == 0 ? client.Knows : servers;
            World.Schedule(World.Now, new SimulatedEvent(EventKind.ClientTurn, client.Number));
        }
    }

    /// <summary>Delivers a message now. It may be stale, duplicated or fabricated.</summary>
    public void Inject(RaftMessage message) => Inject(SimulatedNetwork.EnvelopeOf(message, Servers[World.IndexOf(message.From)]));

    /// <summary>Delivers a message now, with the sender's identity from the envelope.</summary>
    public void Inject(Envelope envelope) =>
        World.Schedule(World.Now, new SimulatedEvent(EventKind.Message, World.IndexOf(envelope.Message.To), 0, envelope));

    public void Isolate(SimulatedServer server)
    {
        foreach (var other in Servers.Where(other => other != server))
        {
            World.Network.CutBothWays(server.Index, other.Index, 1);
        }
    }

    public void Rejoin(SimulatedServer server)
    {
        foreach (var other in Servers.Where(other => other != server))
        {
            World.Network.CutBothWays(server.Index, other.Index, -1);
        }
    }

    public IEnumerable<SimulatedServer> Others(SimulatedServer server) => Servers.Where(other => other != server);

    /// <summary>Ends the run, and checks that no acknowledged write is lost and that the clients' history is linearizable.</summary>
    public void End() => World.CheckAtEnd();

    public void Check(bool condition, string what)
    {
        if (!condition)
        {
            Fail(what);
        }
    }

    private static void Fail(string what) => throw new InvariantBrokenException("Scenario", what);
}
