using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Messages;
using AkkaRaft.Server;
using AkkaRaft.TestKit;
using AkkaRaft.TestKit.Time;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Server.Overload;

/// <summary>
/// A cluster whose state machines take virtual time: a number takes that many milliseconds, and so does each # in a string.
/// </summary>
public abstract class OverloadKit : RaftTestKit
{
    private const string ProductTimeouts =
        "akka-raft { election-timeout-min = 600ms, election-timeout-max = 1s, heartbeat-interval = 100ms }";

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<IActorRef, TimeSpan> _busyUntil = [];
    private readonly List<(TimeSpan DoneAt, SeededDispatcher.Delivery Delivery)> _work = [];
    private readonly PayloadCodec _codec;

    protected OverloadKit(string config = "")
        : base(stateMachine: () => new Stateless(), config: $"{ProductTimeouts}\n{config}")
    {
        _codec = new PayloadCodec(Sys, allowJson: false);
        var network = Scheduler.HoldsBack!;
        Scheduler.HoldsBack = delivery => Intercept?.Invoke(delivery) == true || network(delivery) || TakesTime(delivery);

        // The kit checks its invariants after each timer, so a timer for each batch would be slow.
        Sys.Scheduler.Advanced.ScheduleRepeatedly(Step, Step, DeliverFinishedWork);
    }

    public enum Ending
    {
        Pending,
        Succeeded,
        Rejected,
        Canceled,
        Unknown,
    }

    /// <summary>How many queries have reached a state machine.</summary>
    protected int QueriesRun { get; private set; }

    /// <summary>How many times longer than usual the state machines take from now on.</summary>
    protected int Slowdown { get; set; } = 1;

    protected override bool ComparesStates => false;

    /// <summary>Sees each message first, and returns true if it has handled it.</summary>
    private protected Func<SeededDispatcher.Delivery, bool>? Intercept { get; set; }

    protected static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);

    protected static void AssertAllSucceed(IEnumerable<Outcome> outcomes) =>
        Assert.Equal([Ending.Succeeded], outcomes.Select(outcome => outcome.Ending).Distinct());

    /// <summary>Starts a call below the client's public methods, because rethrowing each rejection would take most of the time.</summary>
    protected Outcome Start(RaftClient client, object work, bool isQuery = false, CancellationToken cancellation = default)
    {
        var payload = _codec.Encode(work);
        var call = new Call(isQuery ? new QueryRequest(payload) : new ProposeRequest(payload));
        var outcome = new Outcome(Elapsed, isQuery);
        call.Ended = () => outcome.End(Elapsed, call.Task.Exception?.InnerException switch
        {
            null => call.IsCanceled ? Ending.Canceled : Ending.Succeeded,
            ProposalRejectedException or QueryFailedException { Reason: not null } => Ending.Rejected,
            _ => Ending.Unknown,
        });
        _ = client.CallAsync(call, cancellation);
        return outcome;
    }

    protected CancellationToken CancelAfter(double seconds)
    {
        var timeout = new CancellationTokenSource();
        Sys.Scheduler.Advanced.ScheduleOnce(Seconds(seconds), timeout.Cancel);
        return timeout.Token;
    }

    /// <summary>Starts requests whether or not earlier ones have ended. The list fills as time passes.</summary>
    /// <remarks>They arrive at a fixed rate, or as a Poisson process if <paramref name="random"/> is given.</remarks>
    protected List<Outcome> Offer(double perSecond, double seconds, Func<int, Outcome> start, Random? random = null)
    {
        List<Outcome> outcomes = [];
        var count = 0;
        var next = 0.5 / perSecond;
        for (var at = Step; at <= Seconds(seconds); at += Step)
        {
            for (; next <= at.TotalSeconds; count++)
            {
                next += (random is null ? 1 : -Math.Log(1 - random.NextDouble())) / perSecond;
            }

            var due = count;
            Sys.Scheduler.Advanced.ScheduleOnce(at, () =>
            {
                while (outcomes.Count < due)
                {
                    outcomes.Add(start(outcomes.Count));
                }
            });
        }

        return outcomes;
    }

    private bool TakesTime(SeededDispatcher.Delivery delivery)
    {
        if (delivery.Message is not (EntryBatch or ServeQueries))
        {
            return false;
        }

        var busyUntil = _busyUntil.GetValueOrDefault(delivery.Receiver);
        var doneAt = (busyUntil > Elapsed ? busyUntil : Elapsed) + DurationOf(delivery.Message);
        _busyUntil[delivery.Receiver] = doneAt;
        _work.Add((doneAt, delivery));
        return true;
    }

    private void DeliverFinishedWork()
    {
        var finished = _work.FindAll(work => work.DoneAt <= Elapsed);
        _work.RemoveAll(work => work.DoneAt <= Elapsed);
        finished.ForEach(work => work.Delivery.Deliver());
    }

    /// <summary>Also sets each request's cost. The server cannot measure it, because virtual time stands still within a message.</summary>
    private TimeSpan DurationOf(object message)
    {
        var batch = message as EntryBatch;
        var queries = (message as ServeQueries)?.Queries ?? [];
        QueriesRun += queries.Count;
        foreach (var request in batch?.Requests.OfType<PendingRequest>() ?? queries)
        {
            request.Cost = CostOf(request.Message.Payload);
        }

        var payloads = batch?.Entries.Select(entry => (entry.Payload as SessionCommand)?.Command ?? entry.Payload as Command)
            ?? queries.Select(query => query.Message.Payload);
        return payloads.Aggregate(TimeSpan.Zero, (sum, payload) => sum + CostOf(payload));
    }

    private TimeSpan CostOf(Command? payload) => (payload is null ? null : _codec.Decode(payload)) switch
    {
        int milliseconds => TimeSpan.FromMilliseconds(Slowdown * milliseconds),
        string text => TimeSpan.FromMilliseconds(text.Count(character => character == '#')),
        _ => TimeSpan.Zero,
    };

    public sealed record Outcome(TimeSpan StartedAt, bool IsQuery)
    {
        public Ending Ending { get; private set; }

        public TimeSpan EndedAt { get; private set; }

        /// <summary>Runs when the call has ended.</summary>
        public Action? Then { get; set; }

        public void End(TimeSpan now, Ending ending)
        {
            EndedAt = now;
            Ending = ending;
            Then?.Invoke();
        }
    }

    /// <summary>Answers a query of the type <c>long</c> with that many bytes.</summary>
    private sealed class Stateless : IStateMachine
    {
        public object? Apply(LogIndex index, object command) => null;

        public object? Query(object query) => query switch
        {
            long bytes => new byte[bytes],
            "wait" => BlockingQuery.Instance,
            _ => null,
        };
    }
}
