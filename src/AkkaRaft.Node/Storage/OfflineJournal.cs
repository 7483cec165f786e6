using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Node.Storage;

/// <summary>Reads and writes a journal through its Akka.Persistence plugin, without a Raft server.</summary>
internal sealed class OfflineJournal(Config config, string serverId) : IAsyncDisposable
{
    private static readonly Config Local =
        ConfigurationFactory.ParseString("akka { actor.provider = local, loggers = [], loglevel = OFF, stdout-loglevel = OFF }");

    private readonly ActorSystem _system = ActorSystem.Create("journal", SqliteJournal.SetupOf(Local.WithFallback(config)));
    private readonly string _plugin = NodeStorage.PluginOf(config);
    private IActorRef _actor = ActorRefs.Nobody;

    /// <summary>Passes each record to <c>read</c> with its number. Returns the highest number that was ever written.</summary>
    public Task<long> ReplayAsync(Action<long, object> read)
    {
        var done = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        _actor = _system.ActorOf(Props.Create<PluginClient>(serverId, _plugin, read, done));
        return done.Task;
    }

    /// <summary>Writes the records atomically. The replay and the previous write must have completed.</summary>
    public Task WriteAsync(object[] records)
    {
        var done = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        _actor.Tell(new WriteRecords(records, done));
        return done.Task;
    }

    public async ValueTask DisposeAsync() => await _system.Terminate();

    private sealed record WriteRecords(object[] Records, TaskCompletionSource<long> Done);

    private sealed class PluginClient : ReceivePersistentActor
    {
        private TaskCompletionSource<long> _pending;

        public PluginClient(string serverId, string plugin, Action<long, object> read, TaskCompletionSource<long> replayed)
        {
            _pending = replayed;
            PersistenceId = serverId;
            JournalPluginId = plugin;
            SnapshotPluginId = "akka-raft.no-snapshot-store";
            Recover<RecoveryCompleted>(_ => replayed.SetResult(LastSequenceNr));
            RecoverAny(record => read(LastSequenceNr, record));
            Command<WriteRecords>(write =>
            {
                _pending = write.Done;
                PersistAll(write.Records, _ => { });
                DeferAsync(write, _ => write.Done.TrySetResult(LastSequenceNr));
            });
        }

        public override string PersistenceId { get; }

        protected override void OnRecoveryFailure(Exception reason, object? message = null) => Fail(reason);

        protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => Fail(cause);

        protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => Fail(cause);

        private void Fail(Exception cause) => _pending.TrySetException(new RaftJournalException(FailureText.Of(cause), cause));
    }
}
