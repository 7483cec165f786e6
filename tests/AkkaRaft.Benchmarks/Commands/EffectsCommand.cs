using System.CommandLine;
using System.Diagnostics;
using AkkaRaft.Benchmarks.Effects;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>effects</c>: what timers, events and failing commands cost, and how late a timer fires.</summary>
internal sealed class EffectsCommand
{
    private const int WarmUpFirings = 30;

    private readonly Option<int> _clients = Measures.Number("--clients", "How many writes are in progress at once.", 64, 1);
    private readonly Option<int> _rounds = Measures.Number("--rounds", "How many times each cluster is measured.", 10, 1);
    private readonly Option<double> _seconds = Measures.Number("--seconds", "How many seconds each measurement takes.", 2.0, 1);
    private readonly Option<double> _warmUp = Measures.Number("--warm-up", "How many seconds each cluster writes beforehand.", 15.0, 1);
    private readonly Option<int> _timers = Measures.Number("--timers", "How many timers are pending.", 1_000_000, 1);
    private readonly Option<int> _firings = Measures.Number("--firings", "How many timers fire on the idle cluster.", 500, 1);

    public static Command Create()
    {
        var effects = new EffectsCommand();
        var command = new Command("effects", "Writes with timers, events and failing commands, relative to plain writes; timer lateness.")
        {
            effects._clients, effects._rounds, effects._seconds, effects._warmUp, effects._timers, effects._firings,
        };
        command.SetAction(effects.RunAsync);
        return command;
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        List<EffectsProcess> clusters = [];
        try
        {
            // One at a time, so that the first is idle and alone while its timers fire.
            foreach (var scenario in Enum.GetValues<Scenario>())
            {
                var cluster = new EffectsProcess(scenario, parsed.GetValue(_timers));
                clusters.Add(cluster);
                await cluster.WriteAsync(parsed.GetValue(_clients), parsed.GetValue(_warmUp), cancellation);
                if (scenario == Scenario.Plain)
                {
                    await WithNoiseAsync(() => MeasureLatenessAsync(cluster, parsed.GetValue(_firings), cancellation));
                }
            }

            await WithNoiseAsync(() => MeasureWritesAsync(clusters, parsed, cancellation));
        }
        finally
        {
            clusters.ForEach(cluster => cluster.Dispose());
        }
    }

    private static async Task WithNoiseAsync(Func<Task> measure)
    {
        var before = OtherProcesses.CpuSeconds();
        var watch = Stopwatch.StartNew();
        await measure();
        var cores = (OtherProcesses.CpuSeconds() - before) / watch.Elapsed.TotalSeconds;
        Console.WriteLine($"Meanwhile, other processes used {cores:0.00} cores.");
    }

    private static async Task MeasureLatenessAsync(EffectsProcess cluster, int firings, CancellationToken cancellation)
    {
        await cluster.FireAsync(WarmUpFirings, cancellation);
        var results = await cluster.FireAsync(firings, cancellation);
        Tables.Print(
            $"Milliseconds from the due time of {firings} timers (target: 20 at p99)",
            ["until", "least", "median", "p99", "most"],
            [RowOf("the leader appends the entry", late => late.InLog), RowOf("a subscriber has the event", late => late.AtSubscriber)]);

        IReadOnlyList<string> RowOf(string name, Func<Lateness, double> figure) =>
            [name, .. new[] { 0, 0.5, 0.99, 1 }.Select(share => $"{Statistics.Percentile(results.Select(figure), share):0.0}")];
    }

    private async Task MeasureWritesAsync(List<EffectsProcess> clusters, ParseResult parsed, CancellationToken cancellation)
    {
        // Round 0 only provides the starting point of the CPU time.
        var turns = clusters.ToDictionary(cluster => cluster.Scenario, _ => new List<Turn>());
        for (var round = 0; round <= parsed.GetValue(_rounds); round++)
        {
            // The order rotates, so that no cluster always runs first.
            for (var i = 0; i < clusters.Count; i++)
            {
                var cluster = clusters[(round + i) % clusters.Count];
                turns[cluster.Scenario].Add(await cluster.WriteAsync(parsed.GetValue(_clients), parsed.GetValue(_seconds), cancellation));
            }

            var rates = string.Join(", ", turns.Select(each => $"{each.Key} {each.Value[^1].Rate:0}"));
            Console.WriteLine($"{(round == 0 ? "warm-up" : $"round {round}")}, writes per second: {rates}");
        }

        Tables.Print(
            "Relative to plain writes",
            ["with", "target", "writes/s", "median round", "worst", "best", "CPU per write"],
            [
                RowOf($"{parsed.GetValue(_timers)} pending timers", target: 0.9, turns[Scenario.Timers], turns[Scenario.Plain]),
                RowOf("an event to a subscriber", target: 0.8, turns[Scenario.Events], turns[Scenario.Plain]),
                RowOf("1 % of commands throwing", target: 0.5, turns[Scenario.Throwing], turns[Scenario.Plain]),
            ]);
    }

    /// <summary>The main figure is over all rounds, because a median would hide the rare ones with a snapshot.</summary>
    private static IReadOnlyList<string> RowOf(string name, double target, List<Turn> turns, List<Turn> plain)
    {
        var rounds = turns.Zip(plain, (with, without) => with.Rate / without.Rate).Skip(1).ToList();
        double[] figures =
            [target, RateOf(turns) / RateOf(plain), Statistics.Median(rounds), rounds.Min(), rounds.Max(), CostOf(turns) / CostOf(plain)];
        return [name, .. figures.Select(figure => $"{figure:0.00}")];

        static double RateOf(List<Turn> all) => all.Skip(1).Sum(turn => turn.Writes) / all.Skip(1).Sum(turn => turn.Seconds);

        // This includes what a cluster does between its turns, such as finishing a snapshot.
        static double CostOf(List<Turn> all) => (all[^1].CpuSeconds - all[0].CpuSeconds) / all.Skip(1).Sum(turn => turn.Writes);
    }
}
