using System.IO.Hashing;
using System.Text;
using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Node;

namespace AkkaRaft.Etcd;

/// <summary>Reads from this member's store, and sends writes to the leader in a session so that they survive a failover.</summary>
internal sealed class LocalMember : IDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(7);

    private const int StatusMaxAgeMilliseconds = 250;
    private const int MaxYieldsBetweenBarriers = 4;

    private readonly Lock _gate = new();
    private readonly StoreConnection _connection;
    private TaskCompletionSource? _nextBarrier;
    private bool _isBarrierRunning;
    private (Task<RaftStatus>? Task, long At) _status;

    /// <summary>The store that has caught up with the leader. After a restart, the new store must catch up before serving reads.</summary>
    private volatile KeyValueStore? _caughtUp;
    private long _lastWrittenIndex;

    public LocalMember(LocalStore local)
    {
        var (system, settings, supervisor, _) = local.Server;
        (Local, Id) = (local, IdOf(settings.ServerId));
        Contact = supervisor.ToStringWithAddress(((ExtendedActorSystem)system).Provider.DefaultAddress);

        // The session timeout is short, because the leader must keep advancing the replicated clock while any session is open.
        var ofClient = RaftClientSettings.From(system.Settings.Config) with
        {
            ClusterId = settings.ClusterId, Timeout = Timeout, Session = true, SessionTimeout = 2 * Timeout, Home = settings.ServerId,
        };
        Client = RaftClient.Create(system, ofClient, [Contact]);
        _connection = new StoreConnection(Client);
    }

    public LocalStore Local { get; }

    public ServerAvailability Availability => Local.Server.Availability;

    public RaftClient Client { get; }

    public string Contact { get; }

    public ulong Id { get; }

    public static ulong IdOf(ServerId server) => XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(server.Value)) | (1UL << 60);

    public ResponseHeader Header(long revision)
    {
        var (term, history) = Local.Server.Position();
        return new ResponseHeader { ClusterId = (ulong)history, MemberId = Id, Revision = revision, RaftTerm = (ulong)term.Value };
    }

    public T Peek<T>(Func<KeyValueStore, T> read)
    {
        using var scope = Local.Enter(out var store);
        return read(store);
    }

    public async ValueTask<StoreResponse> WriteAsync(IMessage command, string token)
    {
        // The store checks the token again, but unauthenticated clients must not be able to fill the log.
        if (Local.Current.Auth.IsEnabled || token is AuthTable.Anonymous)
        {
            await ReadAsync(new CheckToken(), token, isSerializable: true, store => store);
        }

        var (index, response) = await Client.ProposeAsync<StoreResponse>(new StoreRequest(command, token));
        lock (_gate)
        {
            _lastWrittenIndex = Math.Max(_lastWrittenIndex, index.Value);
        }

        return response;
    }

    /// <summary>
    /// Checks that the token permits <paramref name="request"/>, then runs <paramref name="read"/> while the store is locked. As in etcd,
    /// even a serializable read sees the writes that this member has acknowledged.
    /// </summary>
    public async ValueTask<T> ReadAsync<T>(IMessage request, string token, bool isSerializable, Func<KeyValueStore, T> read)
    {
        var tokenId = Passwords.IdOf(token);
        for (; ; isSerializable = false)
        {
            await (isSerializable ? Task.CompletedTask : CatchUpAsync());
            using var scope = Local.Enter(out var store);
            var refusal = store.Auth.Check(request, tokenId);

            // Catch up before refusing a read, because this member may not have applied a new token or permission yet.
            if (store == _caughtUp
                && !(isSerializable && (refusal is not null || store.AppliedIndex < Volatile.Read(ref _lastWrittenIndex))))
            {
                KeepAlive(store, token, tokenId);
                return refusal is null ? read(store) : throw EtcdErrors.Of(refusal);
            }
        }
    }

    public ValueTask<StoreResponse> ReadAsync(IMessage query, string token) =>
        ReadAsync(query, token, isSerializable: false, store => new StoreResponse(store.Read(query), store.Keys.Revision));

    /// <summary>Checks that the caller is root, and lets <see cref="Client"/> administer with the caller's token.</summary>
    public async Task RequireRootAsync(string token)
    {
        await ReadAsync(new CheckToken { NeedsRoot = true }, token);
        Client.Token = token;
    }

    public void KeepAlive(KeyValueStore store, string token) => KeepAlive(store, token, Passwords.IdOf(token));

    /// <summary>Waits until the store has every write committed before this call. Concurrent callers share one ReadIndex request.</summary>
    public Task CatchUpAsync()
    {
        lock (_gate)
        {
            var barrier = _nextBarrier ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            if (_isBarrierRunning)
            {
                return barrier.Task;
            }

            (_isBarrierRunning, _nextBarrier) = (true, null);
            _ = RunBarriersAsync(barrier);
            return barrier.Task;
        }
    }

    public async Task<bool> TryCatchUpAsync(TimeSpan timeout)
    {
        var read = CatchUpAsync().WaitAsync(timeout);
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return read.IsCompletedSuccessfully;
    }

    public Task<RaftStatus> StatusAsync() => Client.StatusAsync(Contact);

    public async Task<bool> HasLeaderAsync()
    {
        Task<RaftStatus> recent;
        lock (_gate)
        {
            var now = Environment.TickCount64;
            _status = _status.Task is null || now - _status.At > StatusMaxAgeMilliseconds ? (StatusAsync(), now) : _status;
            recent = _status.Task!;
        }

        return (await recent).Leader is not null;
    }

    public void Dispose() => Client.Dispose();

    private void KeepAlive(KeyValueStore store, string token, string tokenId)
    {
        if (store.Auth.IsOld(tokenId))
        {
            _ = _connection.RenewAsync(token);
        }
    }

    private async Task RunBarriersAsync(TaskCompletionSource? barrier)
    {
        while (barrier is not null)
        {
            var store = Local.Current;
            Task read = Client.CallAsync(new Call(new QueryRequest(null, Consistency.LinearizableLocal), Contact), default);
            await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _caughtUp = read.IsCompletedSuccessfully ? store : _caughtUp;
            barrier.SetFromTask(read);

            // Let queued requests run first, so that more reads share the next round trip. A lone read queues only its own continuation.
            for (var yields = 0; yields < MaxYieldsBetweenBarriers && ThreadPool.PendingWorkItemCount > 1; yields++)
            {
                await Task.Yield();
            }

            lock (_gate)
            {
                (barrier, _nextBarrier, _isBarrierRunning) = (_nextBarrier, null, _nextBarrier is not null);
            }
        }
    }
}
