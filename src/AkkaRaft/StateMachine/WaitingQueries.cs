using Akka.Actor;

namespace AkkaRaft.StateMachine;

/// <summary>
/// Holds blocking queries and reruns them after entries are applied. A rerun reads a later state, so its answer is as consistent as an
/// immediate one.
/// </summary>
internal sealed class WaitingQueries(
    RaftSettings settings,
    QueryRunner runner,
    ReplicatedState state,
    ReplyBatcher replies,
    IActorRef self,
    ITimeProvider scheduler,
    Func<ITimerScheduler> timers)
{
    /// <summary>Ordered by deadline.</summary>
    private readonly List<WaitingQuery> _waiting = [];

    private readonly List<WaitingQuery> _due = [];
    private int _polled;
    private bool _endIsScheduled;
    private bool _runIsDue;

    private TimeSpan Now => scheduler.HighResMonotonicClock;

    public Answer Add(PendingQuery query, object decoded, BlockingQuery blocking)
    {
        if (_waiting.Count >= settings.MaxWaitingQueries)
        {
            blocking.End();
            return FailureAnswer.Refusal(replies.Term, RejectionReason.Overloaded);
        }

        var waiting = new WaitingQuery(query, decoded, Now + settings.QueryWaitMax);
        _waiting.Add(waiting);
        Wait(waiting, blocking);
        ScheduleEnd();
        return new WaitingAnswer(0, settings.QueryWaitMax);
    }

    /// <summary>Runs the due queries once after all queued entries, instead of after each batch.</summary>
    public void RunLater()
    {
        if ((_polled > 0 || _due.Count > 0) && !_runIsDue)
        {
            _runIsDue = true;
            self.Tell(RunWaitingQueries.Instance);
        }
    }

    public void OnRunDue()
    {
        _runIsDue = false;
        Run();
    }

    public void Run()
    {
        WaitingQuery[] due = [.. _due, .. _polled > 0 ? _waiting.Where(waiting => waiting.Blocking == BlockingQuery.Instance) : []];
        Run(due);
    }

    public void Clear()
    {
        foreach (var waiting in _waiting)
        {
            waiting.Blocking?.End();
            Answer(waiting.Query, new NoResultAnswer(0, state.LastApplied, "the state machine has failed") { TimedOut = true });
        }

        _waiting.Clear();
        _due.Clear();
        _polled = 0;
    }

    public void RunAll() => Run([.. _waiting]);

    /// <summary>Runs woken queries first, because timing them out would lose the event that woke them.</summary>
    public void OnWaitOver()
    {
        _endIsScheduled = false;
        Run();
        var now = Now;
        foreach (var waiting in _waiting.TakeWhile(waiting => waiting.Until <= now).ToList())
        {
            var why = $"the awaited change did not happen within {SettingsReader.ToText(settings.QueryWaitMax)}";
            Answer(waiting.Query, waiting.Blocking?.End() is { } result
                ? runner.Encode(result, waiting.Decoded)
                : new NoResultAnswer(0, state.LastApplied, why) { TimedOut = true });
            Remove(waiting);
        }

        _waiting.RemoveAll(waiting => waiting.IsOver);
        replies.Flush();
        ScheduleEnd();
    }

    private void Run(WaitingQuery[] due)
    {
        _due.Clear();
        foreach (var waiting in due)
        {
            _polled -= waiting.Blocking == BlockingQuery.Instance ? 1 : 0;
            if (runner.Run(waiting.Decoded, out var blocking) is { } answer)
            {
                waiting.IsOver = true;
                Answer(waiting.Query, answer);
            }
            else
            {
                Wait(waiting, blocking!);
            }
        }

        if (Array.Exists(due, waiting => waiting.IsOver))
        {
            _waiting.RemoveAll(waiting => waiting.IsOver);
        }

        replies.Flush();
    }

    private void Wait(WaitingQuery waiting, BlockingQuery blocking)
    {
        waiting.Blocking = blocking;
        if (blocking == BlockingQuery.Instance)
        {
            _polled++;
            return;
        }

        blocking.Woken = query =>
        {
            waiting.Decoded = query;
            _due.Add(waiting);
        };
    }

    private void Remove(WaitingQuery waiting)
    {
        waiting.IsOver = true;
        _polled -= waiting.Blocking == BlockingQuery.Instance ? 1 : 0;
        _due.Remove(waiting);
    }

    private void Answer(PendingQuery query, Answer answer) => replies.Add(query.Client, query.Id, answer, query.MaxAnswerBytes);

    private void ScheduleEnd()
    {
        if (!_endIsScheduled && _waiting.Count > 0)
        {
            _endIsScheduled = true;
            var left = TimeSpan.FromTicks(Math.Max(0, (_waiting[0].Until - Now).Ticks));
            timers().StartSingleTimer(WaitIsOver.Instance, WaitIsOver.Instance, left);
        }
    }

    private sealed class WaitingQuery(PendingQuery query, object decoded, TimeSpan until)
    {
        public PendingQuery Query => query;

        public object Decoded { get; set; } = decoded;

        public TimeSpan Until => until;

        public BlockingQuery? Blocking { get; set; }

        public bool IsOver { get; set; }
    }
}

internal sealed class RunWaitingQueries
{
    public static readonly RunWaitingQueries Instance = new();
}

internal sealed class WaitIsOver
{
    public static readonly WaitIsOver Instance = new();
}
