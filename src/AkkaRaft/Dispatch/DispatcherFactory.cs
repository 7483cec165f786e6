using Akka.Dispatch;

namespace AkkaRaft.Dispatch;

/// <summary>Creates Akka's ordinary dispatcher on one of our executors.</summary>
internal static class DispatcherFactory
{
    public static MessageDispatcher Create(MessageDispatcherConfigurator configurator, Func<string, ExecutorService> executorOf) =>
        new Dispatcher(
            configurator,
            configurator.Config.GetString("id"),
            configurator.Config.GetInt("throughput"),
            configurator.Config.GetTimeSpan("throughput-deadline-time").Ticks,
            new Executors(executorOf),
            configurator.Config.GetTimeSpan("shutdown-timeout"));

    private sealed class Executors(Func<string, ExecutorService> executorOf) : ExecutorServiceFactory
    {
        public override ExecutorService Produce(string id) => executorOf(id);
    }
}
