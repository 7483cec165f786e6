using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>Everything that is simulated, and the one clock and the one queue of events that move it.</summary>
internal sealed class World
{
    private static readonly ServerId[] Ids = [.. Enumerable.Range(1, 9).Select(number => new ServerId($"n{number}"))];

    private readonly EventQueue _events = new();
    private readonly List<Attempt> _attempts = [];
    private readonly EventLimit _limit = new();

    public World(WorldSettings settings)
    {
        var random = new SimulationRandom(settings.Seed);
        Mutation = settings.Mutation;
        Trace = settings.Trace;
        Trace?.Attach(this);
        Histories = new Histories(this);
        Prospects = new Prospects(this);
        Network = new SimulatedNetwork(this, settings.Servers + settings.Spares, random.Fork());
        InitialServers = settings.Servers;
        var members = Ids[..settings.Servers];
        var servers = new List<SimulatedServer>();
        for (var i = 0; i < settings.Servers + settings.Spares; i++)
        {
            servers.Add(new SimulatedServer(this, i, i < settings.Servers ? members : [], settings.OptionsOf(i), random.Fork()));
        }

        Servers = servers;
        Administrator = new Administrator(this);
        Clients = [.. Enumerable.Range(0, settings.Clients).Select(number => new SimulatedClient(this, number, random.Fork()))];
        Developer = new Developer(this, random.Fork());
        Acting = settings.Acts is { } code ? new ActingWorkload(this, random.Fork(), code) : null;
        Operator = new Operator(this, random.Fork());
    }

    /// <summary>The time since the beginning of the world.</summary>
    public long Now { get; private set; }

    /// <summary>All servers, including non-members and those that have not started.</summary>
    public IReadOnlyList<SimulatedServer> Servers { get; set; }

    /// <summary>How many servers the cluster began with; they are the first.</summary>
    public int InitialServers { get; }

    /// <summary>The servers that should be running: all except unused spares.</summary>
    public IReadOnlyList<SimulatedServer> Running => [.. Servers.Where(server => server.IsInUse)];

    public Administrator Administrator { get; }

    public Developer Developer { get; }

    public Operator Operator { get; }

    /// <summary>Null unless the state machines have time, timers and events.</summary>
    public ActingWorkload? Acting { get; }

    /// <summary>Whether a leader skips commands that throw. If not, each exception halts a state machine.</summary>
    public bool FailsCommands => Acting is { Halts: false };

    /// <summary>The code that a server gets when it starts.</summary>
    public Build LatestBuild { get; set; } = Build.First;

    /// <summary>The rule that a server gets when it starts. See <see cref="Drift"/>.</summary>
    public int LatestRule { get; set; }

    /// <summary>The time between comparisons; null if the servers neither compare their states nor take a snapshot when they stop.</summary>
    public TimeSpan? ComparisonInterval { get; private set; }

    /// <summary>Each drift by its hash, which is all that a snapshot has of it.</summary>
    public Dictionary<ulong, Drift> Drifts { get; } = [];

    /// <summary>A scenario's hook: a server answers a command.</summary>
    public Action<SimulatedServer>? OnAnswered { get; set; }

    /// <summary>The entries with an <see cref="Act"/> whose session had expired, or had forgotten the command.</summary>
    public HashSet<LogEntry> RefusedBySession { get; } = [];

    /// <summary>The maximum clock drift in faults; null for no limit.</summary>
    public double? MaxClockDrift { get; set; }

    public IReadOnlyList<SimulatedClient> Clients { get; }

    public SimulatedNetwork Network { get; }

    public Histories Histories { get; }

    public Prospects Prospects { get; }

    /// <summary>What is committed in the latest history.</summary>
    public Ledger Ledger => Histories.Latest.Ledger;

    /// <summary>Makes each sync of all disks take so much longer than usual.</summary>
    public void SlowAllDisks(long by)
    {
        foreach (var server in Servers)
        {
            server.ExtraSyncTime = by;
        }
    }

    public Statistics Statistics { get; } = new();

    /// <summary>Null unless someone wants to read what happens.</summary>
    public Trace? Trace { get; }

    /// <summary>The bug that was deliberately injected into the core.</summary>
    public CoreMutation Mutation { get; }

    /// <summary>Handles the start and the end of each fault.</summary>
    public Action<SimulatedEvent>? OnFault { get; set; }

    /// <summary>A scenario's hook: true kills the server before it executes the effect.</summary>
    public Func<SimulatedServer, RaftEffect, bool>? CrashesBefore { get; set; }

    /// <summary>The number of the next attempt; they begin at 1.</summary>
    public long NextAttempt => _attempts.Count + 1;

    public IReadOnlyList<Attempt> Attempts => _attempts;

    /// <summary>The running leader of the latest history, and of its highest term.</summary>
    public SimulatedServer? Leader => LeaderOf(Histories.Latest);

    public static ServerId IdOf(int index) => Ids[index];

    /// <summary>Gives the servers a build with digests. Call this before they start.</summary>
    public void UseDigests(TimeSpan interval)
    {
        ComparisonInterval = interval;
        LatestBuild = LatestBuild with { LatestFormat = Core.Membership.ClusterFormat.Latest };
    }

    /// <summary>The running leader of the highest term of a history.</summary>
    /// <remarks>Without check-quorum, an isolated leader never steps down. It does not count once a later one has committed.</remarks>
    public SimulatedServer? LeaderOf(ClusterHistory history)
    {
        SimulatedServer? leader = null;
        foreach (var server in Servers)
        {
            if (server.IsLeader && server.History == history && (leader is null || server.Core!.CurrentTerm > leader.Core!.CurrentTerm))
            {
                leader = server;
            }
        }

        var isDeposed = leader is { Options.CheckQuorum: false, Core: { } core } && history.Ledger.LastIndex > 0
            && history.Ledger.LastCommittedIn > core.CurrentTerm;
        return isDeposed ? null : leader;
    }

    public int IndexOf(ServerId id)
    {
        for (var i = 0; i < Servers.Count; i++)
        {
            if (ReferenceEquals(Ids[i].Value, id.Value) || Ids[i] == id)
            {
                return i;
            }
        }

        throw new InvariantBrokenException("CoreAssertion", $"there is no server {id}");
    }

    public Attempt NewAttempt(Func<long, Attempt> make)
    {
        var attempt = make(NextAttempt);
        attempt.History ??= Histories.Latest;
        _attempts.Add(attempt);
        return attempt;
    }

    /// <summary>A retry of an operation.</summary>
    public Attempt TryAgain(Attempt attempt) => NewAttempt(attempt.Again);

    /// <summary>Where a command comes from; null if no client sent it.</summary>
    public Attempt? AttemptOf(EntryPayload payload)
    {
        var command = (payload as SessionCommand)?.Command ?? payload as Command;
        var number = command is null ? 0 : Attempt.NumberOf(command);
        return number >= 1 && number <= _attempts.Count ? _attempts[(int)number - 1] : null;
    }

    public void Schedule(long time, in SimulatedEvent simulatedEvent) => _events.Add(time, simulatedEvent);

    /// <summary>Removes the next event without running it, for a search that chooses the order itself.</summary>
    public bool TryTakeEvent(out SimulatedEvent next, out long delay)
    {
        var time = Now;
        var hasEvent = _events.Count > 0;
        next = hasEvent ? _events.Take(out time) : default;
        delay = time - Now;
        return hasEvent;
    }

    public void Start()
    {
        foreach (var server in Servers.Take(InitialServers))
        {
            server.Start();
        }

        foreach (var client in Clients)
        {
            Schedule(Now, new SimulatedEvent(EventKind.ClientTurn, client.Number));
        }
    }

    /// <summary>Checks, at the end of the run, the invariants that cover a whole history.</summary>
    public void CheckAtEnd()
    {
        foreach (var history in Histories.All)
        {
            history.Invariants.AtEnd();
        }
    }

    /// <summary>Runs all events that are scheduled up to a time, and advances the clock to that time.</summary>
    public void RunUntil(long time)
    {
        while (_events.NextTime <= time)
        {
            RunNext();
        }

        Now = Math.Max(Now, time);
    }

    /// <summary>Runs until a condition holds; false if it does not by a time.</summary>
    public bool RunUntil(Func<bool> condition, long time)
    {
        while (!condition())
        {
            if (_events.NextTime > time)
            {
                Now = Math.Max(Now, time);
                return condition();
            }

            RunNext();
        }

        return true;
    }

    private void RunNext()
    {
        var next = _events.Take(out var time);
        _limit.Count(time / Duration.Second);
        Now = time;
        switch (next.Kind)
        {
            case EventKind.AdministratorTurn:
                Administrator.TakeTurn();
                break;
            case EventKind.DeveloperTurn:
                Developer.TakeTurn();
                break;
            case EventKind.OperatorTurn:
                Operator.TakeTurn();
                break;
            case EventKind.ClientTurn:
                Clients[next.Target].TakeTurn();
                break;
            case EventKind.ActingTurn:
                Acting!.TakeTurn();
                break;
            case EventKind.ClientAnswer when _attempts[(int)next.Number - 1].OnAnswer is { } receive:
                receive((Answer)next.Payload!);
                break;
            case EventKind.ClientAnswer:
                if (next.Target == Administrator.Number)
                {
                    Administrator.Receive((Answer)next.Payload!, next.Number);
                }
                else
                {
                    Clients[next.Target].Receive((Answer)next.Payload!, next.Number);
                }

                break;
            case EventKind.ClientTimeout:
                Clients[next.Target].StopWaitingFor(next.Number);
                break;
            case EventKind.FaultBegins or EventKind.FaultEnds:
                OnFault?.Invoke(next);
                break;
            default:
                Servers[next.Target].Receive(next);
                break;
        }
    }
}
