using System.Diagnostics;

namespace AkkaRaft.Simulation;

/// <summary>
/// Runs seeds on several threads, continues after a failure, and reports progress. One seed in a hundred runs twice: both runs must produce
/// the same trace, byte for byte.
/// </summary>
internal sealed class Campaign(CommandLine line, TextWriter output)
{
    private const int TwiceEvery = 100;
    private static readonly TimeSpan ProgressEvery = TimeSpan.FromSeconds(5);

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Lock _gate = new();
    private readonly Statistics _total = new();
    private readonly SortedSet<ulong> _failed = [];
    private RunReport? _firstFailure;
    private TimeSpan _nextProgress = ProgressEvery;
    private long _simulated;
    private int _done;
    private int _twice;

    /// <summary>Runs one seed. Tests replace it.</summary>
    public Func<RunSettings, Trace?, RunReport> RunSeed { get; init; } = Run.Of;

    /// <summary>When a seed counts as hanging. A virtual minute takes about a third of a second.</summary>
    public TimeSpan SeedDeadline { get; init; } = TimeSpan.FromMinutes(1) + TimeSpan.FromSeconds(line.Run.SafetyTime / Duration.Second);

    /// <summary>Returns whether no seed has failed.</summary>
    public bool Execute()
    {
        var minutes = line.Minutes ?? double.MaxValue;
        var numbers = Enumerable.Range(0, line.Seeds ?? int.MaxValue).TakeWhile(_ => _clock.Elapsed.TotalMinutes < minutes);
        line.InParallel(numbers).ForAll(RunWithDeadline);

        PrintProgress();
        if (_firstFailure is not null)
        {
            Failure.Show(_firstFailure, line, output);
        }

        output.WriteLine($"In all: {_total}.");
        if (_failed.Count > 0)
        {
            output.WriteLine($"Failed seeds: {string.Join(", ", _failed)}.");
        }

        var clean = _done - _failed.Count;
        output.WriteLine($"{_done} seeds from {line.First} on: {clean} clean, {_failed.Count} failed; {_twice} of them run twice.");
        return _failed.Count == 0;
    }

    private void RunWithDeadline(int number)
    {
        var settings = line.Run with { Seed = line.First + (ulong)number };
        var isTwice = number % TwiceEvery == TwiceEvery - 1;

        // Nothing can interrupt a step that loops. So each seed gets a background thread, which is left behind if it hangs.
        var run = Task.Factory.StartNew(() => isTwice ? RunTwice(settings) : RunSeed(settings, null), TaskCreationOptions.LongRunning);
        var hasEnded = run.Wait(SeedDeadline);

        using var scope = _gate.EnterScope();
        _done++;
        _twice += isTwice ? 1 : 0;
        if (hasEnded)
        {
            Record(run.Result);
        }
        else
        {
            RecordFailure(settings, $"it has not ended after {SeedDeadline.TotalSeconds:0} s");
        }

        if (_clock.Elapsed >= _nextProgress)
        {
            _nextProgress = _clock.Elapsed + ProgressEvery;
            PrintProgress();
        }
    }

    private void Record(RunReport report)
    {
        var seed = report.Settings.Seed;
        _simulated += report.EndedAt;
        _total.Add(report.Statistics);
        if (report.Broken is { } broken)
        {
            RecordFailure(report.Settings, $"{broken.Invariant} is broken");
            if (_firstFailure is null || seed < _firstFailure.Settings.Seed)
            {
                _firstFailure = report;
            }
        }
    }

    /// <summary>Prints the seed at once, so that a campaign that is interrupted loses no finding.</summary>
    private void RecordFailure(RunSettings settings, string why)
    {
        _failed.Add(settings.Seed);
        output.WriteLine($"Seed {settings.Seed} failed: {why}. Replay it with: {settings.ReplayCommand}");
    }

    private RunReport RunTwice(RunSettings run)
    {
        using var one = new Trace(keptLines: 1);
        using var other = new Trace(keptLines: 1);
        var report = RunSeed(run, one);
        RunSeed(run, other);
        return one.Hash() == other.Hash()
            ? report
            : report with
            {
                Broken = new InvariantBrokenException("Determinism", $"two runs differ, in {one.LineCount} and {other.LineCount} lines"),
            };
    }

    private void PrintProgress()
    {
        var seconds = Math.Max(_clock.Elapsed.TotalSeconds, 0.001);
        var hours = _simulated / (double)Duration.Second / 3600;
        output.WriteLine(FormattableString.Invariant(
            $"{_clock.Elapsed:hh\\:mm\\:ss}  {_done} seeds, {hours:0.0} h simulated ({hours / seconds * 60:0.0} h a minute), ")
            + FormattableString.Invariant(
                $"{_total.Faults} faults, {_total.Operations} operations, {_total.Steps / seconds:0} states a second"));
    }
}
