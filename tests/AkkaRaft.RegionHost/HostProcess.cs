using System.Collections.Concurrent;
using System.Text.Json;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Machines;

namespace AkkaRaft.RegionHost;

/// <summary>Starts this program, and gives it orders.</summary>
public sealed class HostProcess : IDisposable
{
    private const int ShownLogLines = 400;

    private readonly ConcurrentDictionary<long, TaskCompletionSource<Outcome>> _open = new();
    private readonly Lock _gate = new();
    private long _lastId;
    private bool _hasEnded;

    /// <param name="settings">How the host is started.</param>
    /// <param name="program">The assembly of another build of this program, or null for this one.</param>
    /// <param name="machine">The machine to run it on, or null for this one.</param>
    public HostProcess(HostSettings settings, string? program = null, TestMachine? machine = null)
    {
        Settings = settings;
        var environment = new Dictionary<string, string?> { ["AKKARAFT_CRASH_AT"] = settings.CrashAt };
        string[] command = ["dotnet", program ?? ProgramPath(), JsonSerializer.Serialize(settings)];
        Process = new RunningProgram("", machine?.Enter(command) ?? command, environment, OnOutput);
    }

    public HostSettings Settings { get; }

    public RunningProgram Process { get; }

    /// <summary>The last lines of its log.</summary>
    public string Log => string.Join('\n', Process.Lines.TakeLast(ShownLogLines));

    /// <exception cref="InvalidOperationException">The order has failed, or the process has ended.</exception>
    public async Task<T> AskAsync<T>(Order order)
    {
        var outcome = await SendAsync(order);
        return outcome.Error is { } error ? throw new InvalidOperationException(error) : outcome.Result.Deserialize<T>()!;
    }

    public Task RunAsync(Order order) => AskAsync<bool>(order);

    /// <summary>Returns the outcome, which has an error if the process ends first.</summary>
    public Task<Outcome> SendAsync(Order order)
    {
        using var scope = _gate.EnterScope();
        var outcome = new TaskCompletionSource<Outcome>(TaskCreationOptions.RunContinuationsAsynchronously);
        _lastId++;
        _open[_lastId] = outcome;
        try
        {
            if (!_hasEnded)
            {
                Process.Send(JsonSerializer.Serialize(order with { Id = _lastId }));
            }
        }
        catch (IOException)
        {
            _hasEnded = true;
        }

        if (_hasEnded)
        {
            FailOpenOrders();
        }

        return outcome.Task;
    }

    public void Dispose() => Process.Dispose();

    /// <summary>The copy next to the caller lacks the assemblies that the caller gets from ASP.NET Core.</summary>
    public static string ProgramPath()
    {
        var framework = new DirectoryInfo(AppContext.BaseDirectory);
        var name = typeof(HostProcess).Assembly.GetName().Name!;
        return Path.Combine(framework.FullName, "../../../..", name, "bin", framework.Parent!.Name, framework.Name, $"{name}.dll");
    }

    private void OnOutput(string? line)
    {
        // A kill can cut off the last line.
        if (line is null || !line.EndsWith('}'))
        {
            using var scope = _gate.EnterScope();
            _hasEnded = true;
            FailOpenOrders();
            return;
        }

        var outcome = JsonSerializer.Deserialize<Outcome>(line)!;
        if (_open.TryRemove(outcome.Id, out var waiting))
        {
            waiting.SetResult(outcome);
        }
    }

    private void FailOpenOrders()
    {
        foreach (var id in _open.Keys)
        {
            if (_open.TryRemove(id, out var waiting))
            {
                var error = $"The host at port {Settings.Port} has ended. It logged: {Process.Lines.LastOrDefault()}";
                waiting.SetResult(new Outcome(id, default, error));
            }
        }
    }
}
