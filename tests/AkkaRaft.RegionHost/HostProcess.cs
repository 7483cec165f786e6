using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using AkkaRaft.Testing;

namespace AkkaRaft.RegionHost;

/// <summary>Starts this program, and gives it orders.</summary>
public sealed class HostProcess : IDisposable
{
    private const int KeptLogLines = 400;

    private readonly ConcurrentDictionary<long, TaskCompletionSource<Outcome>> _open = new();
    private readonly ConcurrentQueue<string> _log = new();
    private readonly Lock _gate = new();
    private long _lastId;
    private bool _hasEnded;

    public HostProcess(HostSettings settings)
    {
        Settings = settings;
        Process = Launcher.Start(new ProcessStartInfo("dotnet", [ProgramPath(), JsonSerializer.Serialize(settings)])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["AKKARAFT_CRASH_AT"] = settings.CrashAt },
        });
        new Thread(ReadOutcomes) { IsBackground = true }.Start();
        new Thread(ReadLog) { IsBackground = true }.Start();
    }

    public HostSettings Settings { get; }

    public Process Process { get; }

    /// <summary>The last lines of its log.</summary>
    public string Log => string.Join('\n', _log);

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
            Process.StandardInput.WriteLine(JsonSerializer.Serialize(order with { Id = _lastId }));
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

    public void Dispose()
    {
        Process.Kill();
        Process.WaitForExit();
    }

    /// <summary>The copy next to the caller lacks the assemblies that the caller gets from ASP.NET Core.</summary>
    private static string ProgramPath()
    {
        var framework = new DirectoryInfo(AppContext.BaseDirectory);
        var name = typeof(HostProcess).Assembly.GetName().Name!;
        return Path.Combine(framework.FullName, "../../../..", name, "bin", framework.Parent!.Name, framework.Name, $"{name}.dll");
    }

    private void ReadOutcomes()
    {
        // A kill can cut off the last line.
        while (Process.StandardOutput.ReadLine() is { } line && line.EndsWith('}'))
        {
            var outcome = JsonSerializer.Deserialize<Outcome>(line)!;
            if (_open.TryRemove(outcome.Id, out var waiting))
            {
                waiting.SetResult(outcome);
            }
        }

        using var scope = _gate.EnterScope();
        _hasEnded = true;
        FailOpenOrders();
    }

    private void ReadLog()
    {
        while (Process.StandardError.ReadLine() is { } line)
        {
            _log.Enqueue(line);
            if (_log.Count > KeptLogLines)
            {
                _log.TryDequeue(out _);
            }
        }
    }

    private void FailOpenOrders()
    {
        foreach (var id in _open.Keys)
        {
            if (_open.TryRemove(id, out var waiting))
            {
                var error = $"The host at port {Settings.Port} has ended. It logged: {_log.LastOrDefault()}";
                waiting.SetResult(new Outcome(id, default, error));
            }
        }
    }
}
