using Akka;
using Akka.Hosting;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Hosting;

/// <summary>Connects the events of a state machine to a host's services and to Akka.Streams.</summary>
public static class RaftEventExtensions
{
    /// <summary>
    /// Runs a handler for each event, in order and at least once, on the host whose server is the leader. Call it in all hosts. The cluster
    /// keeps each event until the handler has it.
    /// </summary>
    /// <typeparam name="TEvent">An event type, or the base type of several.</typeparam>
    /// <typeparam name="THandler">Created for each event, in a scope of its own. Register it yourself for another lifetime.</typeparam>
    /// <param name="akka">The system's builder.</param>
    /// <param name="name">
    /// The name under which the cluster records the progress. With a new name, a handler starts at the next event.
    /// </param>
    /// <param name="stateMachine">The name of the state machine or region, or null for the host's default one.</param>
    /// <exception cref="ArgumentException">The name is invalid; see <see cref="RaftEventHandler.Create"/>.</exception>
    public static AkkaConfigurationBuilder WithRaftEventHandler<TEvent, THandler>(
        this AkkaConfigurationBuilder akka, string name, string? stateMachine = null)
        where THandler : class, IRaftEventHandler<TEvent>
    {
        ArgumentNullException.ThrowIfNull(akka);
        RaftEventHandler.CheckName(name);
        HostedServers.Of(akka).AddHandler(new HostedHandler(name, stateMachine, Create));
        return akka;

        RaftEventHandler Create(IServiceProvider services) =>
            RaftEventHandler.Create<TEvent>(name, (published, stop) => HandleAsync<TEvent, THandler>(services, published, stop));
    }

    /// <summary>
    /// Returns the events as a source with backpressure. Each materialization is a subscription of its own. See
    /// <see cref="RaftEvents.SubscribeAsync{TEvent}(RaftClient, long?, string?, CancellationToken)"/> for the parameters and errors.
    /// </summary>
    public static Source<Published<TEvent>, NotUsed> EventSource<TEvent>(
        this RaftClient client, long? after = null, string? contactPoint = null)
    {
        var events = client.SubscribeAsync<TEvent>(after, contactPoint);
        return Source.From(() => events);
    }

    private static async Task HandleAsync<TEvent, THandler>(IServiceProvider services, Published<TEvent> published, CancellationToken stop)
        where THandler : class, IRaftEventHandler<TEvent>
    {
        await using var scope = services.CreateAsyncScope();
        if (scope.ServiceProvider.GetService<THandler>() is { } registered)
        {
            await registered.HandleAsync(published, stop).ConfigureAwait(false);
            return;
        }

        // The scope disposes only of what it has created itself.
        var handler = ActivatorUtilities.CreateInstance<THandler>(scope.ServiceProvider);
        await using var asyncDisposable = handler as IAsyncDisposable;
        using var disposable = asyncDisposable is null ? handler as IDisposable : null;
        await handler.HandleAsync(published, stop).ConfigureAwait(false);
    }
}

/// <summary>An event handler that waits for the host's services. <c>StateMachine</c> is null for the default one.</summary>
internal sealed record HostedHandler(string Name, string? StateMachine, Func<IServiceProvider, RaftEventHandler> Create)
{
    public bool BelongsTo(HostedServer server) => StateMachine is null ? server.Options.Name is null : StateMachine == server.Name;
}
