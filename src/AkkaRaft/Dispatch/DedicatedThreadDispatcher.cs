using Akka.Configuration;
using Akka.Dispatch;

namespace AkkaRaft.Dispatch;

/// <summary>
/// Gives each actor its own thread. Unlike Akka's PinnedDispatcher, it does not spin before sleeping: on a busy machine with few cores,
/// spinning costs more CPU than the work itself.
/// </summary>
internal sealed class DedicatedThreadDispatcher(Config config, IDispatcherPrerequisites prerequisites)
    : MessageDispatcherConfigurator(config, prerequisites)
{
    public override MessageDispatcher Dispatcher() => DispatcherFactory.Create(this, id => new DedicatedThread(id));
}
