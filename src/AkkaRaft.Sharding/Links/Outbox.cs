using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Wire;
using Google.Protobuf;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Links;

/// <summary>
/// Collects the messages of all groups, so that each node gets them in one envelope. Any thread may add to it. Only the node's actor
/// empties it, after the groups that were ready to run have had their turn.
/// </summary>
internal sealed class Outbox(IActorRef node, LinkSetup setup, RaftMessageSerializer serializer) : IDeadLetterSuppression
{
    private readonly ConcurrentQueue<Outgoing> _queue = new();
    private readonly Dictionary<Recipient, Parcel> _parcels = [];
    private bool _isAnnounced;

    public void Add(NodeId to, int group, object message) => Add(new Recipient(to), group, message);

    public void Add(Recipient to, int group, object message)
    {
        _queue.Enqueue(new Outgoing(to, group, message));
        if (!Interlocked.Exchange(ref _isAnnounced, true))
        {
            node.Tell(this, ActorRefs.NoSender);
        }
    }

    /// <summary>Sends everything. Messages for a link that is down are dropped: Akka.Remote would queue them without a limit.</summary>
    /// <remarks>A proxy gets only answers, so those for a dead one end by themselves.</remarks>
    public void Flush(PeerNodes peers, Action<int, object> deliverHere)
    {
        Interlocked.Exchange(ref _isAnnounced, false);
        for (var left = _queue.Count; left > 0 && _queue.TryDequeue(out var next); left--)
        {
            if (next.To == new Recipient(setup.Self))
            {
                deliverHere(next.Group, next.Message);
            }
            else if (next.To.Proxy is not null || peers.IsUp(next.To.Id))
            {
                Pack(peers, next);
            }
        }

        foreach (var (recipient, parcel) in _parcels)
        {
            peers.SendItems(recipient, parcel.Items, parcel.SizeBytes);
        }

        _parcels.Clear();
    }

    private void Pack(PeerNodes peers, Outgoing next)
    {
        var data = UnsafeByteOperations.UnsafeWrap(serializer.ToBinary(next.Message));
        var item = new Proto.Item { Group = next.Group, Manifest = serializer.Manifest(next.Message), Data = data };
        var sizeBytes = CodedOutputStream.ComputeMessageSize(item) + 1;
        _parcels.TryGetValue(next.To, out var parcel);
        var needsParts = next.Message is ClientMessage or Answers && peers.NeedsParts(next.To, sizeBytes);
        if (parcel is not null && (needsParts || parcel.SizeBytes + sizeBytes > setup.Settings.Protocol.MaxBatchBytes))
        {
            peers.SendItems(next.To, parcel.Items, parcel.SizeBytes);
            _parcels.Remove(next.To);
            parcel = null;
        }

        if (needsParts)
        {
            peers.SendInParts(next.To.Id, new Proto.Envelope { Items = new Proto.Items { All = { item } } }, sizeBytes);
            return;
        }

        parcel ??= new Parcel();
        _parcels[next.To] = parcel;
        parcel.Items.All.Add(item);
        parcel.SizeBytes += sizeBytes;
    }

    private readonly record struct Outgoing(Recipient To, int Group, object Message);

    private sealed class Parcel
    {
        public Proto.Items Items { get; } = new();

        public int SizeBytes { get; set; }
    }
}
