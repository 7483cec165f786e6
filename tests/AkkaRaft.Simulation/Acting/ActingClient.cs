using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>
/// Sends a few <see cref="Act"/>s at a time. Like the library's client, it sends all unanswered ones again when the leader changes, and
/// then ignores the answers of earlier terms.
/// </summary>
/// <param name="world">The simulated world.</param>
/// <param name="random">Its source of randomness.</param>
/// <param name="usesSession">Whether it has a session. Without one, it never sends a command again.</param>
/// <param name="host">The server in whose process it runs and with which it dies, or null.</param>
internal sealed class ActingClient(World world, SimulationRandom random, bool usesSession, SimulatedServer? host = null)
{
    private const long Timeout = 500 * Duration.Millisecond;
    private const int MaxTries = 12;

    private readonly List<Attempt> _pending = [];
    private ClusterHistory? _history;
    private int? _hostLife;
    private SessionId? _session;
    private long _sequence;
    private ServerId? _leader;
    private Term _term;
    private Term _sentIn;
    private long _sentAt;

    /// <summary>The answer to the last command, or null.</summary>
    public Answer? LastAnswer { get; private set; }

    /// <param name="next">Supplies the next commands.</param>
    public void TakeTurn(Func<IEnumerable<Act>> next)
    {
        FindLeader();
        if (_leader is null || host is { Process: not ProcessState.Running })
        {
            return;
        }

        if (_pending.Count > 0)
        {
            RetryIfDue();
        }
        else if (usesSession && _session is null)
        {
            Begin(act: null).MakeOpenSession(TimeSpan.FromSeconds(20), new SessionId(random.Between(1, long.MaxValue / 4)));
        }
        else
        {
            Propose(next());
        }
    }

    private void RetryIfDue()
    {
        if (_sentIn == _term && world.Now - _sentAt < Timeout)
        {
            return;
        }

        _pending.RemoveAll(attempt => attempt is not { Payload: SessionCommand, Tries: < MaxTries });
        world.Statistics.BatchesRetried += _pending.Count > 1 ? 1 : 0;
        foreach (var attempt in _pending)
        {
            var again = world.TryAgain(attempt);
            again.RetriedIn = _term;
            Send(again);
        }
    }

    private void Propose(IEnumerable<Act> acts)
    {
        var acknowledged = _sequence;
        foreach (var act in acts)
        {
            var attempt = Begin(act);
            if (_session is { } session)
            {
                _sequence++;
                attempt.MakeSessionCommand(session, _sequence, acknowledged, padding: 0);
            }
            else
            {
                attempt.MakeCommand(padding: 0);
            }
        }
    }

    private Attempt Begin(Act? act)
    {
        LastAnswer = null;
        var attempt = world.NewAttempt(number => new Attempt(number, Administrator.Number, null) { Act = act });
        _pending.Add(attempt);
        Send(attempt);
        return attempt;
    }

    private void Send(Attempt attempt)
    {
        var term = _term;
        _sentIn = term;
        _sentAt = world.Now;
        attempt.OnAnswer = answer =>
        {
            if (_pending.Contains(attempt.First) && term == _sentIn && _hostLife == host?.Life)
            {
                Receive(attempt.First, answer);
            }
        };
        world.Network.Request(attempt, world.IndexOf(_leader!.Value));
    }

    private void Receive(Attempt attempt, Answer answer)
    {
        switch (answer.Failure)
        {
            case null when attempt.Payload is OpenSession open:
                _session = open.Id;
                _sequence = 0;
                break;
            case null:
                LastAnswer = answer;
                break;
            case Rejection { Reason: RejectionReason.CommandFailed }:
                world.Statistics.FailuresSeen++;
                LastAnswer = answer;
                break;
            case Rejection { Reason: RejectionReason.SessionExpired }:
                _session = null;
                break;
            default:
                return;
        }

        _pending.Remove(attempt);
    }

    private void FindLeader()
    {
        if (_history != world.Histories.Latest || _hostLife != host?.Life)
        {
            _history = world.Histories.Latest;
            _hostLife = host?.Life;
            _session = null;
            _pending.Clear();
            _leader = null;
            _term = Term.Zero;
        }

        var asked = random.Pick(world.Servers);
        if (asked.Core is { Leader: { } leader } core && asked.History == _history && core.CurrentTerm > _term)
        {
            _leader = leader;
            _term = core.CurrentTerm;
        }
    }
}
