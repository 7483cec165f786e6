using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Testing.Linearizability;

namespace AkkaRaft.Simulation;

/// <summary>
/// A closed-loop client: it sends a request to the server of its choice, waits for the answer or times out, thinks, and repeats.
/// </summary>
internal sealed class SimulatedClient(World world, int number, SimulationRandom random)
{
    private const int Registers = 3;
    private const int MaxTries = 12;

    /// <summary>Clients move to new registers periodically, so that each register's history stays short enough to check quickly.</summary>
    private const int AttemptsPerRegisterAge = 150;

    private readonly string _name = $"client{number}";
    private readonly Dictionary<string, string?> _lastSeen = [];
    private int _server = random.Below(world.InitialServers);
    private Attempt? _waitingFor;
    private Attempt? _again;
    private ClientSession? _session;
    private ClusterHistory? _history;
    private long _lastIndex;
    private RequestFailure? _lastFailure;

    /// <summary>How long it thinks between two operations.</summary>
    public long MeanThinkTime { get; set; } = 100 * Duration.Millisecond;

    public long Timeout { get; set; } = 600 * Duration.Millisecond;

    /// <summary>The share of reads among the operations.</summary>
    public double Reads { get; set; } = 0.4;

    /// <summary>The maximum padding of a command.</summary>
    public int MaxPadding { get; set; }

    /// <summary>Whether its commands belong to a session and are retried until they are answered.</summary>
    public bool UsesSession { get; set; }

    public TimeSpan SessionTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The share of reads with a consistency other than the default linearizable read.</summary>
    public double OtherReads { get; set; }

    /// <summary>Whether it ignores leader hints, and stays with a server as long as that server answers.</summary>
    public bool IsStubborn { get; set; }

    public bool IsStopped { get; set; }

    /// <summary>Chooses its history. Without one, it uses the latest, as if an operator restarted it after each restore.</summary>
    public HistoryFinder? Finder { get; set; }

    public int Number => number;

    /// <summary>The servers that it asks.</summary>
    public IReadOnlyList<int> Knows { get; set; } = [.. Enumerable.Range(0, world.Servers.Count)];

    /// <summary>Operations that were answered with a result.</summary>
    public int Completed { get; private set; }

    public void TakeTurn()
    {
        if (_waitingFor is not null || IsStopped)
        {
            return;
        }

        var history = Finder?.Choose() ?? world.Histories.Latest;
        if (_history != history)
        {
            _history = history;
            _again = null;
            _session = null;
            _lastIndex = 0;
            _lastSeen.Clear();
        }

        var attempt = _again is { } again ? world.TryAgain(again) : Next();
        attempt.History = history;
        Ask(attempt, Knows.Contains(_server) ? _server : random.Pick(Knows));
    }

    /// <summary>Sends an attempt to a server and starts to wait.</summary>
    public void Ask(Attempt attempt, int server)
    {
        _server = server;
        _waitingFor = attempt;
        _again = null;
        attempt.AskedAt = world.Now;
        if (attempt.Input is { } input && attempt.First == attempt && attempt.IsLinearizable)
        {
            attempt.Operation = attempt.History!.Operations.Call(_name, input, TimeSpan.FromTicks(world.Now));
        }

        world.Trace?.Note($"{_name} asks {world.Servers[server].Id}: {attempt}");
        world.Network.Request(attempt, server);
        world.Schedule(world.Now + Timeout, new SimulatedEvent(EventKind.ClientTimeout, number, 0, null, attempt.Number));
    }

    public void Receive(Answer answer, long attemptNumber)
    {
        if (_waitingFor is not { } attempt || attempt.Number != attemptNumber)
        {
            return;
        }

        _waitingFor = null;
        attempt.Answer = answer;
        _lastFailure = answer.Failure;
        switch (answer.Failure)
        {
            case null:
                Complete(attempt, answer);
                break;
            case Rejection { Reason: RejectionReason.SessionExpired }:
                _session = null;
                GiveUp(attempt);
                break;
            case Rejection rejected:
                world.Statistics.Rejections++;
                RetryOrGiveUp(attempt);
                GoTo(rejected.Leader);
                break;
            case UnknownOutcome indeterminate:
                RetryOrGiveUp(attempt);
                GoTo(indeterminate.Leader);
                break;
        }

        Rest();
    }

    public void StopWaitingFor(long attemptNumber)
    {
        if (_waitingFor is not { } attempt || attempt.Number != attemptNumber)
        {
            return;
        }

        _waitingFor = null;
        world.Statistics.Timeouts++;
        RetryOrGiveUp(attempt);
        TryNextServer();
        Rest();
    }

    /// <summary>Creates its next request.</summary>
    private Attempt Next()
    {
        if (UsesSession && _session is null)
        {
            var opening = world.NewAttempt(number => new Attempt(number, Number, null));
            opening.MakeOpenSession(SessionTimeout, new SessionId(random.Between(1, long.MaxValue / 4)));
            return opening;
        }

        var input = DrawInput();
        var attempt = input is ReadRegister ? NextRead(input) : world.NewAttempt(next => new Attempt(next, number, input));
        var padding = MaxPadding == 0 ? 0 : random.Below(MaxPadding);
        if (attempt.IsRead)
        {
            return attempt;
        }

        if (_session is not null)
        {
            _session.Number(attempt, padding);
        }
        else
        {
            attempt.MakeCommand(padding);
        }

        return attempt;
    }

    private Attempt NextRead(RegisterInput input)
    {
        var consistency = random.Chance(OtherReads)
            ? random.Pick([ReadConsistency.LinearizableLocal, ReadConsistency.Stale, ReadConsistency.AtIndex])
            : ReadConsistency.Linearizable;
        var maxAge = TimeSpan.FromMilliseconds(random.Pick([20, 200, 2000]));
        return world.NewAttempt(next => new Attempt(next, number, input)
        {
            Consistency = consistency,
            MaxAge = maxAge,
            AtIndex = consistency == ReadConsistency.AtIndex ? _lastIndex : 0,
        });
    }

    private void Complete(Attempt attempt, Answer answer)
    {
        Completed++;
        world.Statistics.Operations++;
        _lastIndex = Math.Max(_lastIndex, answer.Index);
        if (attempt.Input is not { } input)
        {
            world.Statistics.Sessions++;
            _session = new ClientSession(((OpenSession)attempt.Payload!).Id, random);
            return;
        }

        world.Trace?.Note($"{_name} is answered: {input} → {answer.Output}");
        if (!attempt.IsLinearizable)
        {
            return;
        }

        attempt.History!.Operations.Return(attempt.First.Operation!, answer.Output, TimeSpan.FromTicks(world.Now));
        _lastSeen[input.Key] = input switch
        {
            WriteRegister write => write.Value,
            CompareAndSetRegister set when answer.Output.Succeeded => set.Value,
            CompareAndSetRegister => null,
            _ => answer.Output.Value,
        };
    }

    private void RetryOrGiveUp(Attempt attempt)
    {
        if (attempt.Payload is SessionCommand && attempt.First.Tries < MaxTries)
        {
            world.Statistics.Retries++;
            _again = attempt;
        }
        else
        {
            GiveUp(attempt);
        }
    }

    /// <summary>A write is indeterminate unless none of its tries entered a log. An unanswered read proves nothing.</summary>
    private void GiveUp(Attempt attempt)
    {
        var first = attempt.First;
        var wasRejected = attempt.Answer?.Failure is Rejection && (first.Rejections == first.Tries || first.Tries == 1);
        if (first.Operation is { } operation && (attempt.IsRead || wasRejected))
        {
            attempt.History!.Operations.Discard(operation);
        }
    }

    /// <summary>Moves to the next server, round-robin, so that dead servers do not block a client for long.</summary>
    private void TryNextServer() => _server = Knows[(Knows.ToList().IndexOf(_server) + 1) % Knows.Count];

    private void GoTo(ServerId? leader)
    {
        // Not always: a client with an outdated server list, or without a leader hint, asks any server.
        if (leader is { } known && !IsStubborn && random.Chance(0.8))
        {
            _server = world.IndexOf(known);
        }
        else
        {
            TryNextServer();
        }
    }

    public override string ToString() => $"{_name} ({_waitingFor?.ToString() ?? "thinking"}, told {_lastFailure?.ToString() ?? "nothing"})";

    private void Rest() => world.Schedule(
        world.Now + (5 * Duration.Millisecond) + random.Exponential(MeanThinkTime), new SimulatedEvent(EventKind.ClientTurn, number));

    private RegisterInput DrawInput()
    {
        var next = world.NextAttempt;
        // Each history has its own registers, because the values in the previous history's registers are unknown.
        var key = $"r{random.Below(Registers)}.{_history!.Number}.{next / AttemptsPerRegisterAge}";
        if (random.Chance(Reads))
        {
            return new ReadRegister(key);
        }

        var value = next.ToString();
        return random.Chance(0.3)
            ? new CompareAndSetRegister(key, _lastSeen.GetValueOrDefault(key), value)
            : new WriteRegister(key, value);
    }
}
