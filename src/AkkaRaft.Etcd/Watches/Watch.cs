using System.Threading.Channels;
using AkkaRaft.Etcd.Proto;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using static AkkaRaft.Etcd.Proto.WatchCreateRequest.Types;

namespace AkkaRaft.Etcd.Watches;

/// <summary>One watch of a stream. It puts itself into the stream's queue when it has something to read.</summary>
internal sealed class Watch : IDisposable
{
    public Watch(long id, WatchCreateRequest request, LocalStore local, WatchPermit permit, ChannelWriter<Watch?> queue)
    {
        Id = id;
        Request = request;
        var fromRevision = request.StartRevision > 0 ? request.StartRevision : permit.Revision + 1;
        Source = new LocalWatch(local, permit, fromRevision, request.PrevKv, wake: () => queue.TryWrite(this));
    }

    public long Id { get; }

    public WatchCreateRequest Request { get; }

    public LocalWatch Source { get; }

    /// <summary>Whether the watch has sent events since the last progress interval. It needs no progress notification then.</summary>
    public bool HadEvents { get; set; }

    public bool Wants(Event change)
    {
        var filter = change.Type == Event.Types.EventType.Put ? FilterType.Noput : FilterType.Nodelete;
        return !Request.Filters.Contains(filter);
    }

    public void Dispose() => Source.Dispose();
}
