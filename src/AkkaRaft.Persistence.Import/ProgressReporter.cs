using System.Diagnostics;

namespace AkkaRaft.Persistence.Import;

/// <summary>Reports the beginning and the end of one stage, and its progress once a second. Thread-safe.</summary>
internal sealed class ProgressReporter
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Stopwatch _sinceReport = Stopwatch.StartNew();
    private readonly Action<ImportProgress>? _report;
    private ImportProgress _progress;

    public ProgressReporter(Action<ImportProgress>? report, ImportStage stage, long total)
    {
        _report = report;
        _progress = new ImportProgress(stage, Done: 0, total);
        report?.Invoke(_progress);
    }

    public void CountOne()
    {
        using var scope = _gate.EnterScope();
        _progress = _progress with { Done = _progress.Done + 1 };
        if (_progress.Done == _progress.Total || _sinceReport.Elapsed >= Interval)
        {
            _sinceReport.Restart();
            _report?.Invoke(_progress);
        }
    }
}
