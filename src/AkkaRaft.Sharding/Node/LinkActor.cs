using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Client;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Sharding.Client;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;
using AkkaRaft.Sharding.Wire;
using AkkaRaft.Transport;
using AkkaRaft.Wire;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Node;

/// <summary>What a node and a proxy have in common: the links to the nodes, and the client that sends this process's calls.</summary>
internal abstract class LinkActor : ReceiveActor, IWithTimers
{
    // The same as the shortest backoff of a call.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(20);

    private readonly LinkSetup _setup;
    private readonly CallQueue _calls;
    private readonly RaftMessageSerializer _serializer = new((ExtendedActorSystem)Context.System);
    private bool _isRetrySet;
    private bool _isBatchTimerSet;

    protected LinkActor(LinkSetup setup, CallQueue calls)
    {
        _setup = setup;
        _calls = calls;
        Peers = new PeerNodes(Context, setup, AddNodeState);
        Outbox = new Outbox(Self, setup, _serializer);
        Client = new RegionClient(setup, Peers, Outbox, ReplicaOf, WaitReason);
        Paths = new ReplicaPaths(Self, Peers);

        Receive<LinkMessage>(message => OnLinkMessage(message.Envelope));
        Receive<Outbox>(_ => EndOfTurn.Tell(Context, new FlushOutbox()));
        Receive<FlushOutbox>(_ => Outbox.Flush(Peers, (group, message) => Deliver(setup.Self, group, message)));
        Receive<CallQueue>(_ => _calls.MoveTo(Client.Add));
        Receive<ConnectionEnded>(OnConnectionEnded);
        Receive<Tick>(_ => OnTimer());
        Receive<RetryCalls>(_ => OnRetry());
        Receive<BatchDue>(_ => _isBatchTimerSet = false);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Exchanges heartbeats with the nodes.</summary>
    protected PeerNodes Peers { get; }

    /// <summary>Batches the messages of all groups.</summary>
    protected Outbox Outbox { get; }

    /// <summary>Sends this process's calls.</summary>
    protected RegionClient Client { get; }

    /// <summary>Names the replicas for clients outside the region.</summary>
    protected ReplicaPaths Paths { get; }

    protected BoundedLog Log { get; } = BoundedLog.For(Context);

    /// <exception cref="SerializationException">Its content is unreadable.</exception>
    protected abstract void OnEnvelope(Proto.Envelope envelope);

    /// <summary>Handles one message for a group, from another node or from this one.</summary>
    protected abstract void Deliver(NodeId from, int group, object message);

    /// <summary>Does the periodic work, once per heartbeat interval.</summary>
    protected abstract void OnTick();

    /// <summary>Adds what this process has to say to a heartbeat.</summary>
    protected abstract void AddNodeState(Proto.Heartbeat heartbeat);

    /// <summary>Why no call can be sent yet, or null.</summary>
    protected abstract string? WaitReason();

    protected virtual LocalReplica? ReplicaOf(int group) => null;

    protected virtual void OnLinksChanged() => Client.OnLinksChanged();

    /// <summary>Sends the calls that can go on, and sets the timers for the others. This runs after each message.</summary>
    protected virtual void AfterMessage()
    {
        Client.SendDue();
        if (Client.NeedsRetry && !_isRetrySet)
        {
            _isRetrySet = true;
            Timers.StartSingleTimer(nameof(RetryCalls), new RetryCalls(), RetryInterval);
        }

        // A timer for an earlier batch fires too soon, and is then set again. That is cheaper than a timer for each batch.
        if (Client.NextBatchIn is { } delay && !_isBatchTimerSet)
        {
            _isBatchTimerSet = true;
            Timers.StartSingleTimer(nameof(BatchDue), new BatchDue(), delay);
        }
    }

    protected override void PreStart()
    {
        // Late heartbeats would take the links down, which wakes all groups and delays the next heartbeats even more.
        GuardedMessageQueue.MakeUrgent(Context);
        Context.System.EventStream.Subscribe(Self, typeof(ConnectionEnded));
        Self.Tell(new Tick());
    }

    protected override void PostStop()
    {
        _calls.Close();
        _calls.MoveTo(Client.Add);
        Client.FailAll();
    }

    // Many kinds of messages have effects or let calls go on, so both are handled in one place.
    protected override bool AroundReceive(Receive receive, object message)
    {
        var isHandled = base.AroundReceive(receive, message);
        AfterMessage();
        return isHandled;
    }

    /// <exception cref="SerializationException">The item is malformed.</exception>
    protected object Read(Proto.Item item)
    {
        try
        {
            return _serializer.FromBinary(item.Data.ToByteArray(), item.Manifest);
        }
        catch (Exception cause) when (cause is not SerializationException)
        {
            // A client chooses these bytes, and any other exception would stop the host.
            throw new SerializationException(FailureText.Of(cause), cause);
        }
    }

    /// <summary>Whether an envelope's items are for this process, and for the history that it knows.</summary>
    protected bool IsForHere(Proto.Envelope envelope, PlacementMap? map) =>
        envelope.To == _setup.Self.Value && envelope.History == map?.History;

    protected void DeliverAll(Proto.Envelope envelope)
    {
        foreach (var item in envelope.Items.All)
        {
            Deliver(new NodeId(envelope.From), item.Group, Read(item));
        }
    }

    protected void UpdateLinks()
    {
        if (Peers.UpdateLinks())
        {
            OnLinksChanged();
        }
    }

    private void OnLinkMessage(Proto.Envelope envelope)
    {
        try
        {
            OnEnvelope(envelope);
        }
        catch (SerializationException cause)
        {
            Peers.Complain(Sender, $"it is unreadable: {cause.Message}");
        }
    }

    private void OnConnectionEnded(ConnectionEnded ended)
    {
        Peers.OnConnectionEnded(ended.Node);
        UpdateLinks();
    }

    private void OnTimer()
    {
        // A periodic timer would deliver all missed ticks at once after a pause.
        Timers.StartSingleTimer(nameof(Tick), new Tick(), _setup.Settings.Protocol.HeartbeatInterval);
        OnTick();
    }

    private void OnRetry()
    {
        _isRetrySet = false;
        Client.Retry();
    }

    private sealed record Tick : IDeadLetterSuppression;

    private sealed record FlushOutbox : IDeadLetterSuppression;

    private sealed record RetryCalls;

    private sealed record BatchDue;
}
