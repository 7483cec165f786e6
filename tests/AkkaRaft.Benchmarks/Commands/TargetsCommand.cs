using System.CommandLine;
using AkkaRaft.Benchmarks.Callers;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.Benchmarks.Targets;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>targets</c>: checks the project's performance targets against etcd and DotNext.</summary>
internal static class TargetsCommand
{
    private const string Name = "targets";

    // As in hocon/raft-log.conf. Including that file would include cluster.conf again and reset the ports.
    private const string RaftLogHocon = """
        akka.persistence.journal {
          plugin = "akka.persistence.journal.raft-log"
          raft-log.directory = ${akkaraft.data-directory}"/raft-log"
        }
        akka.persistence.snapshot-store.plugin = "akka-raft.no-snapshot-store"
        """;

    public static Command Create()
    {
        var only = new Option<Part[]>("--only")
        {
            Description = "The parts to measure, separated by spaces.",
            DefaultValueFactory = _ => Enum.GetValues<Part>(),
            AllowMultipleArgumentsPerToken = true,
        };
        var repeats = Measures.Number("--repeats", "How often everything is measured.", 3, 1);
        var settle = Measures.Number("--settle", "Seconds of sets on a new cluster before anything is measured.", 20.0, 0);
        var warmUp = Measures.Number("--warm-up", "Seconds of load before each measurement.", 1.0, 0);
        var seconds = Measures.Number("--seconds", "Measured seconds per cell of sets, callers and budget.", 3.0, 0.1);
        var soak = Measures.Number("--soak-seconds", "Measured seconds of soak.", 300.0, 0.1);
        var rest = Measures.Number("--rest-seconds", "Seconds without load before idle is measured.", 5.0, 0);
        var idle = Measures.Number("--idle-seconds", "Measured seconds of idle.", 15.0, 0.1);
        var keys = Measures.Number("--keys", "The number of keys in all parts except million.", 20_000, 1);
        var million = Measures.Number("--million-keys", "The number of keys in million.", 1_000_000, 1);
        var allowBusy = new Option<bool>("--allow-busy")
        {
            Description = $"Mark the run instead of rejecting it if other processes use more than {Measurement.MaxOtherCores} cores.",
        };
        var memory = new Option<DotNextMemory>("--dotnext-memory")
        {
            Description = "How DotNext writes its log: shared (mapped files, its default), private (buffers), or direct (no page cache).",
        };
        var command = new Command(Name, "Checks the performance targets against etcd and DotNext.")
        {
            only, repeats, settle, warmUp, seconds, soak, rest, idle, keys, million, allowBusy, memory,
        };
        var options = new SystemOptions().AddTo(command);
        command.SetAction((parsed, cancellation) => RunAsync(
            WithBothJournals(options.Systems(parsed)),
            options.Settings(parsed),
            new TargetsPlan(
                parsed.GetRequiredValue(only), parsed.GetValue(repeats), parsed.GetValue(settle), parsed.GetValue(warmUp),
                parsed.GetValue(seconds), parsed.GetValue(soak), parsed.GetValue(rest), parsed.GetValue(idle), parsed.GetValue(keys),
                parsed.GetValue(million), parsed.GetValue(allowBusy), parsed.GetValue(memory)),
            options.Output(parsed),
            cancellation));
        return command;
    }

    private static IReadOnlyList<SystemUnderTest> WithBothJournals(IReadOnlyList<SystemUnderTest> systems)
    {
        if (systems.Where(system => system.Kind == SystemKind.AkkaRaft).ToList() is not [var own])
        {
            throw new BenchmarkException($"{Name} measures one build in one configuration. Use compare for several.");
        }

        return
        [
            .. systems.Where(system => system.Kind == SystemKind.Etcd),
            own with { Label = TargetsPlan.Default, ServesEtcd = true },
            own with { Label = TargetsPlan.RaftLog, Hocon = $"{own.Hocon}\n{RaftLogHocon}" },
        ];
    }

    private static async Task<int> RunAsync(
        IReadOnlyList<SystemUnderTest> systems,
        ClusterSettings settings,
        TargetsPlan plan,
        ReportFolder output,
        CancellationToken cancellation)
    {
        var measurements = new List<Measurement>();
        var report = new TargetsReport(MachineFacts.Of(systems), plan, measurements);
        for (var repeat = 1; repeat <= plan.Repeats; repeat++)
        {
            await new TargetsRepeat(plan, settings, repeat, Record, cancellation).RunAsync(systems);
        }

        report.Print();
        Console.WriteLine($"Written to {output.Write(Name, report)}");
        return report.IsRejected ? throw new BenchmarkException(Rejection(measurements, plan)) : 0;

        void Record(Measurement measured)
        {
            Console.WriteLine(measured);
            measurements.Add(measured);
            output.Write(Name, report);
        }
    }

    private static string Rejection(IReadOnlyList<Measurement> measurements, TargetsPlan plan)
    {
        var busy = $"Other processes used more than {Measurement.MaxOtherCores} cores. Stop them, or pass --allow-busy:";
        return "The run is rejected."
            + Section("There were errors or elections, or no write completed:", each => each.HasFailed)
            + Section(busy, each => each.IsBusy && !plan.AllowBusy);

        string Section(string reason, Func<Measurement, bool> applies) =>
            measurements.Any(applies) ? $"\n{reason}\n  {string.Join("\n  ", measurements.Where(applies))}" : "";
    }
}
