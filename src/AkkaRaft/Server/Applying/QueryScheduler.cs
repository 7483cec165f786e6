using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>Decides when the <see cref="QueryRunner"/> runs a query: a new one with its batch, and a blocking one once it is due.</summary>
internal sealed class QueryScheduler
{
    private readonly IActorRef _self;
    private readonly ITimeProvider _clock;
    private readonly UserStateMachine _user;
    private readonly ReplyBatcher _replies;
    private readonly ServedRequests _served;
    private readonly EventFeed _events;
    private readonly BackupService _backups;
    private readonly QueryTurns _turns;
    private readonly QueryRunner _runner;
    private readonly List<WaitingQuery> _due = [];
    private bool _isRerunQueued;

    /// <summary>Whether the wait of a blocking query has ended while the state could not be read.</summary>
    private bool _isWaitOver;

    public QueryScheduler(
        IActorContext context, ITimerScheduler timers, ServerSetup setup, StateMachineFactory stateMachines, UserStateMachine user,
        ReplyBatcher replies, ServedRequests served, Receipts receipts)
    {
        var settings = setup.Settings;
        var system = context.System;
        _self = context.Self;
        _clock = setup.Hooks.SchedulerOf(system);
        _user = user;
        _replies = replies;
        _served = served;
        _backups = new BackupService(settings, user, system, timers, context.Parent, () => _self.Tell(new RunDueQueries(), _self));
        _events = new EventFeed(settings, user);
        var gate = new RequestGate(system, setup, stateMachines);
        _turns = new QueryTurns(settings, receipts, replies, served, _clock, timers);
        _runner = new QueryRunner(settings, stateMachines, user, _backups, _events, replies, _turns, _due, system.Scheduler, timers, gate);
    }

    public void Serve(ServeQueries serve)
    {
        if (_user.LastApplied < serve.ReadIndex)
        {
            throw new InvariantViolationException($"Queries that must see {serve.ReadIndex} arrived at entry {_user.LastApplied}.");
        }

        _replies.Term = serve.Term;
        var flushedAt = _clock.HighResMonotonicClock;
        foreach (var query in serve.Queries)
        {
            var startedAt = _clock.HighResMonotonicClock;
            if (startedAt - flushedAt > ServedRequests.MaxBatchTime)
            {
                _replies.Flush();
                flushedAt = startedAt;
            }

            if (startedAt > query.Deadline)
            {
                const string why = "the query has expired before it could run";
                var expired = FailureAnswer.Rejected(_replies.Term, RejectionReason.Overloaded, why);
                _replies.Add(query, expired with { IsShed = true });
                _served.Add(query);
                continue;
            }

            query.IsRunning = true;
            var isAnswered = _runner.Serve(query);
            query.IsRunning = false;
            query.Cost ??= _clock.HighResMonotonicClock - startedAt;
            if (isAnswered)
            {
                _served.Add(query);
            }
            else
            {
                _served.Defer(query);
            }
        }

        _runner.EndBatch();
        _served.Flush();
    }

    public void Refuse(ServeQueries serve, string why)
    {
        _replies.Term = serve.Term;
        foreach (var query in serve.Queries)
        {
            _replies.Add(query, FailureAnswer.Rejected(_replies.Term, RejectionReason.StateMachineHalted, why));
            _served.Add(query);
        }

        _served.Flush();
    }

    /// <summary>Lets the blocking queries go on after a batch of entries.</summary>
    public void Wake(bool isReadable)
    {
        _events.WakeIfPublished();
        if (_isWaitOver)
        {
            OnWaitOver(isReadable);
        }

        if (_due.Count > 0 || _turns.HasGranted)
        {
            QueueRerun();
        }
    }

    /// <summary>
    /// Reruns the blocking queries that are due, if the state may be read. They must not see a state that a failed command has changed,
    /// or one that a digest has yet to confirm.
    /// </summary>
    public void RunDue(bool isReadable)
    {
        _isRerunQueued = false;
        if (isReadable)
        {
            _runner.RunDue();
        }
    }

    public void OnWaitOver(bool isReadable)
    {
        _isWaitOver = !isReadable;
        if (isReadable)
        {
            _runner.OnWaitOver();
        }
    }

    public void OnEndWaitingQueries(EndWaitingQueries request)
    {
        _runner.EndAll(request.Why);
        _served.Flush();
    }

    public void OnReceipt(ReceiptArrived receipt) => _turns.OnReceipt(receipt);

    public void OnTurn(TurnGranted turn)
    {
        _turns.OnGranted(turn);
        QueueRerun();
    }

    public void CheckTurns() => _turns.OnCheck();

    /// <summary>Makes the blocking queries time out. Their answers leave with the next flush.</summary>
    public void EndAll(string why) => _runner.EndAll(why);

    public void OnStateReplaced()
    {
        _events.Reset();
        _runner.WakeAll();
    }

    public void CheckBackups() => _backups.OnCheck();

    public void Stop() => _runner.Stop();

    /// <summary>Reruns the queries after all messages that are already in the mailbox, instead of after each of them.</summary>
    private void QueueRerun()
    {
        if (!_isRerunQueued)
        {
            _isRerunQueued = true;
            _self.Tell(new RunDueQueries());
        }
    }
}

internal sealed record RunDueQueries : IDeadLetterSuppression;

/// <summary>
/// Makes the blocking queries time out, because the server no longer serves. Their clients ask again and are sent elsewhere.
/// </summary>
internal sealed record EndWaitingQueries(string Why);
