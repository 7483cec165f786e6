using System.Diagnostics;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Node.Observer;

namespace AkkaRaft.Node.Dashboard;

/// <summary>Combines a node's reports with the state of its process. Not thread-safe.</summary>
internal sealed class WatchedNode(string name)
{
    private static readonly TimeSpan SilentAfter = TimeSpan.FromSeconds(2);

    /// <summary>A report that comes this long after a pause was not already on its way.</summary>
    private static readonly TimeSpan PauseTakes = TimeSpan.FromSeconds(1);

    private ServerView? _server;
    private string? _downReason;

    /// <summary>The process that the two fields above are from.</summary>
    private NodeProcess? _reporter;
    private long _heardAt;
    private long _pausedAt;

    /// <summary>The last log that any process of this node has reported.</summary>
    public LogView? Log { get; private set; }

    /// <summary>Records a report. Returns false if it is from a process that has been replaced.</summary>
    public bool OnReport(ObservedNode report, NodeProcess? process)
    {
        if (report.ProcessId != process?.Id)
        {
            return false;
        }

        if (process.IsPaused && Stopwatch.GetElapsedTime(_pausedAt) > PauseTakes)
        {
            // Something else has continued the process, such as "fg" in the terminal.
            process.Resume();
        }

        if (report.Server is not null || report.DownReason is not null)
        {
            _reporter = process;
            _heardAt = Stopwatch.GetTimestamp();
            _server = report.Server ?? _server;
            _downReason = report.DownReason;
            Log = report.Log ?? Log;
        }

        return true;
    }

    public void Pause(NodeProcess process)
    {
        _pausedAt = Stopwatch.GetTimestamp();
        process.Pause();
    }

    public void Resume(NodeProcess process)
    {
        if (process.IsPaused)
        {
            // The server continues in the state that it last reported.
            _heardAt = Stopwatch.GetTimestamp();
            process.Resume();
        }
    }

    public NodeFacts FactsOf(NodeProcess? process) => process switch
    {
        { WasKilled: true } => new(name, NodeState.Killed, _server),
        { End: { } end } => new(name, NodeState.Ended, _server, $"{end}"),
        { IsPaused: true } => new(name, NodeState.Paused, _server),
        _ when process is null || process != _reporter => new(name, NodeState.Starting, _server),
        _ when _downReason is not null => new(name, NodeState.Down, _server, _downReason),
        _ => new(name, Stopwatch.GetElapsedTime(_heardAt) < SilentAfter ? NodeState.Running : NodeState.Silent, _server),
    };
}
