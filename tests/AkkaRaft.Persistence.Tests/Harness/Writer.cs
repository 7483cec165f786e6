using Akka.Actor;
using Akka.Persistence;
using AkkaRaft.Testing;

namespace AkkaRaft.Persistence.Tests.Harness;

/// <summary>The journal has rejected a write, and the actor continues. A failure is thrown as it is.</summary>
public sealed class RejectedException(Exception cause) : Exception(cause.Message, cause);

/// <summary>An ordinary persistent actor, with a method for each thing that it can do.</summary>
public sealed class Writer
{
    private readonly TaskCompletionSource _recovered = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Writer(ActorSystem system, string id, string? plugins) =>
        Actor = system.ActorOf(Props.Create(() => new Recorder(id, plugins, this)));

    public IActorRef Actor { get; }

    /// <summary>The events of the recovery.</summary>
    public List<object> Replayed { get; } = [];

    public SnapshotOffer? Offered { get; private set; }

    /// <summary>Starts an actor, and waits for its recovery. If that fails, it throws the cause.</summary>
    /// <remarks><c>plugins</c> is the last part of the ids of its journal and its snapshot store, unless it uses the defaults.</remarks>
    public static async Task<Writer> StartAsync(ActorSystem system, string id, string? plugins = null)
    {
        var writer = new Writer(system, id, plugins);
        await writer._recovered.Task.WaitAsync(Eventually.Timeout);
        return writer;
    }

    /// <summary>Starts an actor, and persists each event by itself.</summary>
    public static async Task<Writer> WithAsync(ActorSystem system, string id, params object[] events)
    {
        var writer = await StartAsync(system, id);
        await writer.PersistEachAsync(events);
        return writer;
    }

    /// <summary>Returns the events that a new actor recovers.</summary>
    public static async Task<List<object>> RecoverAsync(ActorSystem system, string id)
    {
        var writer = await StartAsync(system, id);
        system.Stop(writer.Actor);
        return writer.Replayed;
    }

    /// <summary>Persists events in one atomic write, and returns the last sequence number.</summary>
    public Task<long> PersistAsync(params object[] events) => SendAsync<long>(done => new Write(events, IsAtomic: true, done));

    /// <summary>Persists events with <c>PersistAsync</c>, so that the journal gets many in one call.</summary>
    public Task<long> PersistEachAsync(params object[] events) => SendAsync<long>(done => new Write(events, IsAtomic: false, done));

    /// <summary>Returns <see cref="SaveSnapshotSuccess"/> or <see cref="SaveSnapshotFailure"/>.</summary>
    public Task<object> SaveAsync(object snapshot) => SendAsync<object>(done => new Save(snapshot, done));

    public async Task DeleteAsync(long to) => Assert.IsType<DeleteMessagesSuccess>(await SendAsync<object>(done => new Delete(to, done)));

    public Task StopsAsync() => Actor.WatchAsync().WaitAsync(Eventually.Timeout);

    private Task<T> SendAsync<T>(Func<TaskCompletionSource<T>, object> message)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Actor.Tell(message(done));
        return done.Task.WaitAsync(Eventually.Timeout);
    }

    private sealed record Write(object[] Events, bool IsAtomic, TaskCompletionSource<long> Done);

    private sealed record Save(object Snapshot, TaskCompletionSource<object> Done);

    private sealed record Delete(long To, TaskCompletionSource<object> Done);

    private sealed class Recorder(string id, string? plugins, Writer owner) : UntypedPersistentActor
    {
        private TaskCompletionSource<long>? _writing;
        private TaskCompletionSource<object>? _waiting;
        private Exception? _rejection;

        public override string PersistenceId => id;

        public override void AroundPreStart()
        {
            if (plugins is not null)
            {
                JournalPluginId = $"akka.persistence.journal.{plugins}";
                SnapshotPluginId = $"akka.persistence.snapshot-store.{plugins}";
            }

            base.AroundPreStart();
        }

        protected override void OnRecover(object message)
        {
            switch (message)
            {
                case SnapshotOffer offer:
                    owner.Offered = offer;
                    break;
                case RecoveryCompleted:
                    owner._recovered.SetResult();
                    break;
                default:
                    owner.Replayed.Add(message);
                    break;
            }
        }

        protected override void OnCommand(object message)
        {
            switch (message)
            {
                case Write write:
                    _writing = write.Done;
                    foreach (var atomic in write.Events.Chunk(write.IsAtomic ? write.Events.Length : 1))
                    {
                        PersistAllAsync(atomic, _ => { });
                    }

                    DeferAsync(write, Complete);
                    break;
                case Save save:
                    _waiting = save.Done;
                    SaveSnapshot(save.Snapshot);
                    break;
                case Delete delete:
                    _waiting = delete.Done;
                    DeleteMessages(delete.To);
                    break;
                default:
                    _waiting?.TrySetResult(message);
                    break;
            }
        }

        protected override void OnRecoveryFailure(Exception reason, object? message = null) => owner._recovered.TrySetException(reason);

        protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => _writing!.TrySetException(cause);

        protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => _rejection ??= cause;

        /// <summary>Each event is rejected separately. If the first ended the call, the others could fail the next one.</summary>
        private void Complete(Write write)
        {
            if (_rejection is null)
            {
                write.Done.TrySetResult(LastSequenceNr);
                return;
            }

            write.Done.TrySetException(new RejectedException(_rejection));
            _rejection = null;
        }
    }
}
