using AkkaRaft.Core;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>
/// Sends one <see cref="Act"/> at a time. Like the library's client, it sends a command again when the leader changes, and then ignores the
/// answers of earlier terms.
/// </summary>
internal sealed class ActingClient(World world, SimulationRandom random, bool usesSession)
{
    private const long Patience = 500 * Duration.Millisecond;
    private const int MaxTries = 12;

    private ClusterHistory? _history;
    private ClientSession? _session;
    private Attempt? _pending;
    private ServerId? _leader;
    private Term _term;
    private Term _sentIn;
    private long _sentAt;
    private bool _mayBeInLog;

    /// <summary>The answer to the last command, or null.</summary>
    public Answer? LastAnswer { get; private set; }

    /// <param name="next">Gives the next command, or null.</param>
    public void TakeTurn(Func<Act?> next)
    {
        FindLeader();
        if (_leader is null)
        {
            return;
        }

        if (_pending is not null && (_sentIn != _term || world.Now - _sentAt >= Patience))
        {
            _pending = _pending is { Payload: SessionCommand, Tries: < MaxTries } ? _pending : null;
            _mayBeInLog = true;
            if (_pending is not null)
            {
                Send(world.TryAgain(_pending));
            }
        }
        else if (_pending is null && usesSession && _session is null)
        {
            Begin(act: null).MakeOpenSession(TimeSpan.FromSeconds(20), new SessionId(random.Between(1, long.MaxValue / 4)));
        }
        else if (_pending is null && next() is { } act)
        {
            Propose(act);
        }
    }

    private void Propose(Act act)
    {
        var attempt = Begin(act);
        if (_session is null)
        {
            attempt.MakeCommand(padding: 0);
        }
        else
        {
            _session.Number(attempt, padding: 0);
        }
    }

    private Attempt Begin(Act? act)
    {
        LastAnswer = null;
        _mayBeInLog = false;
        _pending = world.NewAttempt(number => new Attempt(number, Administrator.Number, null) { Act = act });
        Send(_pending);
        return _pending;
    }

    private void Send(Attempt attempt)
    {
        var term = _term;
        _sentIn = term;
        _sentAt = world.Now;
        attempt.RetriedIn = _mayBeInLog ? term : Term.Zero;
        attempt.OnAnswer = answer =>
        {
            if (attempt.First == _pending && term == _sentIn)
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
                _session = new ClientSession(open.Id!.Value, random);
                break;
            case null:
                attempt.History!.Invariants.Successes.OnSeen(attempt);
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

        _pending = null;
    }

    private void FindLeader()
    {
        if (_history != world.Histories.Latest)
        {
            _history = world.Histories.Latest;
            _session = null;
            _pending = null;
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
