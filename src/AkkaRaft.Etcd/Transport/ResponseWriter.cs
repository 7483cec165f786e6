using AkkaRaft.Etcd.Proto;
using AkkaRaft.Etcd.Services;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;
using Grpc.Core;

namespace AkkaRaft.Etcd.Transport;

/// <summary>Sends the responses of one call. A large one has room in the budget of answers until its client has taken it.</summary>
internal abstract class ResponseWriter
{
    /// <summary>Sends a response, and may empty it on the way. Set <c>hasMore</c> to delay the flush until the next one.</summary>
    public Task SendAsync(EtcdCall call, IMessage response, bool hasMore = false)
    {
        var size = response.CalculateSize();
        return size < ResponseRoom.LargeBytes ? WriteSmallAsync(response, size, hasMore) : SendLargeAsync(call, response, size);
    }

    protected abstract Task WriteSmallAsync(IMessage response, int size, bool hasMore);

    /// <summary>Writes a response, and waits until the client has taken nearly all of it.</summary>
    protected abstract Task WriteLargeAsync(IMessage response, int size, ResponseRoom room);

    /// <summary>The size of a response that has come from the local store, and so refers to its large values. Null for any other.</summary>
    private static KeysSize? SizeOfRead(IMessage response) => response switch
    {
        RangeResponse range => range.Kvs.Aggregate(default(KeysSize), (size, pair) => size.With(pair)),
        RangeStreamResponse part => SizeOfRead(part.RangeResponse),
        WatchResponse watched => default(KeysSize).With(watched.Events),
        LeaderResponse leader => default(KeysSize).With(leader.Kv),
        _ => null,
    };

    private static async Task ReserveAsync(EtcdCall call, IMessage response, int size)
    {
        var room = call.Room;
        var isStream = room.Ended is not null;
        var read = SizeOfRead(response);
        var copied = default(KeysSize) with { CopiedBytes = size };
        if (read is null && !isStream)
        {
            // A client repeats a call after "too many requests", but this one may have been a write.
            const string why = "the request has succeeded, but its response was dropped: too many large responses wait for their clients";
            if (!room.TryForce(copied))
            {
                throw EtcdErrors.Of(StatusCode.Unavailable, why);
            }

            return;
        }

        room.Request(read ?? copied);
        if (!await room.WaitAsync(isStream ? Timeout.InfiniteTimeSpan : call.Caller.Timeout))
        {
            throw EtcdErrors.TooManyRequests;
        }
    }

    private async Task SendLargeAsync(EtcdCall call, IMessage response, int size)
    {
        // A read that has reserved its room before it built the response keeps that for all its parts.
        var room = call.Room;
        if (room.IsReserved)
        {
            await WriteLargeAsync(response, size, room);
            return;
        }

        try
        {
            await ReserveAsync(call, response, size);
            await WriteLargeAsync(response, size, room);
        }
        finally
        {
            room.Release();
        }
    }
}
