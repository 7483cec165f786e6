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
    private readonly Executors _executors = new(config, prerequisites);

    public override MessageDispatcher Dispatcher() => new Dispatcher(
        this,
        Config.GetString("id"),
        Config.GetInt("throughput"),
        Config.GetTimeSpan("throughput-deadline-time").Ticks,
        _executors,
        Config.GetTimeSpan("shutdown-timeout"));

    private sealed class Executors(Config config, IDispatcherPrerequisites prerequisites)
        : ExecutorServiceConfigurator(config, prerequisites)
    {
        public override ExecutorService Produce(string id) => new DedicatedThread(id);
    }
}
