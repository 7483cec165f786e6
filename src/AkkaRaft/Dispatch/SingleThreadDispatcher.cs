using Akka.Configuration;
using Akka.Dispatch;

namespace AkkaRaft.Dispatch;

/// <summary>Runs all its actors in turns on one thread. An actor that blocks stops the others.</summary>
internal sealed class SingleThreadDispatcher : MessageDispatcherConfigurator
{
    private readonly MessageDispatcher _dispatcher;

    public SingleThreadDispatcher(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites) => _dispatcher = DispatcherFactory.Create(this, id => new DedicatedThread(id));

    public override MessageDispatcher Dispatcher() => _dispatcher;
}
