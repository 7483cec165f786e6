using System.Threading.Channels;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using static AkkaRaft.Etcd.Proto.WatchCreateRequest.Types;

namespace AkkaRaft.Etcd;

/// <summary>
/// The watches of one stream. One loop handles requests and woken watches, so responses stay in order. Events are read from the history
/// only when the client is ready for them. A slow client therefore has no backlog, and its watch ends if the history is compacted.
/// </summary>
internal sealed class WatchStream(EtcdCall call, WatchConnection connection, Send send)
{
    private const long NoWatch = -1;
    private const int FlushBytes = 32 * 1024;
    private const int QueuedRequests = 2;
    private const int WorkPerFlush = 64;

    /// <summary>The loop's queue. It holds each woken watch at most once, and a null for each request or progress tick.</summary>
    private readonly Channel<Watch?> _work = Channel.CreateUnbounded<Watch?>(new() { SingleReader = true });
    private readonly Channel<WatchRequest> _requests = Channel.CreateBounded<WatchRequest>(QueuedRequests);
    private readonly Dictionary<long, Watch> _watches = [];
    private WatchResponse? _unsent;
    private int _unflushedBytes;
    private long _nextId;
    private bool _isProgressRequested;
    private bool _hasIntervalPassed;

    public Task RunAsync(IAsyncEnumerable<IMessage> requests) => connection.Tasks.StartNew(() => ServeAsync(requests)).Unwrap();

    private async Task ServeAsync(IAsyncEnumerable<IMessage> requests)
    {
        // The stream stays open after the client has sent its last request.
        await using var reading =
            new RequestPump(requests, EnqueueAsync, failure => _ = failure is null || _work.Writer.TryComplete(failure));
        await using var timer = new Timer(
            _ => _ = Interlocked.Exchange(ref _hasIntervalPassed, true) || _work.Writer.TryWrite(null),
            null, call.Options.ProgressInterval, call.Options.ProgressInterval);

        // A wait with a cancellation token would allocate and register for each event.
        await using var ending = call.Ended.Register(() => _work.Writer.TryComplete(new OperationCanceledException(call.Ended)));
        try
        {
            while (await _work.Reader.WaitToReadAsync(CancellationToken.None))
            {
                for (var left = WorkPerFlush; left > 0 && _work.Reader.TryRead(out var woken); left--)
                {
                    await (woken is not null ? DeliverAsync(woken)
                        : _requests.Reader.TryRead(out var request) ? HandleAsync(request) : default);
                }

                var isBusy = _work.Reader.TryPeek(out _);
                var isProgressDue = (_isProgressRequested && !isBusy) || Volatile.Read(ref _hasIntervalPassed);
                foreach (var progress in isProgressDue ? call.Member.Peek(Progress) : [])
                {
                    await SendAsync(progress);
                }

                await SendAsync(null);
                if (isBusy)
                {
                    // A stream that is catching up must not keep the other streams of its connection waiting.
                    await Task.Yield();
                }
            }
        }
        finally
        {
            _watches.Values.ToList().ForEach(Remove);
        }
    }

    private async ValueTask EnqueueAsync(IMessage request, CancellationToken cancellationToken)
    {
        await _requests.Writer.WriteAsync((WatchRequest)request, cancellationToken);
        _work.Writer.TryWrite(null);
    }

    private async ValueTask HandleAsync(WatchRequest request)
    {
        _isProgressRequested |= request.ProgressRequest is not null;
        if (request.CreateRequest is { } create)
        {
            await SendAsync(await CreateAsync(create));
        }
        else if (request.CancelRequest is { WatchId: var id } && _watches.TryGetValue(id, out var watch))
        {
            Remove(watch);
            await SendAsync(new WatchResponse { Header = CurrentHeader(), WatchId = id, Canceled = true });
        }
    }

    private async Task<WatchResponse> CreateAsync(WatchCreateRequest create)
    {
        var range = new KeyRange(create.Key.IsEmpty ? KeyRange.Zero : create.Key, create.RangeEnd);
        var permission = new WatchKeys { Key = range.Key, RangeEnd = range.End };
        try
        {
            var (user, revision) = await call.Member.ReadAsync(
                permission, call.Token, isSerializable: true,
                store => (store.Auth.UserOf(Passwords.IdOf(call.Token)) ?? "", store.Keys.Revision));
            while (create.WatchId == 0 && _watches.ContainsKey(_nextId))
            {
                _nextId++;
            }

            if (range.IsEmpty || create.WatchId == NoWatch || (create.WatchId != 0 && _watches.ContainsKey(create.WatchId)))
            {
                return Refusal(range.IsEmpty ? "mvcc: watcher range is empty" : "mvcc: duplicate watch ID provided on the WatchStream");
            }

            var weight = connection.Weight + WatchConnection.WeightOf(create);
            connection.Weight = weight <= call.Options.MaxWatchesPerConnection ? weight : throw EtcdErrors.TooManyRequests;
            var watch = new Watch(create.WatchId != 0 ? create.WatchId : _nextId++, create, user, permission);
            var from = create.StartRevision > 0 ? create.StartRevision : revision + 1;
            watch.Watcher = new Watcher(range, from, () => Wake(watch)) { WithPrevious = create.PrevKv };
            _watches.Add(watch.Id, watch);
            Wake(watch);
            return new WatchResponse { Header = call.Member.Header(revision), WatchId = watch.Id, Created = true };
        }
        catch (RpcException refused)
        {
            return Refusal(EtcdErrors.CancelReasonOf(refused));
        }

        WatchResponse Refusal(string why) =>
            new() { Header = CurrentHeader(), WatchId = NoWatch, Created = true, Canceled = true, CancelReason = why };
    }

    private void Wake(Watch watch)
    {
        watch.IsWaiting = false;
        _work.Writer.TryWrite(watch);
    }

    private async ValueTask DeliverAsync(Watch watch)
    {
        if (_watches.GetValueOrDefault(watch.Id) != watch)
        {
            return;
        }

        var (events, sizeBytes) = (new List<Event>(1), 0);
        var response = Read(watch, events);
        if (response.Canceled)
        {
            Remove(watch);
            await SendAsync(response);
            return;
        }

        foreach (var change in events)
        {
            change.Expired = false;
            if (watch.Request.Filters.Contains(change.Type == Event.Types.EventType.Put ? FilterType.Noput : FilterType.Nodelete))
            {
                continue;
            }

            if (watch.Request.Fragment && (sizeBytes += change.CalculateSize()) > call.Options.MaxMessageBytes && response.Events.Count > 0)
            {
                response.Fragment = true;
                await SendAsync(response);
                (response, sizeBytes) = (new WatchResponse { Header = response.Header, WatchId = watch.Id }, change.CalculateSize());
            }

            response.Events.Add(change);
        }

        watch.HadEvents |= response.Events.Count > 0;
        await (response.Events.Count > 0 ? SendAsync(response) : default);
    }

    /// <summary>Reads whole revisions, and releases the lock between the pages of a large one.</summary>
    private WatchResponse Read(Watch watch, List<Event> events)
    {
        var (watcher, first) = (watch.Watcher, watch.Watcher.NextRevision);
        while (true)
        {
            using var scope = call.Member.Local.Enter(out var store);
            var keys = store.Keys;
            if (watcher.NextRevision < keys.CompactedRevision)
            {
                var header = call.Member.Header(revision: 0);
                return new() { Header = header, WatchId = watch.Id, Canceled = true, CompactRevision = keys.CompactedRevision };
            }

            var response = new WatchResponse { Header = call.Member.Header(keys.Revision), WatchId = watch.Id };
            if (store.Auth.IsEnabled && watcher.NextRevision <= keys.Revision && !store.Auth.Allows(watch.User, watch.Permission))
            {
                (response.Canceled, response.CancelReason) = (true, EtcdErrors.CancelReasonOf(EtcdErrors.Of(StoreErrors.Denied)));
                return response;
            }

            watcher.Read(keys, events);
            if (watcher.Skip > 0 && watcher.NextRevision == first)
            {
                continue;
            }

            // A partly read revision goes into the next response.
            for (watcher.Skip = 0; events.Count > 0 && events[^1].Kv.ModRevision >= watcher.NextRevision;)
            {
                events.RemoveAt(events.Count - 1);
            }

            watch.IsWaiting = watcher.NextRevision > keys.Revision;
            if (watch.IsWaiting)
            {
                store.Watchers.Add(watcher);
            }
            else
            {
                Wake(watch);
            }

            return response;
        }
    }

    /// <summary>Reports progress only for watches that have sent all their events, because clients resume from that revision.</summary>
    private List<WatchResponse> Progress(KeyValueStore store)
    {
        var (header, ids) = (call.Member.Header(store.Keys.Revision), new List<long>());
        if (_isProgressRequested && _watches.Values.All(IsSynced))
        {
            _isProgressRequested = false;
            ids.Add(NoWatch);
        }

        foreach (var watch in Interlocked.Exchange(ref _hasIntervalPassed, false) ? _watches.Values.AsEnumerable() : [])
        {
            ids.AddRange(watch is { Request.ProgressNotify: true, HadEvents: false } && IsSynced(watch) ? [watch.Id] : []);
            watch.HadEvents = false;
        }

        return ids.ConvertAll(id => new WatchResponse { Header = header, WatchId = id });

        bool IsSynced(Watch watch) => watch.IsWaiting && watch.Watcher.NextRevision - 1 <= header.Revision;
    }

    /// <summary>Holds one response back, so that only the last of a burst flushes the stream. Null ends the burst.</summary>
    private async ValueTask SendAsync(WatchResponse? next)
    {
        if (_unsent is { } response)
        {
            var hasMore = next is not null && (_unflushedBytes += response.CalculateSize()) < FlushBytes;
            _unflushedBytes = hasMore ? _unflushedBytes : 0;
            await send(response, hasMore);
        }

        _unsent = next;
    }

    private ResponseHeader CurrentHeader() => call.Member.Header(call.Member.Peek(store => store.Keys.Revision));

    private void Remove(Watch watch)
    {
        _watches.Remove(watch.Id);
        connection.Weight -= WatchConnection.WeightOf(watch.Request);
        using var scope = call.Member.Local.Enter(out var store);
        store.Watchers.Remove(watch.Watcher);
    }

    private sealed class Watch(long id, WatchCreateRequest request, string user, WatchKeys permission)
    {
        public long Id => id;

        public WatchCreateRequest Request => request;

        public string User => user;

        public WatchKeys Permission => permission;

        public Watcher Watcher { get; set; } = null!;

        /// <summary>Whether the watcher is in the store's index. The store's lock guards this.</summary>
        public bool IsWaiting { get; set; }

        public bool HadEvents { get; set; }
    }
}

/// <summary>What the watch streams of one connection share. They run one at a time, so they need no lock.</summary>
internal sealed class WatchConnection
{
    /// <summary>
    /// After this many streams, other work gets its turn. Otherwise, a change with 1,000 watchers would fill the thread pool's queue, and
    /// the connection would send the first event only after the last one was ready.
    /// </summary>
    private const int StreamsPerTurn = 32;

    public TaskFactory Tasks { get; } =
        new(new ConcurrentExclusiveSchedulerPair(TaskScheduler.Default, 1, StreamsPerTurn).ExclusiveScheduler);

    /// <summary>The sum of <see cref="WeightOf"/> over all watches.</summary>
    public long Weight { get; set; }

    /// <summary>A watch with very long keys counts as several, so that the limit also bounds memory.</summary>
    public static int WeightOf(WatchCreateRequest request) => 1 + (request.CalculateSize() / 1024);

    public static WatchConnection Of(HttpContext http)
    {
        if (http.Features.Get<IConnectionItemsFeature>() is not { } connection)
        {
            return new();
        }

        lock (connection)
        {
            connection.Items.TryAdd(typeof(WatchConnection), new WatchConnection());
            return (WatchConnection)connection.Items[typeof(WatchConnection)]!;
        }
    }
}
