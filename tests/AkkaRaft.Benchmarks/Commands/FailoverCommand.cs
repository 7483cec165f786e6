using System.CommandLine;
using System.Diagnostics;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary>One killed leader.</summary>
/// <param name="System">The system's label.</param>
/// <param name="Milliseconds">From the kill to the first acknowledgement of a write that began after it; null without one.</param>
/// <param name="ReturnMilliseconds">From the killed node's start until it has applied what the leader had by then.</param>
/// <param name="OtherShare">The share of the machine that other work used just before the kill.</param>
internal sealed record FailoverRound(string System, double? Milliseconds, double ReturnMilliseconds, double OtherShare);

/// <summary>A system's rounds. In the times, a round without a write counts as the time limit.</summary>
internal sealed record FailoverSummary(
    string System, int Rounds, int RoundsWithoutWrite, double Median, double P90, double Worst, double ReturnMedian, double OtherShare);

/// <summary>All figures of <c>failover</c>.</summary>
internal sealed record FailoverReport(
    MachineFacts Machine, double SyncDelayMilliseconds, IReadOnlyList<FailoverSummary> Summary, IReadOnlyList<FailoverRound> Rounds);

/// <summary><c>failover</c>: how long nothing is acknowledged when the leader is killed.</summary>
internal static class FailoverCommand
{
    private const string Name = "failover";

    // Clusters are short-lived, so that a busy moment of the machine affects all systems.
    private const int RoundsOfCluster = 10;
    private const int LeastPauseMilliseconds = 500;
    private const int MostPauseMilliseconds = 1500;

    /// <summary>How long a round waits for a write. An attempt may take as long, so that no system fails for lack of patience.</summary>
    private static readonly TimeSpan Limit = StoreClient.Timeout;

    public static Command Create()
    {
        var rounds = Measures.Number("--rounds", "How often each system's leader is killed.", 30, 1);
        var syncDelay = Measures.Number("--sync-delay", "The milliseconds that strace adds to each sync of each node.", 0, 0);
        var interval = Measures.Number("--interval", "The milliseconds between the starts of two writes.", 10, 1);
        var command = new Command(Name, "Kills leaders: the time until the next acknowledged write.") { rounds, syncDelay, interval };
        var options = new SystemOptions().AddTo(command);
        command.SetAction((parsed, cancellation) => RunAsync(
            options.Systems(parsed),
            options.Settings(parsed) with { AllEtcdEndpoints = true },
            parsed.GetValue(rounds),
            TimeSpan.FromMilliseconds(parsed.GetValue(syncDelay)),
            TimeSpan.FromMilliseconds(parsed.GetValue(interval)),
            options.Output(parsed),
            cancellation));
        return command;
    }

    private static async Task<int> RunAsync(
        IReadOnlyList<SystemUnderTest> systems,
        ClusterSettings settings,
        int rounds,
        TimeSpan syncDelay,
        TimeSpan interval,
        ReportFolder output,
        CancellationToken cancellation)
    {
        if (syncDelay > TimeSpan.Zero && SlowSyncs.WhyUnavailable() is { } obstacle)
        {
            throw new BenchmarkException(obstacle);
        }

        var (machine, all) = (MachineFacts.Of(systems), new List<FailoverRound>());
        for (var done = 0; done < rounds; done += RoundsOfCluster)
        {
            foreach (var system in done / RoundsOfCluster % 2 == 0 ? systems : systems.Reverse())
            {
                await MeasureAsync(system, settings, Math.Min(RoundsOfCluster, rounds - done), syncDelay, interval, all.Add, cancellation);
                output.Write(Name, ReportOf(machine, syncDelay, systems, all));
            }
        }

        var report = ReportOf(machine, syncDelay, systems, all);
        Layout.Print(
            $"Failover: from kill -9 of the leader to the next acknowledged write; syncs delayed by {syncDelay.TotalMilliseconds} ms",
            ["system", "rounds", $"no write in {Limit.TotalSeconds} s", "median ms", "p90 ms", "worst ms", "return median ms", "note"],
            report.Summary.Select(line => (IReadOnlyList<string>)
            [
                line.System, Layout.Round(line.Rounds), Layout.Round(line.RoundsWithoutWrite), Layout.Round(line.Median),
                Layout.Round(line.P90), Layout.Round(line.Worst), Layout.Round(line.ReturnMedian), Layout.Note(0, line.OtherShare, 0),
            ]));
        Console.WriteLine($"Written to {output.Write(Name, report)}");
        return 0;
    }

    private static FailoverReport ReportOf(
        MachineFacts machine, TimeSpan syncDelay, IReadOnlyList<SystemUnderTest> systems, IReadOnlyList<FailoverRound> rounds) =>
        new(
            machine,
            syncDelay.TotalMilliseconds,
            [.. systems.Select(system => SumUp(system.Label, [.. rounds.Where(round => round.System == system.Label)]))],
            rounds);

    private static FailoverSummary SumUp(string system, IReadOnlyList<FailoverRound> rounds)
    {
        var times = rounds.Select(round => round.Milliseconds ?? Limit.TotalMilliseconds).ToList();
        return new FailoverSummary(
            system,
            rounds.Count,
            rounds.Count(round => round.Milliseconds is null),
            Statistics.Median(times),
            Statistics.Percentile(times, 0.9),
            times.DefaultIfEmpty().Max(),
            Statistics.Median(rounds.Select(round => round.ReturnMilliseconds)),
            Statistics.Median(rounds.Select(round => round.OtherShare)));
    }

    private static async Task MeasureAsync(
        SystemUnderTest system,
        ClusterSettings settings,
        int rounds,
        TimeSpan syncDelay,
        TimeSpan interval,
        Action<FailoverRound> add,
        CancellationToken cancellation)
    {
        await using var cluster = await BenchmarkCluster.StartAsync(system, settings, cancellation);
        await using var client = await cluster.ConnectAsync();
        var (keys, written) = (new KeySpace(1000, 256), 0);
        await using var writes = new SteadyRequests(
            interval, token => keys.SetAsync(client, Interlocked.Increment(ref written) % keys.Count, Random.Shared, token), Limit);
        for (var round = 0; round < rounds; round++)
        {
            await cluster.WaitUntilAppliedAsync(cancellation);
            await using var slow = await SlowSyncs.StartAsync(cluster.ProcessIds, syncDelay);

            // The kill must meet the backlog that slow disks cause.
            await Task.Delay(2 * syncDelay, cancellation);
            var observation = new Observation(cluster, loadProcess: null);
            observation.Begin();
            await Task.Delay(Random.Shared.Next(LeastPauseMilliseconds, MostPauseMilliseconds), cancellation);
            observation.End();
            var leader = await cluster.LeaderAsync(cancellation);
            await slow.ReleaseAsync(cluster.ProcessIds[leader]);
            var killed = Stopwatch.GetTimestamp();
            var end = cluster.KillAsync(leader);
            var took = await TimeToWriteAsync(writes, killed, cancellation);
            await end;

            // The node returns to quick disks, so that the cluster recovers even from a round without a write.
            await slow.DisposeAsync();
            var restarted = Stopwatch.GetTimestamp();
            cluster.StartNode(leader);
            await cluster.WaitUntilAppliedAsync(cancellation);
            var returned = Stopwatch.GetElapsedTime(restarted);
            var result = new FailoverRound(
                system.Label, took?.TotalMilliseconds, returned.TotalMilliseconds, observation.Usage().OtherShare);
            add(result);
            var time = result.Milliseconds is { } milliseconds ? Layout.Round(milliseconds) : $">{Limit.TotalMilliseconds}";
            Console.WriteLine(
                $"{system.Label,-10} round {round + 1,2}: {time,6} ms until the next acknowledged write,"
                + $" {Layout.Round(result.ReturnMilliseconds),6} ms until the node was back; {writes.Done} writes acknowledged,"
                + $" {writes.Failed} not; {Layout.Note(0, result.OtherShare, 0)}");
        }
    }

    /// <summary>Returns null if no write succeeds within the limit.</summary>
    private static async Task<TimeSpan?> TimeToWriteAsync(SteadyRequests writes, long killed, CancellationToken cancellation)
    {
        try
        {
            return await writes.FirstSuccessAsync(killed, cancellation).WaitAsync(Limit, cancellation);
        }
        catch (TimeoutException)
        {
            return null;
        }
    }
}
