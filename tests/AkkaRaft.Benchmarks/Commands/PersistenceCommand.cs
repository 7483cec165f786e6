using System.CommandLine;
using AkkaRaft.Benchmarks.Persistence;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>persistence</c>: persistent actors on Raft, next to Akka.Persistence.Sql on a replicated PostgreSQL.</summary>
internal sealed class PersistenceCommand
{
    private const string Name = "persistence";
    private const string Raft = "Raft";
    private const string Postgres = "PostgreSQL";
    private const int RecoveringActors = 1_000;
    private const int EventsPerActor = 100;

    private static readonly Dictionary<int, Row> Speeds = new()
    {
        [1] = new Row("Events/s, 1 actor", Target: 1.0, IsHigherBetter: true),
        [64] = new Row("Events/s, 64 actors", Target: 1.3, IsHigherBetter: true),
        [256] = new Row("Events/s, 256 actors", Target: 1.3, IsHigherBetter: true),
    };

    private static readonly Row Recovery = new("Seconds to recover 1,000 actors with 100 events", Target: 1.0);
    private static readonly Row Pause = new("Seconds of the longest write at kill -9 of the leader");

    private readonly Option<int> _repeats = Measures.Number("--repeats", "How many times each figure is measured.", 5, 1);
    private readonly Option<double> _seconds = Measures.Number("--seconds", "How many seconds each load takes.", 5.0, 1);
    private readonly Option<double> _warmUp = Measures.Number("--warm-up", "How many seconds of load each side gets first.", 45.0, 0);
    private readonly Option<bool> _eventLoop = new("--event-loop") { Description = "Use the event loop instead of Akka's transport." };

    public static Command Create()
    {
        var persistence = new PersistenceCommand();
        var command = new Command(Name, "Persistent actors on Raft, next to Akka.Persistence.Sql on PostgreSQL with two standbys.")
        {
            persistence._repeats, persistence._seconds, persistence._warmUp, persistence._eventLoop,
        };
        command.SetAction(persistence.RunAsync);
        return command;
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var figures = new Figures(new ReportFolder(Path.Combine(Repository.Root, "artifacts", "benchmarks")), Name);
        using var database = new PostgresTrio();
        await database.StartAsync(cancellation);
        using var servers = new StoreTrio(parsed.GetValue(_eventLoop));
        using var onRaft = new ActorProcess(servers.Options, cancellation);
        using var onPostgres = new ActorProcess(new PersistenceHostOptions { Database = database.ConnectionString }, cancellation);
        (string Label, ActorProcess ActorProcess)[] sides = [(Raft, onRaft), (Postgres, onPostgres)];
        foreach (var (_, application) in sides)
        {
            await application.RunAsync(new Fill(RecoveringActors, EventsPerActor));
            await application.RunAsync(new Recover(RecoveringActors, EventsPerActor));
            await application.RunAsync(new Write(Actors: 64, parsed.GetValue(_warmUp)));
        }

        // The sides take turns, so that a change in the machine's load hits both.
        for (var repeat = 0; repeat < parsed.GetValue(_repeats); repeat++)
        {
            foreach (var (actors, row) in Speeds)
            {
                await MeasureAsync(row, new Write(actors, parsed.GetValue(_seconds)), result => result.Events / result.Seconds);
            }

            await MeasureAsync(Recovery, new Recover(RecoveringActors, EventsPerActor), result => result.Seconds);
            Array.Reverse(sides);
        }

        await database.RequireStandbysAsync(cancellation);
        var leader = (await onRaft.RunAsync(new FindLeader())).Leader;
        var load = onRaft.RunAsync(new Write(Actors: 64, Seconds: 6));
        await Task.Delay(TimeSpan.FromSeconds(2), cancellation);
        servers.Kill(leader);
        figures.Add(Pause, Raft, (await load).LongestSeconds);
        figures.Print("Persistent actors, TLS, events of 100 bytes: medians", [.. Speeds.Values, Recovery, Pause], [Raft, Postgres]);

        async Task MeasureAsync(Row row, ActorOrder order, Func<OrderResult, double> figureOf)
        {
            foreach (var (label, application) in sides)
            {
                figures.Add(row, label, figureOf(await application.RunAsync(order)));
            }
        }
    }
}
