using AkkaRaft.Soak.Faults;
using AkkaRaft.Soak.Load;
using AkkaRaft.Soak.Nodes;
using AkkaRaft.Soak.Report;
using AkkaRaft.Soak.Subjects;

namespace AkkaRaft.Soak;

/// <summary>One run: it starts a cluster and its clients, inflicts faults, gives the verdict, and writes the report.</summary>
internal sealed class SoakRun(SoakOptions options, string folder, Action<string> print)
{
    /// <summary>A restart would hide a leak, so the faults of this last part of a run end no process.</summary>
    private const double SteadyShare = 0.3;

    /// <summary>At first, the log and the store's history grow toward their limits. That is not a leak.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromMinutes(2);

    private readonly RunLog _log = new(Directory.CreateDirectory(folder).FullName, print);
    private readonly Registers _registers = new();
    private readonly Usage _usage = new();
    private readonly List<string> _verdicts = [];
    private Period? _backup;

    private string BackupFile => Path.Combine(_log.Folder, "middle.backup");

    /// <summary>A new folder for each run, even if it repeats a seed.</summary>
    public static string FolderFor(SoakOptions options, string artifacts) =>
        Path.Combine(artifacts, "soak", $"{options.SubjectName}-{options.Seed}-{DateTime.UtcNow:MMdd-HHmmss}");

    /// <summary>Returns what went wrong, or null.</summary>
    /// <param name="stop">Ends the faults early. The verdict still follows.</param>
    public async Task<string?> RunAsync(CancellationToken stop)
    {
        _log.Print($"{options.Arguments} ({options.DescribeSetup()})");
        string? failure = null;
        try
        {
            await WithClusterAsync("cluster", restoreFrom: null, subject => SoakAsync(subject, stop));
            await WithClusterAsync("restored", BackupFile, JudgeBackupAsync);
            File.Delete(BackupFile);
        }
        catch (Exception cause)
        {
            // An unexpected exception is a verdict too, and the report must follow in any case.
            failure = cause is SoakFailure ? cause.Message : $"{cause}";
            File.WriteAllLines(Path.Combine(_log.Folder, "history.txt"), _registers.All.SelectMany(register => register.Describe()));
            if (cause is SoakFailure { Timeline: { } timeline })
            {
                File.WriteAllText(Path.Combine(_log.Folder, "history.html"), timeline);
            }
        }

        var page = Path.Combine(_log.Folder, "report.html");
        File.WriteAllText(page, new ReportPage(options, _log, _registers, _usage).Render(_verdicts, failure));
        _log.Print(failure is null ? "PASSED" : $"FAILED: {failure}");
        _log.Print($"The report is {page}");
        return failure;
    }

    private async Task WithClusterAsync(string name, string? restoreFrom, Func<Subject, Task> work)
    {
        using var cluster = new Cluster(name, options, _log);
        await using var subject = Subject.Create(cluster);
        try
        {
            await subject.StartAsync(restoreFrom);
            await work(subject);
        }
        catch
        {
            cluster.KeepData();
            throw;
        }
    }

    private async Task SoakAsync(Subject subject, CancellationToken stop)
    {
        await subject.StartTimersAsync();
        await using var sampling = new Background(_log, token => _usage.SampleAsync(subject.Cluster, _registers, token));
        await using var following = new Background(_log, token => subject.FollowAsync(_registers.Published, token));
        await using var skipping = new Background(_log, token => SkipOperator.WatchAsync(subject.Cluster, token));
        await using var workload = new Workload(subject, _registers);
        var nemesis = new Nemesis(subject, workload);
        var start = _log.Now;
        var end = start + options.Time;

        await using var backups = new Backups(subject, BackupFile);
        while (!stop.IsCancellationRequested && (_log.Now < end - (options.Time * SteadyShare) || nemesis.HasListedFaultsLeft))
        {
            await nemesis.RunEpisodeAsync();
            _registers.CheckClosed();
            if (_log.Now >= start + (options.Time / 2))
            {
                backups.Begin();
            }
        }

        _backup = await backups.FinishAsync();
        await subject.AwaitHealthAsync();

        // The last fault may have run late. That must not shorten the time in which leaks can show.
        var steadyFrom = _log.Now;
        _log.Print("From now on, no fault ends a process.");
        while (!stop.IsCancellationRequested && _log.Now < steadyFrom + (options.Time * SteadyShare))
        {
            await nemesis.RunSteadyEpisodeAsync();
            _registers.CheckClosed();
        }

        var judgedFrom = nemesis.EndsProcesses ? steadyFrom : start + WarmUp;
        await _log.DuringAsync("verdict", "", () => JudgeAsync(subject, workload, judgedFrom));
    }

    private async Task JudgeAsync(Subject subject, Workload workload, TimeSpan steadyFrom)
    {
        var faultsEnded = _log.Now;
        await subject.AwaitHealthAsync();
        await subject.AwaitTimersAsync();
        await workload.AwaitAnswersAsync();
        Pass($"All nodes were healthy, and clients had answers, {(_log.Now - faultsEnded).TotalSeconds:0} s after the last fault.");
        if (_log.Periods.Count(period => period.Kind == RegionSubject.Operator) is var restarts and > 0)
        {
            Pass($"An operator had to restart nodes that Akka.Cluster had downed: {restarts} in all.");
        }

        await workload.DisposeAsync();
        await ReadAllAsync(subject, "last", period: null);
        _registers.CheckAll();
        Pass($"The histories of {_registers.All.Count} registers are linearizable, so nothing acknowledged is lost or applied twice.");

        await subject.Cluster.UntilAsync("the subscriber to catch up", () => Task.FromResult(_registers.FirstUnpublished()));
        _registers.CheckPublished();
        Pass("A subscriber got each change once and in order, and none of a command that failed.");

        Pass(_usage.Judge(steadyFrom, faultsEnded));
    }

    private async Task JudgeBackupAsync(Subject subject)
    {
        await ReadAllAsync(subject, "backup", _backup);
        _registers.CheckAll();
        await subject.RepeatAsync(new Request("after-the-restore", RequestKind.Write, Value: 1));
        Pass($"The backup from {RunLog.Format(_backup!.Start)} restores the state of that time, and the new cluster accepts writes.");
    }

    /// <summary>Adds a read to each history. A backup is a read of all registers, at some time while it was taken.</summary>
    private Task ReadAllAsync(Subject subject, string client, Period? period) => Parallel.ForEachAsync(
        _registers.All,
        new ParallelOptions { MaxDegreeOfParallelism = Workload.Clients },
        async (register, _) =>
        {
            var read = new Request(register.Key, RequestKind.Read);
            var call = register.History.Call(client, read, period?.Start ?? _log.Now);
            var content = await subject.RepeatAsync(read);
            register.History.Return(call, content, period?.End ?? _log.Now);
        });

    private void Pass(string verdict)
    {
        _log.ThrowIfFailed();
        _verdicts.Add(verdict);
        _log.Print(verdict);
    }
}
