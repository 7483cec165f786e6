using System.Diagnostics;

namespace AkkaRaft.Testing.Machines;

/// <summary>A host of a <see cref="MachineNetwork"/>, with its own addresses, host name, hosts file and resolver.</summary>
public sealed class TestMachine
{
    private readonly int _processId;
    private readonly int _number;

    internal TestMachine(int number, int processId, string folder, TunDevice device)
    {
        _number = number;
        _processId = processId;
        Folder = folder;
        Device = device;
    }

    /// <summary>The working directory of its commands. The files <c>hosts</c> and <c>resolv.conf</c> in it are those in /etc.</summary>
    public string Folder { get; }

    public string Ipv4 => $"192.0.2.{_number}";

    public string Ipv6 => $"2001:db8::{_number}";

    /// <summary>The round trip to a machine with the same setting. Between different ones, it is their mean.</summary>
    public TimeSpan RoundTrip { get; set; }

    /// <summary>The rate of its uplink, which all its connections share.</summary>
    public double MegabitsPerSecond { get; set; } = double.PositiveInfinity;

    /// <summary>Whether all packets from and to it are dropped.</summary>
    public bool IsCut { get; set; }

    /// <summary>The size of all packets that it has received.</summary>
    public long ReceivedBytes { get; internal set; }

    internal TunDevice Device { get; }

    /// <summary>The same command, for this machine.</summary>
    public string[] Enter(params IEnumerable<string> command) =>
        ["nsenter", $"--target={_processId}", "--net", "--mount", "--uts", "env", $"--chdir={Folder}", .. command];

    /// <summary>Runs a script to its end, or to the first command that fails.</summary>
    public Task<FinishedProgram> TryRunAsync(string script)
    {
        var command = Enter("bash", "-ec", script);
        return FinishedProgram.RunAsync(new ProcessStartInfo(command[0], command[1..]));
    }

    /// <summary>Runs a script that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(string script)
    {
        var run = await TryRunAsync(script);
        return run.ExitCode == 0 ? run.Output : throw new InvalidOperationException($"{script} has failed: {run.Output}{run.Error}");
    }

    public RunningProgram Start(string script) => new("", Enter("bash", "-ec", script)) { KillsDescendants = true };

    public void Write(string file, string text) => File.WriteAllText(Path.Combine(Folder, file), text + "\n");
}
