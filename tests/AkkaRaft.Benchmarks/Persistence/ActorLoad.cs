using System.Diagnostics;
using System.Text.Json.Serialization;
using Akka.Actor;
using Akka.Persistence;
using AkkaRaft.Benchmarks.Commands;
using AkkaRaft.Persistence;

namespace AkkaRaft.Benchmarks.Persistence;

[JsonDerivedType(typeof(Fill), "fill")]
[JsonDerivedType(typeof(Recover), "recover")]
[JsonDerivedType(typeof(Write), "write")]
[JsonDerivedType(typeof(FindLeader), "leader")]
internal abstract record ActorOrder;

/// <summary>Writes the events that <see cref="Recover"/> reads.</summary>
internal sealed record Fill(int Actors, int Events) : ActorOrder;

internal sealed record Recover(int Actors, int Events) : ActorOrder;

/// <summary>New actors persist events, one at a time.</summary>
internal sealed record Write(int Actors, double Seconds) : ActorOrder;

internal sealed record FindLeader : ActorOrder;

internal sealed record OrderResult(long Events = 0, double Seconds = 0, double LongestSeconds = 0, int Leader = 0);

/// <summary>Carries out orders with ordinary persistent actors. If one of them stops, the process fails.</summary>
internal sealed class ActorLoad(ActorSystem system, PersistenceHostOptions options)
{
    private const int EventBytes = 100;

    public async Task<OrderResult> RunAsync(ActorOrder order)
    {
        if (options.Database is null)
        {
            await RaftPersistence.Get(system).Client.WhenReadyAsync();
        }

        return order switch
        {
            Fill fill => await WriteAsync(StoredIds(fill.Actors), new Run(fill.Events, TimeSpan.MaxValue)),
            Recover recover => await RecoverAsync(recover),
            Write write => await WriteAsync(NewIds(write.Actors), new Run(long.MaxValue, TimeSpan.FromSeconds(write.Seconds))),
            _ => await FindLeaderAsync(),
        };
    }

    private static IEnumerable<string> StoredIds(int count) => Enumerable.Range(0, count).Select(number => $"stored-{number}");

    private static IEnumerable<string> NewIds(int count) => Enumerable.Range(0, count).Select(_ => $"{Guid.NewGuid()}");

    private static Task<OrderResult[]> AskAllAsync(List<IActorRef> actors, Run run) =>
        Task.WhenAll(actors.Select(actor => actor.Ask<OrderResult>(run, Worker.Timeout)));

    private List<IActorRef> Start(IEnumerable<string> ids) => [.. ids.Select(id => system.ActorOf(Props.Create(() => new Appender(id))))];

    private async Task<OrderResult> WriteAsync(IEnumerable<string> ids, Run run)
    {
        var actors = Start(ids);
        await AskAllAsync(actors, Run.Nothing);
        var watch = Stopwatch.StartNew();
        var results = await AskAllAsync(actors, run);
        var seconds = watch.Elapsed.TotalSeconds;
        actors.ForEach(system.Stop);
        return new OrderResult(results.Sum(result => result.Events), seconds, results.Max(result => result.LongestSeconds));
    }

    private async Task<OrderResult> RecoverAsync(Recover recover)
    {
        var watch = Stopwatch.StartNew();
        var actors = Start(StoredIds(recover.Actors));
        var results = await AskAllAsync(actors, Run.Nothing);
        var seconds = watch.Elapsed.TotalSeconds;
        actors.ForEach(system.Stop);
        return results.All(result => result.Events == recover.Events)
            ? new OrderResult(Seconds: seconds)
            : throw new BenchmarkException("An actor has not recovered all its events.");
    }

    private async Task<OrderResult> FindLeaderAsync()
    {
        var status = await RaftPersistence.Get(system).Client.StatusAsync(StoreTrio.AddressOf(options.Ports[0]));
        return new OrderResult(Leader: int.Parse(status.Leader!.Value.Value));
    }

    /// <summary>Persists until the actor has this many events, or until the time is over.</summary>
    private sealed record Run(long Events, TimeSpan Time)
    {
        public static readonly Run Nothing = new(0, TimeSpan.Zero);
    }

    private sealed class Appender : ReceivePersistentActor
    {
        private readonly Stopwatch _running = new();
        private IActorRef _caller = ActorRefs.Nobody;
        private long _events;
        private TimeSpan _longest;

        public Appender(string id)
        {
            PersistenceId = id;
            Recover<byte[]>(_ => _events++);
            Command<Run>(run =>
            {
                _caller = Sender;
                _running.Restart();
                Continue(run);
            });
        }

        public override string PersistenceId { get; }

        protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) =>
            _caller.Tell(new Status.Failure(cause));

        private void Continue(Run run)
        {
            var start = _running.Elapsed;
            if (_events >= run.Events || start >= run.Time)
            {
                _caller.Tell(new OrderResult(_events, LongestSeconds: _longest.TotalSeconds));
                return;
            }

            // Random bytes, so that neither side can compress them.
            var payload = new byte[EventBytes];
            Random.Shared.NextBytes(payload);
            Persist(payload, _ =>
            {
                _events++;
                _longest = TimeSpan.FromTicks(Math.Max(_longest.Ticks, (_running.Elapsed - start).Ticks));
                Continue(run);
            });
        }
    }
}
