using Microsoft.Extensions.Hosting;

namespace AkkaRaft.Testing;

/// <summary>Holds up the stop of its host before the actor system ends, as Kestrel does while a request is open.</summary>
public sealed class DrainingService(Func<Task> drainAsync) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => drainAsync();
}
