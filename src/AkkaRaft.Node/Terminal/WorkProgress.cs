using System.Runtime.InteropServices;
using AkkaRaft.Data;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace AkkaRaft.Node.Terminal;

/// <summary>What a progress bar counts.</summary>
internal enum ProgressUnit
{
    Bytes,

    Entries,
}

/// <summary>Progress bars for long commands. They appear only on a terminal and never with <c>--json</c>.</summary>
internal sealed class WorkProgress(ProgressContext? lines) : IWorkProgress
{
    public static readonly WorkProgress None = new(null);

    private ProgressTask? _line;

    public bool IsShown => lines is not null;

    public static async Task<T> ShowAsync<T>(bool json, Func<WorkProgress, Task<T>> work)
    {
        if (json || Console.IsOutputRedirected || Console.IsErrorRedirected)
        {
            return await work(None);
        }

        var terminal = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(Console.Error) });

        // Ctrl-C exits immediately, so restore the hidden cursor first.
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => terminal.Cursor.Show(true));
        return await terminal.Progress().AutoClear(true)
            .Columns(
                new TaskDescriptionColumn { Alignment = Justify.Left }, new ProgressBarColumn { Width = 30 }, new PercentageColumn(),
                new RateColumn(), new RemainingTimeColumn())
            .StartAsync(context => work(new WorkProgress(context)));
    }

    /// <summary>Updates the progress bar for one part of the work. A total of 0 means that the total is unknown.</summary>
    public void Report(string part, ProgressUnit unit, long done, long total)
    {
        if (lines is null)
        {
            return;
        }

        var description = TextOutput.Cell(part);
        if (_line?.Description != description)
        {
            _line?.StopTask();
            _line = lines.AddTask(description);
            _line.Tag = unit;
        }

        _line.IsIndeterminate = total == 0;
        _line.MaxValue = Math.Max(total, 1);
        _line.Value = done;
    }

    public void ReportEntries(string part, long done, long total) => Report(part, ProgressUnit.Entries, done, total);

    public Stream Watch(FileStream file, string part) =>
        IsShown ? new WatchedFile(file, done => Report(part, ProgressUnit.Bytes, done, file.Length)) : file;

    private sealed class RateColumn : ProgressColumn
    {
        private const double BytesPerMebibyte = 1024 * 1024;

        public override IRenderable Render(RenderOptions options, ProgressTask task, TimeSpan deltaTime) =>
            new Text((task.Speed, task.Tag) switch
            {
                (null, _) => "",
                ({ } speed, ProgressUnit.Bytes) => $"{speed / BytesPerMebibyte:0.0} MiB/s",
                ({ } speed, _) => $"{speed:0} entries/s",
            });
    }
}
