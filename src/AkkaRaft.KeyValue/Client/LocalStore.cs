using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Client;

/// <summary>
/// Reads the store of an actor system's first server directly, from any thread. It takes the store's lock and returns copies, so its
/// callers need neither. These reads may be stale and check no permission; <see cref="LocalClient"/> adds both guarantees.
/// </summary>
internal sealed class LocalStore : IExtension
{
    private readonly TaskCompletionSource _attached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private volatile KeyValueStore? _store;

    /// <summary>Completes once the server has a store. Wait for this before using the store or the server.</summary>
    public Task WhenAttached => _attached.Task;

    /// <summary>Completes once the cluster has the limits from the configuration, if there are any. Wait for the store first.</summary>
    public Task WhenLimited { get; private set; } = Task.CompletedTask;

    public LocalServer Server { get; private set; } = null!;

    /// <summary>Whether authentication is on. This takes no lock, because every write asks, and it reads only one reference.</summary>
    public bool IsAuthEnabled => Current.Auth.IsEnabled;

    /// <summary>Completes at the next change of users or roles, or when the store is replaced.</summary>
    public Task WhenUsersChange => Current.Auth.WhenChanged;

    public long Revision => Status().Revision;

    /// <summary>The current store, which a restart or a snapshot replaces. Only for this package.</summary>
    internal KeyValueStore Current => _store!;

    public static LocalStore Of(ActorSystem system) => system.WithExtension<LocalStore, Provider>();

    public void Attach(KeyValueStore store, LocalServer server)
    {
        lock (_gate)
        {
            if (_store is not null && !Server.Supervisor.Equals(server.Supervisor))
            {
                return;
            }

            // Waking the watchers makes them read again, and so move to the new store.
            var isFirst = _store is null;
            var former = _store ?? store;
            using var scope = former.Gate.EnterScope();
            Server = server;
            _store = store;
            former.State.Watchers.WakeAll(former.State.Keys.Revision + 1);
            former.Auth.SignalChange();
            if (isFirst && ConfiguredLimits.In(server.System.Settings.Config) is { } limits)
            {
                WhenLimited = Task.Run(() => ConfiguredLimits.ApplyAsync(this, limits));
            }

            _attached.TrySetResult();
        }
    }

    /// <inheritdoc cref="AccessChecks" />
    public Admission Check(IMessage request, Secret token) => Current.Auth.Access.Check(request, token);

    /// <inheritdoc cref="AccessChecks.HasEnded" />
    public bool HasEnded(UserLogin? login) => Current.Auth.Access.HasEnded(login);

    public StoreStatus Status()
    {
        using var scope = Enter(out var store);
        var state = store.State;
        return new StoreStatus
        {
            Revision = state.Keys.Revision,
            CompactedRevision = state.Keys.CompactedRevision,
            KeyCount = state.Keys.Tree.Count,
            Hash = state.Keys.Hash,
            SizeBytes = state.SizeBytes,
            QuotaBytes = state.Metadata.Limits.QuotaBytes,
            IsOutOfSpace = state.Metadata.IsOutOfSpace,
            AppliedIndex = store.AppliedIndex,
        };
    }

    /// <summary>The store's limits, or null if no member has proposed those from its configuration yet.</summary>
    public KeyValueLimits? InitializedLimits()
    {
        using var scope = Enter(out var store);
        var metadata = store.State.Metadata;
        return metadata.HasInitialLimits ? KeyValueLimits.Of(metadata.Limits) : null;
    }

    /// <summary>The URLs that a member has published for etcd clients, or null if it has not done so yet.</summary>
    public IReadOnlyList<string>? ClientUrlsOf(ServerId member)
    {
        using var scope = Enter(out var store);
        return store.State.Metadata.Members.TryGetValue(member.Value, out var published) ? [.. published.ClientUrls] : null;
    }

    public AuthStatus ReadAuthStatus()
    {
        using var scope = Enter(out var store);
        return new AuthStatus(Server.Position().History, store.State.Metadata.Auth.Revision, store.Auth.IsEnabled);
    }

    /// <summary>Returns the revision of the next change in the ranges. It may return early, so the caller must read again.</summary>
    public async Task<long> NextChangeAsync(long after, IEnumerable<KeyRange> ranges, TimeSpan timeout, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var woken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var watchers = ranges.Select(range => new Watcher(range, after + 1, () => woken.TrySetResult())).ToList();
        if (ReadOrWait(watchers) is { } revision)
        {
            return revision;
        }

        await woken.Task.WaitAsync(timeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var scope = Enter(out var store);
        watchers.ForEach(store.State.Watchers.Remove);
        cancellationToken.ThrowIfCancellationRequested();
        return watchers.Max(watcher => watcher.NextRevision);
    }

    /// <summary>Locks the current store. Commands wait until the result is disposed of. Only for this package.</summary>
    internal Lock.Scope Enter(out KeyValueStore store)
    {
        while (true)
        {
            store = Current;
            var scope = store.Gate.EnterScope();
            if (store == Current)
            {
                return scope;
            }

            // The store was replaced while this thread waited for its lock.
            scope.Dispose();
        }
    }

    /// <summary>Returns a revision to read at, or null if nothing has changed yet. In that case, the watchers wait in the index.</summary>
    private long? ReadOrWait(List<Watcher> watchers)
    {
        using var scope = Enter(out var store);
        var keys = store.State.Keys;
        if (watchers[0].NextRevision < keys.CompactedRevision)
        {
            return keys.Revision;
        }

        var events = new List<Event>();
        foreach (var watcher in watchers)
        {
            watcher.Read(keys, events);
        }

        if (events.Count > 0)
        {
            return events[0].Kv.ModRevision;
        }

        // A read is limited, so it may have stopped before the newest revision.
        if (watchers[0].NextRevision <= keys.Revision)
        {
            return watchers[0].NextRevision;
        }

        watchers.ForEach(store.State.Watchers.Add);
        return null;
    }

    private sealed class Provider : ExtensionIdProvider<LocalStore>
    {
        public override LocalStore CreateExtension(ExtendedActorSystem system) => new();
    }
}

/// <summary>The store's figures at one moment. <c>Hash</c> covers all versions of all keys.</summary>
internal readonly record struct StoreStatus(
    long Revision, long CompactedRevision, int KeyCount, UInt128 Hash, long SizeBytes, long QuotaBytes, bool IsOutOfSpace,
    long AppliedIndex);

/// <summary>Whether authentication is on. Within a history, <c>Revision</c> grows with each change of users or roles.</summary>
internal readonly record struct AuthStatus(long History, ulong Revision, bool IsEnabled);
