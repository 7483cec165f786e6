using System.Diagnostics;
using AkkaRaft.Core;

namespace AkkaRaft.Simulation;

/// <summary>Runs the model checker from the command line, and explains its failures.</summary>
internal static class SearchCommand
{
    private const int MovesPerLine = 8;

    public static bool Execute(string names, CommandLine line, TextWriter output)
    {
        var cases = names switch
        {
            "all" => SearchCases.All,
            "quick" => SearchCases.Quick,
            _ => [.. names.Split(',').Select(SearchCases.Named)],
        };
        var hasPassed = true;
        foreach (var (result, time) in line.InParallel(cases).Select(Timed))
        {
            output.WriteLine(result.Row);
            output.WriteLine($"  {result.Steps} steps and {result.Recoveries} recoveries in {time.TotalSeconds:0} s");
            if (result.Broken is not null)
            {
                hasPassed = false;
                Explain(result, line.Run.Mutation, line.TraceLines ?? Failure.ShownSteps, output);
            }
        }

        return hasPassed;

        (SearchResult, TimeSpan) Timed(SearchCase each)
        {
            var watch = Stopwatch.StartNew();
            return (new ModelChecker(each, line.Run.Mutation).Search(line.MaxStates), watch.Elapsed);
        }
    }

    public static void Explain(SearchResult result, CoreMutation mutation, int traceLines, TextWriter output)
    {
        output.WriteLine(result.Broken!.Message);
        if (result.Broken.Invariant == "Incomplete")
        {
            return;
        }

        using var trace = new Trace(traceLines);
        ScenarioCatalog.Play(SearchScenarios.Path("failure", result.Case.Name, [.. result.Path]), seed: 1, trace, mutation);
        Failure.PrintTrace(trace, output);
        var lines = result.Path.Chunk(MovesPerLine).Select(moves => $",\n    \"{string.Join("\", \"", moves)}\"");
        output.WriteLine($"To keep these {result.Path.Count} moves as a scenario, name it and add it to {nameof(SearchScenarios)}:");
        output.WriteLine($"Path(\n    \"NAME\", \"{result.Case.Name}\"{string.Concat(lines)}),");
    }
}
