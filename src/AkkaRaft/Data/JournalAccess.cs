using Akka.Actor;
using Akka.Pattern;
using Akka.Persistence;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Data;

/// <summary>Reads and writes a journal through its Akka.Persistence plugin, while no Raft server is using it.</summary>
internal sealed class JournalAccess(ActorSystem system, string serverId, string plugin) : IAsyncDisposable
{
    private IActorRef _actor = ActorRefs.Nobody;
    private Task _stopped = Task.CompletedTask;

    /// <summary>Whether a replay has failed because of the records, and not because of the storage or the settings.</summary>
    public static bool IsDamage(Exception replayFailure) => replayFailure switch
    {
        InvariantViolationException or DataDamagedException => true,

        // Akka's replay filter found records of two writers in turn. No restart can fix that.
        IllegalStateException => replayFailure.Message.StartsWith("Invalid replayed event", StringComparison.Ordinal),
        _ => false,
    };

    /// <summary>Passes each record to <c>read</c> with its number. Returns the highest number that was ever written.</summary>
    public Task<long> ReplayAsync(Action<long, object> read) => FormatTwoJournal.ReplayAsync(this, read);

    /// <summary>Like <see cref="ReplayAsync"/>, but passes on a <see cref="Wire.FormerRecord"/> as it is.</summary>
    public Task<long> ReplayAsStoredAsync(Action<long, object> read)
    {
        var done = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        _actor = system.ActorOf(Props.Create<PluginClient>(serverId, plugin, read, done));
        _stopped = _actor.WatchAsync();
        return UnlessStoppedAsync(done.Task);
    }

    /// <summary>Writes the records atomically. The replay and the previous write must have completed.</summary>
    public Task WriteAsync(object[] records)
    {
        var done = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        _actor.Tell(new WriteRecords(records, done));
        return UnlessStoppedAsync(done.Task);
    }

    /// <summary>Deletes the records up to a number. The replay and the previous write must have completed.</summary>
    public Task DeleteAsync(long upTo)
    {
        var done = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        _actor.Tell(new DeleteRecords(upTo, done));
        return UnlessStoppedAsync(done.Task);
    }

    /// <summary>Waits until the actor has stopped, because a journal must not have two writers with one persistence id.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_actor.IsNobody())
        {
            system.Stop(_actor);
            await _stopped.ConfigureAwait(false);
        }
    }

    /// <summary>Ends the wait for an actor that has stopped, as it does if Akka cannot create the plugin.</summary>
    private async Task<long> UnlessStoppedAsync(Task<long> done)
    {
        await Task.WhenAny(done, _stopped).ConfigureAwait(false);
        return done.IsCompleted
            ? await done.ConfigureAwait(false)
            : throw new RaftJournalException($"the plugin {plugin} cannot be created, or the actor system is stopping. See the log");
    }

    private sealed record WriteRecords(object[] Records, TaskCompletionSource<long> Done);

    private sealed record DeleteRecords(long UpTo, TaskCompletionSource<long> Done);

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
                DeferAsync(write, _ =>
                {
                    CrashPoint.Reached(CrashPoint.AfterWrite);
                    write.Done.TrySetResult(LastSequenceNr);
                });
            });
            Command<DeleteRecords>(delete =>
            {
                _pending = delete.Done;
                DeleteMessages(delete.UpTo);
            });
            Command<DeleteMessagesSuccess>(success =>
            {
                CrashPoint.Reached(CrashPoint.AfterJournalTrim);
                _pending.TrySetResult(success.ToSequenceNr);
            });
            Command<DeleteMessagesFailure>(failure => Fail(failure.Cause));
        }

        public override string PersistenceId { get; }

        protected override void OnRecoveryFailure(Exception reason, object? message = null) => Fail(reason);

        protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => Fail(cause);

        protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => Fail(cause);

        private void Fail(Exception cause) => _pending.TrySetException(new RaftJournalException(FailureText.Of(cause), cause));
    }
}
