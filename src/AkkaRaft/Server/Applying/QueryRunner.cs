using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Settings;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>
/// Answers queries, and holds blocking queries until they have an answer. <c>due</c> lists the queries to rerun after the next batch of
/// entries. A rerun reads a later state, so it still meets the query's consistency level.
/// </summary>
internal sealed class QueryRunner(
    RaftSettings settings, StateMachineFactory stateMachines, UserStateMachine user, BackupService backups, EventFeed events,
    ReplyBatcher replies, List<WaitingQuery> due, ITimeProvider clock, ITimerScheduler timers, RequestGate gate)
{
    /// <summary>The blocking queries that have no answer yet, ordered by deadline. Removing one does not visit the others.</summary>
    private readonly SortedSet<WaitingQuery> _waiting = new(WaitingQuery.ByDeadline);

    private long _lastNumber;

    private TimeSpan Now => clock.HighResMonotonicClock;

    public void Serve(PendingRequest query)
    {
        try
        {
            // An empty query, such as ServerHealth's, only requests the applied index.
            var decoded = query.Message.Payload is { } payload ? stateMachines.Decode(payload, isCommand: false) : null;
            var result = decoded switch
            {
                null => new ResultAnswer(0, user.LastApplied, null),
                TakeBackup backup when !gate.MayAdminister(query, backup) =>
                    new NoResultAnswer(0, user.LastApplied, IAttachedStateMachine.Denied),
                IUserRequest when RefusalOf(query, decoded) is { } refusal => user.AnswerOf(user.LastApplied, decoded, refusal),
                _ => Run(decoded),
            };
            replies.Add(query, result as Answer ?? Hold(query, decoded!, (BlockingQuery)result));
        }
        catch (SerializationException cause)
        {
            replies.Add(query, new NoResultAnswer(0, user.LastApplied, FailureText.MessageOf(cause)));
        }
    }

    public void RunDue() => Rerun([.. due]);

    /// <summary>Makes all waiting queries due, because the state that they waited on has been replaced.</summary>
    public void WakeAll()
    {
        due.Clear();
        due.AddRange(_waiting);
    }

    public void EndAll(string why)
    {
        foreach (var waiting in _waiting)
        {
            waiting.Blocking?.End();
            replies.Add(waiting.Query, TimedOut(why));
        }

        _waiting.Clear();
        due.Clear();
    }

    /// <summary>Times out expired queries. Woken queries run first, because a timeout would lose the event that woke them.</summary>
    public void OnWaitOver()
    {
        RunDue();
        var now = Now;
        while (_waiting.Min is { } waiting && waiting.Until <= now)
        {
            _waiting.Remove(waiting);
            replies.Add(waiting.Query, waiting.Blocking?.End() is { } result
                ? user.AnswerOf(user.LastApplied, waiting.Decoded, result)
                : TimedOut($"the awaited change did not happen within {SettingsReader.ToText(settings.QueryWaitMax)}"));
        }

        due.RemoveAll(waiting => waiting.Until <= now);
        replies.Flush();
        if (_waiting.Min is { } next)
        {
            timers.StartSingleTimer(nameof(BlockingQueryTimeout), new BlockingQueryTimeout(), next.Until - now);
        }
    }

    public void Stop() => backups.Stop();

    private object? RefusalOf(PendingRequest query, object decoded)
    {
        var verdict = gate.Judge(query, decoded);
        gate.Record(query, decoded, verdict);
        return verdict.Refusal;
    }

    /// <summary>Returns an <see cref="Answer"/>, or a <see cref="BlockingQuery"/> if the query has to wait.</summary>
    private object Run(object query)
    {
        object? result;
        try
        {
            result = query switch
            {
                BackupQuery backup => backups.Answer(backup),
                ReadEvents read => events.Answer(read),
                _ => user.Query(query),
            };
        }
        catch (Exception cause)
        {
            user.ThrowIfEngineFailed();

            // A query changes nothing, so only its client is affected.
            var culprit = query is BackupQuery ? "the backup has failed with" : "the state machine threw";
            var why = $"{culprit} {cause.GetType().Name}: {FailureText.MessageOf(cause)}";
            return new NoResultAnswer(0, user.LastApplied, why);
        }

        return result is BlockingQuery ? result : user.AnswerOf(user.LastApplied, query, result);
    }

    private Answer Hold(PendingRequest query, object decoded, BlockingQuery blocking)
    {
        if (_waiting.Count >= settings.MaxWaitingQueries)
        {
            blocking.End();
            var detail = $"{settings.MaxWaitingQueries} queries are already waiting; raise akka-raft.max-waiting-queries";
            var rejection = new Rejection(replies.Term, null, RejectionReason.Overloaded) { Detail = detail };
            return new FailureAnswer(0, rejection, null, []) { IsShed = true };
        }

        var waited = ((QueryRequest)query.Message).Waited;
        var remaining = waited < settings.QueryWaitMax ? settings.QueryWaitMax - waited : TimeSpan.Zero;
        _lastNumber++;
        var waiting = new WaitingQuery(query, Now + remaining, _lastNumber) { Decoded = decoded };
        _waiting.Add(waiting);
        Wait(waiting, blocking);
        if (_waiting.Min == waiting)
        {
            timers.StartSingleTimer(nameof(BlockingQueryTimeout), new BlockingQueryTimeout(), remaining);
        }

        return new WaitingAnswer(0, remaining);
    }

    private void Rerun(WaitingQuery[] queries)
    {
        due.Clear();
        foreach (var waiting in queries)
        {
            // A state machine may still wake a query that has timed out.
            if (!_waiting.Contains(waiting))
            {
                continue;
            }

            switch (Run(waiting.Decoded))
            {
                case BlockingQuery blocking:
                    Wait(waiting, blocking);
                    break;
                case Answer answer:
                    waiting.Blocking = null;
                    _waiting.Remove(waiting);
                    replies.Add(waiting.Query, answer);
                    break;
            }
        }

        replies.Flush();
    }

    private void Wait(WaitingQuery waiting, BlockingQuery blocking)
    {
        waiting.Blocking = blocking;
        if (blocking == BlockingQuery.Instance)
        {
            due.Add(waiting);
            return;
        }

        blocking.Woken = query =>
        {
            waiting.Decoded = query;
            due.Add(waiting);
        };
    }

    private NoResultAnswer TimedOut(string why) => new(0, user.LastApplied, why) { TimedOut = true };
}

internal sealed record BlockingQueryTimeout;
