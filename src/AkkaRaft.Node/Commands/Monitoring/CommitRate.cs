using System.Diagnostics;
using AkkaRaft.Core;
using AkkaRaft.Node.Connection;

namespace AkkaRaft.Node.Commands.Monitoring;

/// <summary>Estimates the entries committed per second, from the commit indexes of the last two seconds.</summary>
internal sealed class CommitRate
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(2);
    private readonly Queue<Sample> _seen = new();

    public double? Next(IReadOnlyList<NodeReport> reports) =>
        Next(reports.Max(report => report.Status?.CommitIndex ?? LogIndex.Zero), Stopwatch.GetTimestamp());

    public double? Next(LogIndex commit, long now)
    {
        while (_seen.Count > 1 && Stopwatch.GetElapsedTime(_seen.Peek().At, now) > Window)
        {
            _seen.Dequeue();
        }

        var known = _seen.TryPeek(out var first);
        _seen.Enqueue(new Sample(now, commit.Value));
        var seconds = Stopwatch.GetElapsedTime(first.At, now).TotalSeconds;
        return known && seconds > 0 ? Math.Max(0, commit.Value - first.Commit) / seconds : null;
    }

    private readonly record struct Sample(long At, long Commit);
}
