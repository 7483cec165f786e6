using Akka.Actor;
using AkkaRaft.Core.Admission;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>
/// Holds the queries whose results have found no room in the budget of answers. Such a result is discarded, and its query runs again in its
/// client's turn. A later state meets its consistency level too.
/// </summary>
internal sealed class QueryTurns(
    RaftSettings settings, Receipts receipts, ReplyBatcher replies, ServedRequests served, ITimeProvider clock, ITimerScheduler timers)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>How often a client is asked for a receipt while its queries wait. The last one may be lost.</summary>
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<IActorRef, Line> _lines = [];
    private readonly List<IActorRef> _granted = [];

    /// <summary>Whether a client's turn has come.</summary>
    public bool HasGranted => _granted.Count > 0;

    private TimeSpan Now => clock.HighResMonotonicClock;

    /// <summary>Lets a query wait for its turn.</summary>
    /// <param name="query">The query.</param>
    /// <param name="resultBytes">The expected size of its result.</param>
    /// <param name="timeLeft">What is left of a blocking query's wait. Any other query waits until its deadline.</param>
    public void Add(RepeatableQuery query, int resultBytes, TimeSpan? timeLeft)
    {
        var now = Now;
        var client = query.Request.Client;
        var until = now + timeLeft ?? Deadlines.AtServer(now, query.Request.Deadline - now ?? settings.RequestTimeout);
        var isFirst = !_lines.TryGetValue(client, out var line);
        line ??= new Line { ProbedAt = now };
        line.Queries.Enqueue(new Queued(query, resultBytes, now, until));
        _lines[client] = line;
        if (query.Waiting is null)
        {
            receipts.RequestTurn(client, line.Queries.Peek().ResultBytes);
        }
        else if (isFirst)
        {
            // This client may have gone while its query waited, so it gets its turn only once it has answered.
            replies.AskForReceipt(client);
        }

        ScheduleCheck();
    }

    public void OnReceipt(ReceiptArrived receipt)
    {
        receipts.OnReceipt(receipt.Client, receipt.Number);
        RequestTurn(receipt.Client);
    }

    public void OnGranted(TurnGranted turn) => _granted.Add(turn.Client);

    /// <summary>Runs the queries of the clients whose turn has come, until a result of each finds no room.</summary>
    public void RunGranted(Func<RepeatableQuery, bool> tryAnswer)
    {
        foreach (var client in _granted)
        {
            var queries = _lines.GetValueOrDefault(client)?.Queries ?? [];
            while (queries.TryPeek(out var next) && TryAnswer(next, tryAnswer))
            {
                queries.Dequeue();
            }

            receipts.EndTurn(client);
            RequestTurn(client);
        }

        _granted.Clear();
        served.Flush();
    }

    /// <summary>Ends the queries that have waited for too long, or whose callers have left.</summary>
    public void OnCheck()
    {
        var now = Now;
        End(queued => queued.Until <= now || queued.Query.Request.IsCanceled, "too many large answers are on their way to their readers");
        foreach (var (client, line) in _lines.Where(each => now - each.Value.ProbedAt >= ProbeInterval))
        {
            line.ProbedAt = now;
            replies.AskForReceipt(client);
        }

        served.Flush();
        ScheduleCheck();
    }

    public void EndAll(string why) => End(_ => true, why);

    private bool TryAnswer(Queued queued, Func<RepeatableQuery, bool> tryAnswer)
    {
        // The client sizes its window by this delay.
        var request = queued.Query.Request;
        var admissionDelay = request.QueueDelay;
        request.QueueDelay += Now - queued.Since;
        if (!tryAnswer(queued.Query))
        {
            request.QueueDelay = admissionDelay;
            return false;
        }

        if (queued.Query.Waiting is null)
        {
            served.Add(request);
        }

        return true;
    }

    private void RequestTurn(IActorRef client)
    {
        if (_lines.TryGetValue(client, out var line) && line.Queries.TryPeek(out var next))
        {
            receipts.RequestTurn(client, next.ResultBytes);
        }
        else
        {
            _lines.Remove(client);
        }
    }

    private void End(Func<Queued, bool> matches, string why)
    {
        foreach (var (client, line) in _lines)
        {
            for (var left = line.Queries.Count; left > 0; left--)
            {
                var queued = line.Queries.Dequeue();
                if (matches(queued))
                {
                    Fail(queued, why);
                }
                else
                {
                    line.Queries.Enqueue(queued);
                }
            }

            if (line.Queries.Count == 0)
            {
                _lines.Remove(client);
                receipts.EndTurn(client);
            }
        }
    }

    private void Fail(Queued queued, string why)
    {
        var request = queued.Query.Request;
        if (queued.Query.Waiting is not null)
        {
            // Its client sends a blocking query again, so a watch goes on.
            replies.Add(request, new NoResultAnswer(0, Core.LogIndex.Zero, why) { TimedOut = true });
            return;
        }

        request.QueueDelay += Now - queued.Since;
        served.Shed(request, why);
    }

    private void ScheduleCheck()
    {
        if (_lines.Count > 0 && !timers.IsTimerActive(nameof(CheckTurns)))
        {
            timers.StartSingleTimer(nameof(CheckTurns), new CheckTurns(), CheckInterval);
        }
    }

    private sealed record Queued(RepeatableQuery Query, int ResultBytes, TimeSpan Since, TimeSpan Until);

    private sealed class Line
    {
        public Queue<Queued> Queries { get; } = [];

        public TimeSpan ProbedAt { get; set; }
    }
}

/// <summary>A query that may run now. <c>Waiting</c> is set if it is a blocking query that has been woken.</summary>
internal readonly record struct RepeatableQuery(PendingRequest Request, object Decoded, WaitingQuery? Waiting = null);

internal sealed record CheckTurns;
