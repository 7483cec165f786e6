using System.Text.Json;
using AkkaRaft.Benchmarks.Commands;

namespace AkkaRaft.Benchmarks.Persistence;

/// <summary>The process that has the persistent actors of one side.</summary>
internal sealed class ActorProcess(PersistenceHostOptions options, CancellationToken cancellation) : IDisposable
{
    private readonly Worker _worker = Worker.OfThisProgram(PersistenceHostCommand.Name, JsonSerializer.Serialize(options));

    public async Task<OrderResult> RunAsync(ActorOrder order)
    {
        _worker.Program.Send(JsonSerializer.Serialize(order));
        return JsonSerializer.Deserialize<OrderResult>(await _worker.ReadAsync(seconds: 0, cancellation))!;
    }

    public void Dispose() => _worker.Dispose();
}
