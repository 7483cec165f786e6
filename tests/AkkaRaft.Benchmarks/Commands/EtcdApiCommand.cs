using System.CommandLine;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.EtcdApi;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>etcd-api</c>: checks the targets of the etcd API, with the same client against AkkaRaft and etcd.</summary>
internal static class EtcdApiCommand
{
    private const string Name = "etcd-api";

    public static Command Create()
    {
        var only = new Option<ApiPart[]>("--only")
        {
            Description = "The parts to measure, separated by spaces.",
            DefaultValueFactory = _ => Enum.GetValues<ApiPart>(),
            AllowMultipleArgumentsPerToken = true,
        };
        var repeats = Measures.Number("--repeats", "How often everything is measured.", 3, 1);
        var settle = Measures.Number("--settle", "Seconds of puts for the JIT. Each later part gets a shorter warm-up.", 18.0, 0);
        var seconds = Measures.Number("--seconds", "Seconds per measurement.", 1.0, 0.1);
        var rounds = Measures.Number("--rounds", "How often the systems take turns at each figure, per repeat.", 5, 1);
        var keys = Measures.Number("--keys", "The number of keys in all parts except million.", 20_000, 1);
        var million = Measures.Number("--million-keys", "The number of keys in million.", 1_000_000, 1);
        var library = new Option<bool>("--dotnet-etcd") { Description = "Use the client of dotnet-etcd instead of the plain gRPC stub." };
        var command = new Command(Name, "Checks the targets of the etcd API, with the same client against AkkaRaft and etcd.")
        {
            only, repeats, settle, seconds, rounds, keys, million, library,
        };
        var options = new SystemOptions().AddTo(command);
        command.SetAction((parsed, cancellation) => RunAsync(
            [
                .. options.Systems(parsed).Select(
                    system => system with { ServesEtcd = true, Client = parsed.GetValue(library) ? SystemKind.Etcd : SystemKind.Grpc }),
            ],
            options.Settings(parsed),
            new ApiPlan(
                parsed.GetRequiredValue(only), parsed.GetValue(repeats), parsed.GetValue(settle), parsed.GetValue(seconds),
                parsed.GetValue(rounds), parsed.GetValue(keys), parsed.GetValue(million)),
            options.Output(parsed),
            cancellation));
        return command;
    }

    private static async Task<int> RunAsync(
        IReadOnlyList<SystemUnderTest> systems, ClusterSettings settings, ApiPlan plan, ReportFolder output, CancellationToken cancellation)
    {
        var samples = new List<ApiSample>();
        var report = new ApiReport(MachineFacts.Of(systems), plan, samples);
        for (var repeat = 1; repeat <= plan.Repeats; repeat++)
        {
            // The million keys get clusters of their own.
            foreach (var parts in plan.Parts.Order().GroupBy(part => part == ApiPart.Million))
            {
                await ApiRun.RunAsync(
                    repeat % 2 == 1 ? systems : [.. systems.Reverse()], settings, plan with { Parts = [.. parts] }, Record, cancellation);
            }
        }

        report.Print();
        Console.WriteLine($"Written to {output.Write(Name, report)}");
        return samples.Any(sample => sample.Failure is not null) ? throw new BenchmarkException("The run is rejected: see FAILED.") : 0;

        void Record(ApiSample sample)
        {
            Console.WriteLine(sample);
            samples.Add(sample);
            output.Write(Name, report);
        }
    }
}
