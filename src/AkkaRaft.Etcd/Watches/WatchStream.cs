using System.Threading.Channels;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Etcd.Proto;
using AkkaRaft.Etcd.Services;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;

namespace AkkaRaft.Etcd.Watches;

/// <summary>
/// etcd's service <c>Watch</c>: the watches of one stream. One loop handles requests and woken watches, so responses stay in order. Events
/// are read from the store only when the client is ready for them. A slow client therefore has no backlog, and its watch ends if its next
/// events are compacted.
/// </summary>
internal sealed class WatchStream(EtcdCall call, WatchConnection connection, BurstSender sender)
{
    /// <summary>The id in responses that belong to no single watch.</summary>
    private const long NoWatch = -1;

    /// <summary>The id in a request that leaves the choice to the server.</summary>
    private const long AnyId = 0;

    // Further requests wait in the transport, where flow control limits them.
    private const int QueuedRequests = 2;

    /// <summary>How many items the loop handles before it flushes, and lets the other streams of the connection run.</summary>
    private const int WorkPerFlush = 64;

    /// <summary>Sends the events of all watches that are catching up. etcd also has one loop for its unsynced watchers.</summary>
    private static readonly FairWorker Unsynced = new("etcd-watch-sync");

    /// <summary>The loop's queue. It holds each woken watch at most once, and a null for each request or progress tick.</summary>
    private readonly Channel<Watch?> _work = Channel.CreateUnbounded<Watch?>(new() { SingleReader = true });
    private readonly Channel<WatchRequest> _requests = Channel.CreateBounded<WatchRequest>(QueuedRequests);
    private readonly Dictionary<long, Watch> _watches = [];
    private long _nextId;
    private bool _isProgressRequested;
    private bool _hasIntervalPassed;

    public static Task RunAsync(EtcdCall call, IAsyncEnumerable<WatchRequest> requests, Send<WatchResponse> send)
    {
        var connection = WatchConnection.Of(call.Http);
        var stream = new WatchStream(call, connection, new BurstSender(send));
        return connection.Tasks.StartNew(() => stream.ServeAsync(requests)).Unwrap();
    }

    private async Task ServeAsync(IAsyncEnumerable<WatchRequest> requests)
    {
        var interval = call.Options.ProgressInterval;
        await using var reading = new RequestPump<WatchRequest>(requests, EnqueueAsync, OnRequestsEnded);
        await using var timer = new Timer(_ => OnIntervalPassed(), null, interval, interval);

        // A wait with a cancellation token would allocate and register for each event.
        await using var ending = call.Ended.Register(() => _work.Writer.TryComplete(new OperationCanceledException(call.Ended)));
        try
        {
            while (await _work.Reader.WaitToReadAsync(CancellationToken.None))
            {
                for (var left = WorkPerFlush; left > 0 && _work.Reader.TryRead(out var woken); left--)
                {
                    if (woken is not null)
                    {
                        await DeliverAsync(woken);
                        call.Room.Release();
                    }
                    else if (_requests.Reader.TryRead(out var request))
                    {
                        await HandleAsync(request);
                    }
                }

                var isBusy = _work.Reader.TryPeek(out _);
                if ((_isProgressRequested && !isBusy) || Volatile.Read(ref _hasIntervalPassed))
                {
                    await ReportProgressAsync();
                }

                await sender.FlushAsync();
                if (isBusy)
                {
                    // A stream that is catching up must not keep the other streams of its connection waiting.
                    await Task.Yield();
                }
            }
        }
        finally
        {
            foreach (var watch in _watches.Values.ToList())
            {
                Remove(watch);
            }
        }
    }

    private async ValueTask EnqueueAsync(WatchRequest request, CancellationToken cancellationToken)
    {
        await _requests.Writer.WriteAsync(request, cancellationToken);
        _work.Writer.TryWrite(null);
    }

    /// <summary>Ends the loop if reading has failed. The stream stays open after the client has sent its last request.</summary>
    private void OnRequestsEnded(Exception? failure)
    {
        if (failure is not null)
        {
            _work.Writer.TryComplete(failure);
        }
    }

    /// <summary>Queues at most one tick, however long the client keeps the loop waiting.</summary>
    private void OnIntervalPassed()
    {
        var isQueued = Interlocked.Exchange(ref _hasIntervalPassed, true);
        if (!isQueued)
        {
            _work.Writer.TryWrite(null);
        }
    }

    private async ValueTask HandleAsync(WatchRequest request)
    {
        switch (request)
        {
            case { CreateRequest: { } create }:
                await sender.SendAsync(await CreateAsync(create));
                break;
            case { CancelRequest.WatchId: var id } when _watches.TryGetValue(id, out var watch):
                Remove(watch);
                await sender.SendAsync(new WatchResponse { Header = CurrentHeader(), WatchId = id, Canceled = true });
                break;
            case { ProgressRequest: not null }:
                _isProgressRequested = true;
                break;
        }
    }

    private async Task<WatchResponse> CreateAsync(WatchCreateRequest request)
    {
        if (request.StartRevision < 0)
        {
            return Refusal(EtcdErrors.Of(StoreErrors.Compacted).Status.Detail);
        }

        var range = new KeyRange(request.Key.IsEmpty ? KeyRange.Zero : request.Key, request.RangeEnd);
        WatchPermit permit;
        try
        {
            permit = await call.Store.PermitWatchAsync(range, call.Token);
        }
        catch (AccessRefusedException refused)
        {
            call.LogRefusal(refused.Error);
            return Refusal(EtcdErrors.CancelReasonOf(EtcdErrors.Of(refused.Error)));
        }

        if (range.IsEmpty)
        {
            return Refusal("mvcc: watcher range is empty");
        }

        if (request.WatchId == NoWatch || (request.WatchId != AnyId && _watches.ContainsKey(request.WatchId)))
        {
            return Refusal("mvcc: duplicate watch ID provided on the WatchStream");
        }

        var weight = connection.Weight + WatchConnection.WeightOf(request);
        if (weight > call.Options.MaxWatchesPerConnection)
        {
            return Refusal(EtcdErrors.CancelReasonOf(EtcdErrors.TooManyRequests));
        }

        connection.Weight = weight;
        var id = request.WatchId != AnyId ? request.WatchId : TakeFreeId();
        var watch = new Watch(id, request, call.Member.Local, permit, _work.Writer);
        _watches.Add(id, watch);

        // The first read delivers past events, or starts the wait.
        _work.Writer.TryWrite(watch);
        return new WatchResponse { Header = call.Header(permit.Revision), WatchId = id, Created = true };
    }

    /// <summary>Returns the next id for a watch. It skips the ids that the client has chosen itself.</summary>
    private long TakeFreeId()
    {
        while (_watches.ContainsKey(_nextId))
        {
            _nextId++;
        }

        return _nextId++;
    }

    private WatchResponse Refusal(string why) =>
        new() { Header = CurrentHeader(), WatchId = NoWatch, Created = true, Canceled = true, CancelReason = why };

    private async ValueTask DeliverAsync(Watch watch)
    {
        if (_watches.GetValueOrDefault(watch.Id) != watch)
        {
            // The watch was cancelled while it was in the queue.
            return;
        }

        var events = new List<Event>(1);
        var progress = watch.Source.Read(events, call.Room);
        if (progress.Outcome == WatchOutcome.NoRoom)
        {
            await sender.FlushAsync();
            await call.Room.WaitAsync(Timeout.InfiniteTimeSpan);
            progress = watch.Source.Read(events, call.Room);
        }

        if (progress.Outcome != WatchOutcome.Read)
        {
            Remove(watch);
            await sender.SendAsync(CancellationOf(watch, progress));
            return;
        }

        // Sends do not wait if the client is fast or gone, so a replay would hold a thread of the pool until its end. From here on,
        // this method may run concurrently with the other streams of the connection, and must not touch what they share.
        if (watch.Source.NextRevision <= progress.Revision)
        {
            await Unsynced.TurnOf(EtcdConnection.Of(call.Http)!.Ticket.Address);
        }

        var response = new WatchResponse { Header = call.Header(progress.Revision), WatchId = watch.Id };
        var sizeBytes = 0;
        foreach (var change in events)
        {
            if (!watch.Wants(change))
            {
                continue;
            }

            // This field is not part of etcd's API.
            change.Expired = false;

            // Only a client that has asked for fragments can join them again.
            var changeBytes = watch.Request.Fragment ? change.CalculateSize() : 0;
            if (response.Events.Count > 0 && sizeBytes + changeBytes > call.Options.MaxMessageBytes)
            {
                response.Fragment = true;
                await sender.SendAsync(response);
                response = new WatchResponse { Header = call.Header(progress.Revision), WatchId = watch.Id };
                sizeBytes = 0;
            }

            response.Events.Add(change);
            sizeBytes += changeBytes;
        }

        if (response.Events.Count > 0)
        {
            watch.HadEvents = true;
            await sender.SendAsync(response);
        }
    }

    private WatchResponse CancellationOf(Watch watch, WatchProgress progress)
    {
        var response = new WatchResponse { WatchId = watch.Id, Canceled = true };
        if (progress.Outcome == WatchOutcome.Compacted)
        {
            response.Header = call.Header();
            response.CompactRevision = progress.Revision;

            // Some clients hide this response from their users.
            BoundedLog.For(call.Member.RaftClient.System, typeof(WatchStream)).About("compacted").Warning(
                "Canceled a watch of {0}: the revisions before {1} are compacted. That client must read its keys and watch again.",
                EtcdConnection.Of(call.Http)!.CallerOf(call.Login?.User),
                progress.Revision);
        }
        else
        {
            var error = progress.Outcome == WatchOutcome.LoggedOut ? StoreErrors.InvalidToken : StoreErrors.Denied;
            response.Header = call.Header(progress.Revision);
            response.CancelReason = EtcdErrors.CancelReasonOf(EtcdErrors.Of(error));
        }

        return response;
    }

    /// <summary>Reports progress only for watches that have sent all their events, because clients resume from that revision.</summary>
    private async Task ReportProgressAsync()
    {
        // Read the revision first. A watch that still waits afterwards has had no event up to it.
        var header = CurrentHeader();
        if (_isProgressRequested && _watches.Values.All(watch => watch.Source.IsSyncedAt(header.Revision)))
        {
            _isProgressRequested = false;
            await sender.SendAsync(new WatchResponse { Header = header, WatchId = NoWatch });
        }

        var hasIntervalPassed = Interlocked.Exchange(ref _hasIntervalPassed, false);
        if (!hasIntervalPassed)
        {
            return;
        }

        foreach (var watch in _watches.Values)
        {
            if (watch.Request.ProgressNotify && !watch.HadEvents && watch.Source.IsSyncedAt(header.Revision))
            {
                await sender.SendAsync(new WatchResponse { Header = header, WatchId = watch.Id });
            }

            watch.HadEvents = false;
        }
    }

    private ResponseHeader CurrentHeader() => call.Header(call.Member.Local.Revision);

    private void Remove(Watch watch)
    {
        _watches.Remove(watch.Id);
        connection.Weight -= WatchConnection.WeightOf(watch.Request);
        watch.Dispose();
    }
}
