using System.Collections.Concurrent;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Upgrades;

/// <summary>A process of <c>AkkaRaft.UpgradeClient</c>. It ends with an error if a call fails, or if a write is lost or repeated.</summary>
internal sealed class CountingClient : IDisposable
{
    public const string Project = "tests/AkkaRaft.UpgradeClient";

    /// <summary>Enough to reach each group of a region.</summary>
    private const int Keys = 16;

    /// <summary>The first of these writes may have begun before the wait.</summary>
    private const int AwaitedWrites = 3;

    private readonly ConcurrentDictionary<string, long> _first = new();
    private readonly ConcurrentDictionary<string, long> _last = new();
    private readonly RunningProgram _process;

    public CountingClient(string assembly, string kind, string prefix, IEnumerable<string> contacts) =>
        _process = new RunningProgram("", ["dotnet", assembly, kind, prefix, $"{Keys}", .. contacts], onOutput: OnOutput);

    /// <summary>What the client has read before its first writes.</summary>
    public SortedDictionary<string, long> Found => new(_first);

    /// <summary>The last acknowledged value of each counter.</summary>
    public SortedDictionary<string, long> Acknowledged => new(_last);

    /// <summary>Waits until each counter has had further writes.</summary>
    public async Task AwaitWritesAsync()
    {
        await _process.UntilAsync("the first value of each counter", () => Task.FromResult(_last.Count == Keys));
        var before = Acknowledged;
        await _process.UntilAsync(
            "further writes", () => Task.FromResult(before.All(counter => _last[counter.Key] >= counter.Value + AwaitedWrites)));
    }

    /// <summary>Lets the calls in flight finish, and asserts that none has ever failed.</summary>
    public async Task StopAsync()
    {
        _process.CloseInput();
        Assert.True(await _process.ExitCodeAsync() == 0, $"A client has failed:\n{_process.LastLines}");
    }

    public void Dispose() => _process.Dispose();

    private void OnOutput(string? line)
    {
        // A kill can cut off the last line.
        if (line?.Split(' ') is [var key, var text] && long.TryParse(text, out var value))
        {
            _first.TryAdd(key, value);
            _last[key] = value;
        }
    }
}
