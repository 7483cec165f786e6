using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.ExceptionServices;

namespace AkkaRaft.Soak;

/// <summary>A fault, or something else that the report shows on its time axis.</summary>
internal sealed record Period(string Kind, string Text, TimeSpan Start, TimeSpan End);

/// <summary>The clock of a run, what has happened when, and the first thing that must not have happened. Thread-safe.</summary>
internal sealed class RunLog(string folder, Action<string> print)
{
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ConcurrentQueue<Period> _periods = new();
    private readonly Lock _lock = new();
    private Exception? _failure;

    /// <summary>The folder of the report.</summary>
    public string Folder => folder;

    public TimeSpan Now => _clock.Elapsed;

    public IReadOnlyList<Period> Periods => [.. _periods.OrderBy(period => period.Start)];

    public static string Format(TimeSpan time) => $"{(int)time.TotalHours}:{time:mm\\:ss\\.fff}";

    public void Print(string line)
    {
        lock (_lock)
        {
            var stamped = $"{Format(Now)} {line}";
            File.AppendAllLines(Path.Combine(folder, "run.log"), [stamped]);
            print(stamped);
        }
    }

    /// <summary>Runs an action, and records its start and end.</summary>
    public async Task DuringAsync(string kind, string details, Func<Task> action)
    {
        var start = Now;
        var text = details.Length == 0 ? kind : $"{kind}: {details}";
        Print(text);
        try
        {
            await action();
        }
        finally
        {
            _periods.Enqueue(new Period(kind, text, start, Now));
        }
    }

    /// <summary>Fails the run from any thread. Each wait then ends with that failure.</summary>
    public void Fail(Exception failure) => Interlocked.CompareExchange(ref _failure, failure, null);

    public void Fail(string violation) => Fail(new SoakFailure($"At {Format(Now)}: {violation}"));

    public void ThrowIfFailed()
    {
        if (_failure is { } failure)
        {
            ExceptionDispatchInfo.Throw(failure);
        }
    }
}
