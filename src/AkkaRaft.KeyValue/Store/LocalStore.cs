using Akka.Actor;
using AkkaRaft.StateMachine;

namespace AkkaRaft.KeyValue.Store;

/// <summary>Gives direct access to the store of an actor system's first server. A restart or a snapshot replaces the store.</summary>
internal sealed class LocalStore : IExtension
{
    private readonly TaskCompletionSource _attached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private volatile KeyValueStore? _store;

    /// <summary>Wait for this before using the store or the server.</summary>
    public Task WhenAttached => _attached.Task;

    public LocalServer Server { get; private set; } = null!;

    public KeyValueStore Current => _store!;

    /// <summary>Locks the current store. Commands wait until the result is disposed of.</summary>
    public Lock.Scope Enter(out KeyValueStore store)
    {
        while (true)
        {
            var scope = (store = _store!).Gate.EnterScope();
            if (store == _store)
            {
                return scope;
            }

            scope.Dispose();
        }
    }

    public static LocalStore Of(ActorSystem system) => system.WithExtension<LocalStore, Provider>();

    public void Attach(KeyValueStore store, LocalServer server)
    {
        lock (_gate)
        {
            if (_store is null || Server.Supervisor.Equals(server.Supervisor))
            {
                var former = _store ?? store;
                using var scope = former.Gate.EnterScope();
                (Server, _store) = (server, store);
                former.Watchers.WakeAll(former.Keys.Revision + 1);
                _attached.TrySetResult();
            }
        }
    }

    private sealed class Provider : ExtensionIdProvider<LocalStore>
    {
        public override LocalStore CreateExtension(ExtendedActorSystem system) => new();
    }
}
