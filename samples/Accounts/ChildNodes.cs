using System.Diagnostics;

namespace Accounts;

/// <summary>Runs three nodes as processes of their own, so that one command starts the whole sample.</summary>
internal sealed class ChildNodes(string[] args) : IDisposable
{
    public const string Option = "child";

    private readonly List<Process> _processes = [.. Enumerable.Range(1, 3).Select(node => Start(node, args))];

    /// <summary>In a child, returns a token that is canceled when its input ends. That happens even if the parent is killed.</summary>
    public static CancellationToken WhenParentEnds()
    {
        var ended = new CancellationTokenSource();
        var reader = new Thread(() =>
        {
            Console.In.ReadToEnd();
            ended.Cancel();
        });
        reader.IsBackground = true;
        reader.Start();
        return ended.Token;
    }

    public void Dispose()
    {
        _processes.ForEach(process => process.StandardInput.Close());
        foreach (var process in _processes)
        {
            process.WaitForExit();
            process.Dispose();
        }
    }

    private static Process Start(int node, string[] args)
    {
        string[] own = [$"--node={node}", $"--{Option}=true", "--Logging:LogLevel:Default=Warning"];
        var program = typeof(ChildNodes).Assembly.Location;
        var start = new ProcessStartInfo("dotnet", [program, .. own, .. args]) { RedirectStandardInput = true };
        var process = Process.Start(start)!;
        Console.WriteLine($"Node {node} is the process {process.Id}.");
        return process;
    }
}
