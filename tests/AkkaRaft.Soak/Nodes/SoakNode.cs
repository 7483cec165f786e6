using System.Collections.Concurrent;
using System.Globalization;
using System.Text.RegularExpressions;
using AkkaRaft.Testing;

namespace AkkaRaft.Soak.Nodes;

/// <summary>A term of a group. The group's name is empty unless it is in a region.</summary>
internal sealed record GroupTerm(string Group, long Term);

/// <summary>One machine through its restarts: its disk, its process, and its log, which it watches for what must not happen.</summary>
internal sealed partial class SoakNode(string name, string logFile, RunLog log) : IDisposable
{
    /// <summary>Begins the line in which a host says that it has become a leader.</summary>
    public const string Leads = "The application has become the leader as";

    private static readonly string[] Alarms =
        ["InvariantViolationException", "Unhandled exception", "states diverged", "failed unexpectedly"];

    private static readonly string[] Stops = [": stops: ", "restarting from its journal", "will not be restarted", "region has stopped"];

    private static readonly string[] Quarantines = ["has quarantined this system", "Akka.Cluster has downed this node"];

    private readonly TextWriter _file = TextWriter.Synchronized(new StreamWriter(logFile) { AutoFlush = true });
    private volatile RunningProgram? _program;
    private volatile bool _mayStop;
    private volatile bool _mayHalt;
    private volatile bool _mayBeQuarantined = true;

    public string Name => name;

    public NodePorts Ports { get; } = NodePorts.Take();

    public string Address => NodeSettings.AddressOf(Ports.Public);

    public Disk Disk { get; } = new();

    /// <summary>The build that the next process runs.</summary>
    public Build Build { get; set; } = Build.First;

    /// <summary>Whether a fault excuses that a server or the process stops. A service manager then starts it again.</summary>
    public bool MayStop
    {
        get => _mayStop;
        set => _mayStop = value;
    }

    /// <summary>Whether the state machine may halt, because the node lacks a fix that is being deployed.</summary>
    public bool MayHalt
    {
        get => _mayHalt;
        set => _mayHalt = value;
    }

    /// <summary>Whether the others may quarantine or down the node, as they can after a pause or a broken link.</summary>
    public bool MayBeQuarantined
    {
        get => _mayBeQuarantined;
        set => _mayBeQuarantined = value;
    }

    /// <summary>The terms in which a state machine has halted while <see cref="MayHalt"/> was set.</summary>
    public ConcurrentQueue<GroupTerm> HaltedIn { get; } = new();

    /// <summary>The terms that the running process has led.</summary>
    public ConcurrentQueue<GroupTerm> LedIn { get; } = new();

    /// <summary>The id of the running process, or null.</summary>
    public int? ProcessId => _program is { HasExited: false } program ? program.Id : null;

    public bool HasEndedByItself => _program is { HasExited: true };

    public void Start(IReadOnlyList<string> command, string? crashAt)
    {
        Write($"Starting a process with {Build}.");
        LedIn.Clear();

        // A killed process would leave its diagnostic sockets in the temporary folder.
        var variables = new Dictionary<string, string?> { ["DOTNET_EnableDiagnostics"] = "0", ["AKKARAFT_CRASH_AT"] = crashAt };

        // In a session of its own, the node does not get the terminal's Ctrl-C.
        _program = new RunningProgram(Path.GetDirectoryName(Disk.DataDirectory)!, ["setsid", .. command], variables, OnLine, OnLine);
    }

    /// <summary>Sends SIGKILL to all of them before it waits for any, so that none can react to the end of another.</summary>
    public static void Kill(params IReadOnlyList<SoakNode> nodes)
    {
        foreach (var node in nodes)
        {
            node._program?.Kill();
        }

        foreach (var node in nodes)
        {
            var program = node._program;
            node._program = null;
            program?.Dispose();
        }
    }

    /// <summary>Sends SIGTERM, and waits for the exit.</summary>
    public async Task StopAsync()
    {
        Write("Sending SIGTERM.");
        if (_program is { HasExited: false } program && await program.TerminateAsync() is var exitCode and not 0 && !MayStop)
        {
            log.Fail($"{name} exited with {exitCode} after SIGTERM.");
        }

        Kill(this);
    }

    public void Pause() => Signal(Signals.Pause);

    public void Resume() => Signal(Signals.Resume);

    public override string ToString() => name;

    public void Dispose()
    {
        Kill(this);
        _file.Dispose();
        Disk.Dispose();
    }

    /// <summary>The prefix of a server's log lines.</summary>
    [GeneratedRegex(@" (?:(\S+)/)?\S+ term (\d+):")]
    private static partial Regex TermPattern();

    private void Signal(Action<int> send)
    {
        if (ProcessId is { } process)
        {
            send(process);
        }
    }

    private void OnLine(string? line)
    {
        if (line is null)
        {
            return;
        }

        Write(line);

        // A wait for a former leader must end when that node is back or SkipOperator has decided, or the cluster never becomes healthy.
        var halts = line.Contains("the state machine has halted", StringComparison.Ordinal)
            && !line.Contains("a former leader that is down", StringComparison.Ordinal);
        if (Array.Exists(Alarms, line.Contains) || (!MayStop && Array.Exists(Stops, line.Contains)) || (halts && !MayHalt && !MayStop))
        {
            log.Fail($"{name} logged: {line}");
        }

        if (!MayBeQuarantined && Array.Exists(Quarantines, line.Contains))
        {
            log.Fail($"{name} logged: {line}");
        }

        if (TermPattern().Match(line) is not { Success: true } prefix)
        {
            return;
        }

        var term = new GroupTerm(prefix.Groups[1].Value, long.Parse(prefix.Groups[2].Value, CultureInfo.InvariantCulture));
        if (halts && MayHalt)
        {
            HaltedIn.Enqueue(term);
        }

        if (line.Contains(Leads))
        {
            LedIn.Enqueue(term);
        }
    }

    private void Write(string line) => _file.WriteLine($"{RunLog.Format(log.Now)} {line}");
}
