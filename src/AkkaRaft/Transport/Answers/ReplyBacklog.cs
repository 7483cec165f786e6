using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using AkkaRaft.Core;
using AkkaRaft.Messages;

namespace AkkaRaft.Transport;

/// <summary>
/// Sends replies to the actors of other systems, as the <see cref="AnswerBudget"/> and each system's <see cref="ReplyLink"/> have room.
/// A reply that finds none waits here for a while. The owner must pass on each <see cref="ActorIdentity"/> and <see cref="CheckBacklog"/>.
/// </summary>
/// <param name="context">The actor that sends the replies.</param>
/// <param name="timers">Its timers.</param>
/// <param name="onRejected">Counts a query whose result was dropped.</param>
internal sealed class ReplyBacklog(IActorContext context, ITimerScheduler timers, Action? onRejected = null)
{
    public const string WhyFull = "too many earlier replies have not reached the sender's actor system yet."
        + " Send fewer requests at once, or use a RaftClient or a region's proxy";

    /// <summary>How long a reply waits here. An <c>Ask</c> usually waits for five seconds, and the link may take three more.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1.5);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>How long an idle system is remembered at least. A client has a new address after each start.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    private readonly AnswerBudget _budget = AnswerBudget.Of(context.System);
    private readonly Dictionary<string, ReplyLink> _links = [];
    private readonly Dictionary<ReplyLink, Line> _lines = [];

    /// <summary>How many waiting replies have each result. Those to equal queries have the same array.</summary>
    private readonly Dictionary<ReadOnlyMemory<byte>, int> _results = [];
    private long _resultBytes;
    private bool _isCheckSoon;

    private TimeSpan Now => context.System.Scheduler.MonotonicClock;

    /// <summary>Whether a sender's new requests must be rejected.</summary>
    public bool IsFull(IActorRef sender)
    {
        if (LinkOf(sender) is not { IsFull: true } link)
        {
            return false;
        }

        link.ProbeAgain();
        return true;
    }

    /// <summary>Sends a reply. If it finds no room within <c>maxWait</c>, a query gets a failure instead.</summary>
    public void Send(Raft.Reply reply, IActorRef receiver, TimeSpan maxWait)
    {
        if (LinkOf(receiver) is not { } link)
        {
            receiver.Tell(reply, context.Self);
            return;
        }

        // One actor's replies keep their order.
        var result = ResultOf(reply);
        var line = _lines.GetValueOrDefault(link);
        if (line?.Receivers.ContainsKey(receiver) != true && link.TrySend(reply, receiver, result.Length))
        {
            return;
        }

        var waiting = new Waiting(reply, receiver, result, Now + maxWait);
        if (!_results.ContainsKey(result) && _resultBytes >= _budget.CapacityBytes)
        {
            GiveUp(link, waiting);
            return;
        }

        line ??= new Line();
        _lines[link] = line;
        line.Replies.Enqueue(waiting);
        Count(line, waiting, 1);
        link.RequestTurn(line.Replies.Peek().Result.Length);
        if (!_isCheckSoon)
        {
            ScheduleCheck();
        }
    }

    public void OnProbeAnswered(ActorIdentity answer)
    {
        if ($"{answer.MessageId}".Split(' ', count: 2) is [var id, var address] && _links.TryGetValue(address, out var link))
        {
            link.OnProbeAnswered(id);
            SendWaiting(link);
        }
    }

    public void OnCheck(CheckBacklog check)
    {
        if (check.Link is { } granted)
        {
            SendWaiting(granted);
            return;
        }

        var now = Now;
        foreach (var link in _lines.Keys.ToList())
        {
            GiveUpAll(link, waiting => waiting.Until <= now);
            link.ProbeAgain();
            SendWaiting(link);
        }

        foreach (var (address, link) in _links.Where(each => now - each.Value.UsedAt >= Memory && !_lines.ContainsKey(each.Value)))
        {
            link.Close();
            _links.Remove(address);
        }

        if (_lines.Count == 0)
        {
            // A burst of clients must not leave a large table behind.
            _links.TrimExcess();
        }

        ScheduleCheck();
    }

    /// <summary>Answers all that waits, because the owner stops.</summary>
    public void End()
    {
        foreach (var link in _links.Values)
        {
            GiveUpAll(link, _ => true);
            link.Close();
        }
    }

    private static ReadOnlyMemory<byte> ResultOf(Raft.Reply reply) => reply switch
    {
        Raft.Answered { Result: Payload result } => result.Data,
        Raft.Committed { Result: Payload result } => result.Data,
        _ => default,
    };

    private void ScheduleCheck()
    {
        _isCheckSoon = _lines.Count > 0;
        if (_links.Count > 0)
        {
            timers.StartSingleTimer(nameof(CheckBacklog), new CheckBacklog(), _isCheckSoon ? CheckInterval : Memory);
        }
    }

    private void SendWaiting(ReplyLink link)
    {
        if (!_lines.TryGetValue(link, out var line))
        {
            return;
        }

        while (line.Replies.TryPeek(out var next) && link.TrySend(next.Reply, next.Receiver, next.Result.Length))
        {
            Count(line, line.Replies.Dequeue(), -1);
        }

        if (line.Replies.TryPeek(out var first))
        {
            link.RequestTurn(first.Result.Length);
            return;
        }

        _lines.Remove(link);
        link.EndTurn();
    }

    private void GiveUpAll(ReplyLink link, Func<Waiting, bool> matches)
    {
        var line = _lines.GetValueOrDefault(link);
        for (var left = line?.Replies.Count ?? 0; left > 0; left--)
        {
            var waiting = line!.Replies.Dequeue();
            if (matches(waiting))
            {
                Count(line, waiting, -1);
                GiveUp(link, waiting);
            }
            else
            {
                line.Replies.Enqueue(waiting);
            }
        }
    }

    /// <summary>Rejects a query. Any other reply is sent without room, because a command's outcome must not get lost.</summary>
    private void GiveUp(ReplyLink link, Waiting waiting)
    {
        if (waiting.Reply is not Raft.Answered answered)
        {
            link.Send(waiting.Reply, waiting.Receiver, waiting.Result.Length);
            return;
        }

        var failure = new Raft.QueryFailed(RejectionReason.Overloaded, $"The query failed: {WhyFull}.", RequestDiagnostics.None);
        link.Send(failure with { CorrelationId = answered.CorrelationId }, waiting.Receiver, resultBytes: 0);
        onRejected?.Invoke();
    }

    private void Count(Line line, Waiting waiting, int change)
    {
        Count(line.Receivers, waiting.Receiver, change);
        if (Count(_results, waiting.Result, change))
        {
            _resultBytes += change * waiting.Result.Length;
        }
    }

    /// <summary>Changes a key's count. Returns whether the key was added or removed.</summary>
    private static bool Count<TKey>(Dictionary<TKey, int> counts, TKey key, int change)
        where TKey : notnull
    {
        var before = counts.GetValueOrDefault(key);
        counts[key] = before + change;
        return before == 0 || (before + change == 0 && counts.Remove(key));
    }

    private ReplyLink? LinkOf(IActorRef actor)
    {
        if (actor is not RemoteActorRef)
        {
            return null;
        }

        var address = actor.Path.Address.ToString();
        if (!_links.TryGetValue(address, out var link))
        {
            link = new ReplyLink(actor.Path.Address, context, _budget);
            _links.Add(address, link);
            if (_links.Count == 1)
            {
                ScheduleCheck();
            }
        }

        link.UsedAt = Now;
        return link;
    }

    private sealed record Waiting(Raft.Reply Reply, IActorRef Receiver, ReadOnlyMemory<byte> Result, TimeSpan Until);

    /// <summary>The replies that wait for one link.</summary>
    private sealed class Line
    {
        public Queue<Waiting> Replies { get; } = [];

        /// <summary>How many of them each actor has.</summary>
        public Dictionary<IActorRef, int> Receivers { get; } = [];
    }
}

/// <summary>Makes a <see cref="ReplyBacklog"/> serve a link whose turn has come. Without a link, it looks for what has expired.</summary>
internal sealed record CheckBacklog(ReplyLink? Link = null) : IDeadLetterSuppression;
