using Akka.Actor;
using Akka.Persistence;

namespace AkkaRaft.Benchmarks.Application;

/// <summary>The features of the plugin for Akka.Persistence. A write is an event, and a range is the recovery of an actor.</summary>
internal sealed class PluginFeatures(ActorSystem system)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public Dictionary<string, Feature> All() => new() { ["write"] = WriteAsync, ["range"] = RecoverAsync };

    private async Task<Func<Task>> WriteAsync(int bytes, CancellationToken ended)
    {
        var actor = Start(Values.NewKey());
        ended.Register(() => system.Stop(actor));
        string[] events = [Values.Text(bytes)];
        await actor.Ask<long>(Array.Empty<string>(), Timeout, ended);
        return () => actor.Ask<long>(events, Timeout, CancellationToken.None);
    }

    private async Task<Func<Task>> RecoverAsync(int bytes, CancellationToken ended)
    {
        var id = Values.NewKey();
        await VisitAsync([.. Enumerable.Repeat(Values.Text(bytes), Values.KeysPerRange)]);
        return () => VisitAsync([]);

        async Task VisitAsync(string[] events)
        {
            var actor = Start(id);
            var stored = await actor.Ask<long>(events, Timeout, CancellationToken.None);
            Values.Expect("The number of events", stored, Values.KeysPerRange);
            await actor.GracefulStop(Timeout);
        }
    }

    private IActorRef Start(string id) => system.ActorOf(Props.Create(() => new Appender(id)));

    /// <summary>Persists the events that it gets, and answers with the number of all its events.</summary>
    private sealed class Appender : ReceivePersistentActor
    {
        private long _events;

        public Appender(string id)
        {
            PersistenceId = id;
            Recover<string>(_ => _events++);
            Command<string[]>(events =>
            {
                PersistAll(events, _ => _events++);
                DeferAsync(Sender, caller => caller.Tell(_events));
            });
        }

        public override string PersistenceId { get; }
    }
}
