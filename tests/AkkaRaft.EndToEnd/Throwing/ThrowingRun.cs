using System.Diagnostics;
using AkkaRaft.EndToEnd.Chaos;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>Runs three hosts whose commands and timers throw, inflicts faults on them, and judges the result.</summary>
internal sealed class ThrowingRun : IDisposable
{
    private const int MaxShownViolations = 10;

    /// <summary>A command with an unknown outcome can still commit after its caller has stopped, so the last reports may differ.</summary>
    private static readonly TimeSpan SettlingTime = TimeSpan.FromMinutes(1);

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly string _folder;
    private readonly Action<string> _print;
    private readonly LedgerHosts _hosts;
    private readonly FaultLog _log;
    private readonly Deployments _deployments;
    private readonly HostFaults _faults;

    /// <param name="variant">What the hosts run.</param>
    /// <param name="seed">The source of the faults.</param>
    /// <param name="folder">An empty folder for the data, the logs and the callers' records.</param>
    /// <param name="print">Gets a line for each fault, and the summary.</param>
    public ThrowingRun(Variant variant, int seed, string folder, Action<string> print)
    {
        _folder = folder;
        _print = print;
        _hosts = new LedgerHosts(variant, folder);
        _log = new FaultLog(() => _clock.Elapsed);
        var random = new Random(seed);
        _deployments = new Deployments(_hosts, random, PrintWithTime);
        _faults = new HostFaults(_hosts, _deployments, random, _log, PrintWithTime);
    }

    /// <summary>Inflicts each kind of fault once, and then more until the time is up. Returns what went wrong, or null.</summary>
    /// <param name="time">For how long there are faults, at least.</param>
    /// <param name="waived">The kinds that need not occur.</param>
    public async Task<string?> RunAsync(TimeSpan time, params HostFault[] waived)
    {
        _faults.Waive(waived);
        string? violation = null;
        try
        {
            await StartAsync();
            await InflictFaultsAsync(time);
            await AwaitProgressAsync();
            await JudgeAsync();
        }
        catch (Exception failure)
        {
            // A wait in vain is a verdict too, and the summary must follow in any case.
            violation = failure is ChaosFailure ? failure.Message : $"{failure}";
        }

        PrintSummary(violation);
        return violation;
    }

    public void Dispose() => _hosts.Dispose();

    private async Task StartAsync()
    {
        _hosts.All.ForEach(host => host.Start());
        await _hosts.UntilServingAsync(Variant.Hosts);

        // Nobody starts the timers again, so a timer that a fault has lost stays lost.
        _hosts.All[0].Program.Send(HostLines.Tick);
        await AwaitTicksAsync();
    }

    private async Task InflictFaultsAsync(TimeSpan time)
    {
        var end = _clock.Elapsed + time;
        while (!_faults.HasUsedEachKind || _clock.Elapsed < end)
        {
            await _faults.InflictNextAsync();
        }
    }

    private async Task AwaitProgressAsync()
    {
        PrintWithTime("the faults have ended");
        await _hosts.UntilServingAsync(Variant.Hosts);
        var earlier = new CallHistory(_folder);
        await AwaitTicksAsync();
        await _hosts.UntilAsync("each caller to succeed again", () => new CallHistory(_folder).HasProgressedSince(earlier));
    }

    private Task AwaitTicksAsync()
    {
        var now = DateTimeOffset.UtcNow;
        return _hosts.UntilAsync("the timer of each group to succeed", () => _hosts.All.TrueForAll(host => HasTicked(host.Report!)));

        bool HasTicked(HostReport report) => report.Groups.All(group => report.Accounts[group.Callers[0]].LastTick > now);
    }

    private async Task JudgeAsync()
    {
        _hosts.All.ForEach(host => host.Program.Send(HostLines.Rest));
        await _hosts.UntilAsync("the callers to stop", () => _hosts.All.TrueForAll(host => host.Report!.IsResting));
        var history = new CallHistory(_folder);
        var end = _clock.Elapsed + SettlingTime;
        List<string> violations;
        do
        {
            await _hosts.UntilServingAsync(Variant.Hosts);
            violations = [.. Violations(history).Take(MaxShownViolations)];
        }
        while (violations.Count > 0 && _clock.Elapsed < end);

        _hosts.ThrowIfViolated();
        if (violations.Count > 0)
        {
            throw new ChaosFailure(string.Join('\n', violations));
        }
    }

    private IEnumerable<string> Violations(CallHistory history)
    {
        var contradictions =
            from host in _hosts.All
            from contradiction in history.Contradictions(host.Report!)
            select $"on {host.Name}, {contradiction}";
        var wrongEvents =
            from host in _hosts.All
            let report = host.Report!
            from replica in report.Groups
            from wrong in history.WrongEvents(host.Node, replica, report.Accounts)
            select $"on {host.Name}, {wrong}";
        var disagreements =
            from caller in Enumerable.Range(0, Variant.Callers)
            let accounts = _hosts.All.ConvertAll(host => $"{host.Report!.Accounts[caller]}")
            where accounts.Distinct().Count() > 1
            select $"the hosts disagree on the account of caller {caller}: {string.Join("; ", accounts)}";
        return history.WrongAnswers().Concat(contradictions).Concat(wrongEvents).Concat(disagreements);
    }

    private void PrintSummary(string? violation)
    {
        var history = new CallHistory(_folder);
        var faults = _log.Counts.Select(kind => $"{kind.Key} {kind.Value}");
        var commands = Enum.GetValues<CallOutcome>().Select(outcome => $"{outcome} {history.Count(outcome)}");
        _print($"Faults: {_log.Total} in {_clock.Elapsed.TotalSeconds:0} s ({string.Join(", ", faults)})");
        _print($"Completed transfers: {_hosts.All.Sum(host => host.Transfers)}");
        _print($"Waits for a fix: {_deployments.Waits}");
        _print($"Commands: {string.Join(", ", commands)}");
        _print(violation is null ? "Verdict: passed" : $"Verdict: FAILED: {violation}");
    }

    /// <summary>The time is that of the hosts' logs.</summary>
    private void PrintWithTime(string line) => _print($"{DateTime.UtcNow:HH:mm:ss.fff} {line}");
}
