using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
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
    ReplyBatcher replies, QueryTurns turns, List<WaitingQuery> due, ITimeProvider clock, ITimerScheduler timers, RequestGate gate)
{
    /// <summary>Once results of this size have found no room, the other woken queries wait for their turn without running.</summary>
    private const int MaxDiscardedBytes = 16 << 20;

    private readonly EqualAnswers _equal = new(stateMachines.Codec);

    /// <summary>The blocking queries that have no answer yet, ordered by deadline. Removing one does not visit the others.</summary>
    private readonly SortedSet<WaitingQuery> _waiting = new(WaitingQuery.ByDeadline);

    private long _lastNumber;

    private TimeSpan Now => clock.HighResMonotonicClock;

    /// <summary>Runs a new query. Returns false if its result must wait for room. Call <see cref="EndBatch"/> afterwards.</summary>
    public bool Serve(PendingRequest query)
    {
        try
        {
            // An empty query, such as ServerHealth's, only requests the applied index.
            var decoded = query.Message.Payload is { } payload ? stateMachines.Decode(payload, isCommand: false) : null;
            var ready = decoded switch
            {
                null => new ResultAnswer(0, user.LastApplied, null),
                TakeBackup backup when !gate.MayAdminister(query, backup) =>
                    new NoResultAnswer(0, user.LastApplied, IAttachedStateMachine.Denied),
                IUserRequest when RefusalOf(query, decoded) is { } refusal => user.AnswerOf(user.LastApplied, decoded, refusal),
                _ => null,
            };
            if (ready is null)
            {
                return TryAnswerNew(new RepeatableQuery(query, decoded!));
            }

            replies.Add(query, ready);
        }
        catch (SerializationException cause)
        {
            replies.Add(query, FailureOf(FailureText.MessageOf(cause), OutOfMemory.IsCauseOf(cause)));
        }

        return true;
    }

    /// <summary>Forgets the answers that equal queries could share, because the state may change next.</summary>
    public void EndBatch() => _equal.Clear();

    /// <summary>Runs the woken queries, and those whose turn has come.</summary>
    public void RunDue()
    {
        Rerun([.. due]);
        turns.RunGranted(query => Send(query, ResultCause.Query) is null);
        EndBatch();
    }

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
        turns.EndAll(why);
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

    private bool TryAnswerNew(RepeatableQuery query)
    {
        if (Send(query, ResultCause.Query) is not { } discardedBytes)
        {
            return true;
        }

        turns.Add(query, discardedBytes, timeLeft: null);
        return false;
    }

    /// <summary>Runs a query, and sends its answer or lets it block. Returns the size of a result that finds no room.</summary>
    private int? Send(RepeatableQuery query, ResultCause cause)
    {
        var outcome = _equal.Find(query) ?? RunAndRemember(query);
        if (outcome is Answer answer)
        {
            return replies.TryAdd(query.Request, answer, cause) ? null : answer.SizeBytes;
        }

        if (query.Waiting is { } woken)
        {
            Wait(woken, (BlockingQuery)outcome);
        }
        else
        {
            replies.Add(query.Request, Hold(query.Request, query.Decoded, (BlockingQuery)outcome));
        }

        return null;
    }

    private object RunAndRemember(RepeatableQuery query)
    {
        var outcome = Run(query.Decoded);
        if (outcome is Answer answer)
        {
            _equal.Add(query, answer);
        }

        return outcome;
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
            return FailureOf(why, OutOfMemory.IsCauseOf(cause));
        }

        var outcome = result as BlockingQuery ?? (object)user.AnswerOf(user.LastApplied, query, result);
        return outcome is NoResultAnswer none ? FailureOf(none.Why, none.LacksMemory) : outcome;
    }

    /// <summary>A lack of memory is an overload. A final failure would end a watch or a subscription.</summary>
    private Answer FailureOf(string why, bool lacksMemory) => lacksMemory
        ? FailureAnswer.Rejected(replies.Term, RejectionReason.Overloaded, $"it is short of memory: {why}") with { IsShed = true }
        : new NoResultAnswer(0, user.LastApplied, why);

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
        Wait(new WaitingQuery(query, Now + remaining, _lastNumber) { Decoded = decoded }, blocking);
        return new WaitingAnswer(0, remaining);
    }

    private void Rerun(WaitingQuery[] queries)
    {
        due.Clear();
        var discardedBytes = 0L;
        var lastBytes = 0;

        // A state machine may still wake a query that has timed out.
        foreach (var waiting in queries.Where(_waiting.Contains))
        {
            var query = new RepeatableQuery(waiting.Query, waiting.Decoded, waiting);
            waiting.Blocking = null;
            var discarded = discardedBytes < MaxDiscardedBytes ? Send(query, ResultCause.Change) : lastBytes;
            if (waiting.Blocking is null)
            {
                _waiting.Remove(waiting);
            }

            if (discarded is { } bytes)
            {
                lastBytes = bytes;
                discardedBytes += bytes;
                turns.Add(query, bytes, timeLeft: waiting.Until - Now);
            }
        }
    }

    private void Wait(WaitingQuery waiting, BlockingQuery blocking)
    {
        if (_waiting.Add(waiting) && _waiting.Min == waiting)
        {
            var remaining = TimeSpan.FromTicks(Math.Max(0, (waiting.Until - Now).Ticks));
            timers.StartSingleTimer(nameof(BlockingQueryTimeout), new BlockingQueryTimeout(), remaining);
        }

        waiting.Blocking = blocking;
        if (blocking == BlockingQuery.Instance)
        {
            due.Add(waiting);
            return;
        }

        blocking.Woken = query =>
        {
            waiting.IsReplaced |= !ReferenceEquals(query, waiting.Decoded);
            waiting.Decoded = query;
            due.Add(waiting);
        };
    }

    private NoResultAnswer TimedOut(string why) => new(0, user.LastApplied, why) { TimedOut = true };
}

internal sealed record BlockingQueryTimeout;
