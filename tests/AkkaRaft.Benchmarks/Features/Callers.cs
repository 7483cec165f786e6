using System.Text.Json;
using AkkaRaft.Benchmarks.Application;
using AkkaRaft.Benchmarks.Machine;

namespace AkkaRaft.Benchmarks.Features;

/// <summary>The outcome of one order.</summary>
internal sealed record Sample(OrderResult Result, Usage Usage)
{
    public double Rate => Result.Operations / Result.Seconds;

    /// <summary>How many cores the three nodes have used on average.</summary>
    public double NodeCores => Usage.NodeCpuSeconds.Sum() / Usage.Seconds;
}

/// <summary>The process with the callers of one interface, and the processes of the nodes that they call.</summary>
internal sealed record Callers(Worker Worker, IReadOnlyList<string> Features, IReadOnlyList<int> Nodes)
{
    private const double QuietCores = 0.2;
    private static readonly TimeSpan QuietSpan = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxQuietWait = TimeSpan.FromSeconds(5);

    public IReadOnlyList<int> Processes => [.. Nodes.Append(Worker.Program.Id).Distinct()];

    /// <summary>Waits until a process has listed its features.</summary>
    public static async Task<Callers> OfAsync(Worker worker, IReadOnlyList<int> nodes, CancellationToken cancellation) =>
        new(worker, JsonSerializer.Deserialize<string[]>(await worker.ReadAsync(seconds: 0, cancellation))!, nodes);

    public async Task<Sample> RunAsync(Order order, CancellationToken cancellation)
    {
        var process = Worker.Program.Id;
        var observation = new Observation(Nodes, Nodes.Contains(process) ? null : process);
        Worker.Program.Send(JsonSerializer.Serialize(order));
        await Worker.ReadAsync(order.WarmUpSeconds, cancellation);
        observation.Begin();
        await Worker.ReadAsync(order.Seconds, cancellation);
        observation.End();
        var result = JsonSerializer.Deserialize<OrderResult>(await Worker.ReadAsync(seconds: 0, cancellation))!;
        return new Sample(result, observation.Usage());
    }

    /// <summary>Waits for the work that follows a load, such as a snapshot or the JIT's. It would slow down the other side.</summary>
    public async Task AwaitQuietAsync(CancellationToken cancellation)
    {
        for (var waited = TimeSpan.Zero; waited < MaxQuietWait; waited += QuietSpan)
        {
            var before = Processes.Sum(ProcessFigures.CpuSecondsOf);
            await Task.Delay(QuietSpan, cancellation);
            if (Processes.Sum(ProcessFigures.CpuSecondsOf) - before < QuietCores * QuietSpan.TotalSeconds)
            {
                return;
            }
        }
    }
}
