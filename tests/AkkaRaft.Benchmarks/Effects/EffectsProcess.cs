using System.Diagnostics;
using System.Text.Json;
using AkkaRaft.Benchmarks.Commands;

namespace AkkaRaft.Benchmarks.Effects;

/// <summary>An <see cref="EffectsCluster"/> in a process of its own, so that its garbage does not slow the other clusters down.</summary>
internal sealed class EffectsProcess : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("akkaraft-effects-");
    private readonly Process _process;

    public EffectsProcess(Scenario scenario, int timers)
    {
        Scenario = scenario;
        _process = ThisProgram.Start([EffectsHostCommand.Name, $"{scenario}", $"{timers}", _folder.FullName]);
    }

    public Scenario Scenario { get; }

    public Task<Turn> WriteAsync(int clients, double seconds, CancellationToken cancellation) =>
        AskAsync<Turn>(new EffectsOrder(Timers: 0, clients, seconds), cancellation);

    public Task<List<Lateness>> FireAsync(int timers, CancellationToken cancellation) =>
        AskAsync<List<Lateness>>(new EffectsOrder(timers, Clients: 0, Seconds: 0), cancellation);

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _folder.Delete(recursive: true);
    }

    private async Task<T> AskAsync<T>(EffectsOrder order, CancellationToken cancellation)
    {
        await _process.StandardInput.WriteLineAsync(JsonSerializer.Serialize(order));
        var line = await Answers.ReadAsync(_process, order.Seconds, cancellation)
            ?? throw new BenchmarkException($"The cluster for '{Scenario}' has ended; see its error above.");
        return JsonSerializer.Deserialize<T>(line)!;
    }
}

/// <summary>Asks a cluster to fire timers or, if <c>Timers</c> is 0, to write.</summary>
internal sealed record EffectsOrder(int Timers, int Clients, double Seconds);
