using System.Collections.Concurrent;
using System.Text.Json;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>One host, as the run sees it through its restarts. It keeps the host's log in a file, and watches it for halts.</summary>
internal sealed class LedgerHost(int node, int firstPort, Variant variant, string folder, Action<string> onViolation) : IDisposable
{
    /// <summary>What a server logs when it halts at an entry, or stops because only it fails there.</summary>
    private static readonly string[] Halts = ["the state machine has halted", "the state machine failed"];

    private static readonly string[] Alarms =
    [
        HostLines.Violation, "fault is local", ": stops: ", "restarting from its journal",
        "will not be restarted", "the region has stopped", "states diverged", "Unhandled exception",
    ];

    /// <summary>The command line needs them too. <c>tests.runsettings</c> gives the reasons.</summary>
    private static readonly Dictionary<string, string?> Variables = new()
    {
        ["DOTNET_TieredPGO"] = "0",
        ["DOTNET_TC_CallCountingDelayMs"] = "EA60",
        ["DOTNET_EnableDiagnostics"] = "0",
    };

    private readonly TextWriter _log =
        TextWriter.Synchronized(new StreamWriter(Path.Combine(folder, $"node{node}.log")) { AutoFlush = true });

    private RunningProgram? _program;
    private volatile HostReport? _report;
    private volatile bool _mayWait;
    private int _transfers;

    public int Node => node;

    public string Name => $"node{node}";

    /// <summary>The build that the next process runs.</summary>
    public Build Build { get; set; } = Build.First;

    /// <summary>Whether the state machine may wait at an entry, because the host lacks a fix that is being deployed.</summary>
    public bool MayWait
    {
        get => _mayWait;
        set => _mayWait = value;
    }

    /// <summary>The waits that have begun while <see cref="MayWait"/> was set. Any other is a violation.</summary>
    public ConcurrentQueue<Wait> Waits { get; } = new();

    /// <summary>The terms that the running process has led.</summary>
    public ConcurrentQueue<Leadership> Leaderships { get; } = new();

    /// <summary>The last report of the running process, or null.</summary>
    public HostReport? Report => _report;

    /// <summary>How many transfers have succeeded on this host's request.</summary>
    public int Transfers => _transfers;

    public bool HasEndedByItself => _program is { HasExited: true };

    public RunningProgram Program => _program ?? throw new InvalidOperationException($"{Name} is not running.");

    public void Start()
    {
        string[] arguments =
        [
            LedgerHostCommand.Name, $"{node}", $"{firstPort}", $"{variant.Subject}", $"{variant.State}",
            $"{Build.Number}", $"{Build.Fixes}",
        ];
        Log($"Starting a new process with {Build}.");
        _program = new RunningProgram(folder, ["dotnet", typeof(LedgerHost).Assembly.Location, .. arguments], Variables, OnLine, OnLine);
    }

    public void Kill()
    {
        // This waits for the end of the output, so no report of the old process comes later.
        _program?.Dispose();
        _program = null;
        _report = null;
        Leaderships.Clear();
    }

    public async Task StopAsync()
    {
        var exitCode = await Program.TerminateAsync();
        Kill();
        if (exitCode != 0)
        {
            onViolation($"{Name} exited with {exitCode} after SIGTERM");
        }
    }

    public void Dispose()
    {
        Kill();
        _log.Dispose();
    }

    private void OnLine(string? line)
    {
        if (line is null)
        {
            return;
        }

        if (line.StartsWith(HostLines.Report, StringComparison.Ordinal))
        {
            _report = TryRead<HostReport>(line, HostLines.Report) ?? _report;
            return;
        }

        Log(line);
        if (line.StartsWith(HostLines.Transferred, StringComparison.Ordinal))
        {
            Interlocked.Increment(ref _transfers);
        }

        if (TryRead<Leadership>(line, HostLines.Leads) is { } leadership)
        {
            Leaderships.Enqueue(leadership);
        }

        if (MayWait && TryRead<Wait>(line, HostLines.Waits) is { } wait)
        {
            Waits.Enqueue(wait);
        }

        var waits = line.StartsWith(HostLines.Waits, StringComparison.Ordinal) || Array.Exists(Halts, line.Contains);
        if (Array.Exists(Alarms, line.Contains) || (waits && !MayWait))
        {
            onViolation($"{Name} logged: {line}");
        }
    }

    private static T? TryRead<T>(string line, string prefix) where T : class
    {
        if (!line.StartsWith(prefix, StringComparison.Ordinal))
        {
            return null;
        }

        try
        {
            return JsonSerializer.Deserialize<T>(line[prefix.Length..]);
        }
        catch (JsonException)
        {
            // A kill can cut off the last line.
            return null;
        }
    }

    private void Log(string line) => _log.WriteLine($"{DateTime.UtcNow:HH:mm:ss.fff} {line}");
}
