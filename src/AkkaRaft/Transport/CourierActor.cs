using System.Collections.Concurrent;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Messages;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Settings;
using AkkaRaft.Wire;

namespace AkkaRaft.Transport;

/// <summary>
/// Sends the <see cref="Courier"/>'s parts, and delivers the messages of other nodes. Like Akka.Remote, it repeats nothing, and loses
/// what is under way when a connection ends.
/// </summary>
internal sealed class CourierActor : UntypedActor, IWithTimers
{
    /// <summary>After this many reminders without a receipt, the node counts as gone.</summary>
    public const int MaxReminders = 10;

    private static readonly TimeSpan ReminderInterval = TimeSpan.FromSeconds(1);

    private readonly ExtendedActorSystem _system = (ExtendedActorSystem)Context.System;
    private readonly ConcurrentDictionary<Address, CourierLane> _lanes;
    private readonly Dictionary<Address, Arrival> _arrivals = [];
    private readonly Func<SendWindow> _newWindow;
    private readonly int _maxPartBytes;
    private readonly int _maxMessageBytes;

    public CourierActor(ConcurrentDictionary<Address, CourierLane> lanes)
    {
        var settings = SettingsReader.WithDefaults(_system.Settings.Config);
        var queueDelay = settings.Time("akka-raft.election-timeout-min") / 4;
        _lanes = lanes;
        _newWindow = () => new SendWindow(SendWindow.NarrowLinkBytes, Window<object>.MaxBytes, queueDelay);
        _maxPartBytes = SettingsChecks.BatchBytes(settings);
        _maxMessageBytes = SettingsChecks.PayloadBytes(settings) + SettingsChecks.EnvelopeBytes;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => _system.Scheduler.HighResMonotonicClock;

    protected override void PreStart()
    {
        _system.EventStream.Subscribe(Self, typeof(ConnectionEnded));
        _system.EventStream.Subscribe(Self, typeof(ConnectionClosed));
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Order order:
                OnOrder(order);
                break;
            case MessagePart part:
                OnPart(part);
                break;
            case PartReceipt receipt when _lanes.TryGetValue(Sender.Path.Address, out var lane):
                lane.OnReceipt(receipt.Position, Now);
                SendParts(lane);
                break;
            case RemindersDue:
                Remind();
                break;
            case ConnectionEnded ended:
                Forget(ended.Node);
                break;
            case ConnectionClosed closed:
                Forget(closed.Node);
                break;
        }
    }

    /// <summary>Only AkkaRaft's own messages and probes are delivered, or a part could get around <c>untrusted-mode</c>.</summary>
    private static bool IsAllowed(PartLabel label) => label
        is { SerializerId: RaftMessageSerializer.Id or JournalRecord.RegionSerializerId }
        or { SerializerId: ClientPermissions.MiscSerializerId, Manifest: ClientPermissions.IdentifyManifest, IsSelection: false };

    private void OnOrder(Order order)
    {
        var lane = order.Lane;
        if (_lanes.GetValueOrDefault(lane.Node) != lane)
        {
            // The connection has ended since, and the next one may lead to an older build.
            order.Target.Tell(order.Message, order.Sender);
            return;
        }

        var serializer = _system.Serialization.FindSerializerFor(order.Message);
        var manifest = Akka.Serialization.Serialization.ManifestFor(serializer, order.Message);
        var selection = order.Target as ActorSelection;
        var recipient = selection?.PathString ?? PathOf((IActorRef)order.Target);
        var label = new PartLabel(serializer.Identifier, manifest, recipient, selection is not null, PathOf(order.Sender));
        lane.Add(_system.Serialization.Serialize(order.Message), label, _newWindow);
        SendParts(lane);
        ScheduleReminders();
    }

    private string PathOf(IActorRef actor) =>
        actor.IsNobody() ? "" : actor.Path.ToSerializationFormatWithAddress(_system.Provider.DefaultAddress);

    /// <summary>Returns a node's courier. It is a reference, because a node in untrusted mode drops selections.</summary>
    private IActorRef CourierAt(Address node) => _system.Provider.ResolveActorRef($"{node}/system/{Courier.ActorName}");

    private void SendParts(CourierLane lane)
    {
        while (lane.Next(_maxPartBytes, Now) is { } part)
        {
            CourierAt(lane.Node).Tell(part, Self);
        }
    }

    private void ScheduleReminders()
    {
        if (!Timers.IsTimerActive(nameof(RemindersDue)))
        {
            Timers.StartSingleTimer(nameof(RemindersDue), new RemindersDue(), ReminderInterval);
        }
    }

    /// <summary>Asks for receipts again, because Akka.Remote can lose a message on a working connection.</summary>
    private void Remind()
    {
        foreach (var lane in _lanes.Values.Where(lane => lane.IsBusy))
        {
            if (lane.Reminders == MaxReminders)
            {
                Forget(lane.Node);
                continue;
            }

            lane.Reminders++;
            CourierAt(lane.Node).Tell(new MessagePart(lane.Position), Self);
            ScheduleReminders();
        }
    }

    private void Forget(Address node)
    {
        _lanes.TryRemove(node, out _);
        _arrivals.Remove(node);
    }

    private void OnPart(MessagePart part)
    {
        var node = Sender.Path.Address;
        if (!part.Data.IsEmpty)
        {
            Join(node, part);
        }

        // Only now, because the sender's next message may take the direct way once it has the receipt.
        Sender.Tell(new PartReceipt(part.Position), Self);
    }

    private void Join(Address node, MessagePart part)
    {
        var end = (long)part.Offset + part.Data.Length;
        if (part.Offset == 0)
        {
            _arrivals[node] = new Arrival(new PartBuffer(), Start: part.Position - end);
        }

        // If a part is lost, so is its message.
        if (!_arrivals.TryGetValue(node, out var arrival) || arrival.Start != part.Position - end || arrival.Parts.Length != part.Offset)
        {
            _arrivals.Remove(node);
        }
        else if (end > _maxMessageBytes)
        {
            _arrivals.Remove(node);
            LogDropped(node, $"it is larger than {SettingsChecks.FrameKey}");
        }
        else
        {
            arrival.Parts.Add(part.Offset, part.Data);
            if (part.Label is { } label)
            {
                _arrivals.Remove(node);
                Deliver(node, arrival.Parts.Take(), label);
            }
        }
    }

    private void Deliver(Address node, byte[] bytes, PartLabel label)
    {
        if (!IsAllowed(label))
        {
            LogDropped(node, $"the serializer {label.SerializerId} is not AkkaRaft's");
            return;
        }

        try
        {
            var message = _system.Serialization.Deserialize(bytes, label.SerializerId, label.Manifest);
            var sender = label.Sender.Length == 0 ? ActorRefs.NoSender : _system.Provider.ResolveActorRef(label.Sender);
            ICanTell recipient = label.IsSelection
                ? new ActorSelection(_system.Provider.RootGuardian, label.Recipient.TrimStart('/'))
                : _system.Provider.ResolveActorRef(label.Recipient);
            recipient.Tell(message, sender);
        }
        catch (SerializationException cause)
        {
            LogDropped(node, cause.Message);
        }
    }

    private static void LogDropped(Address node, string why) =>
        BoundedLog.For(Context).Warning("Dropping a message from {Node}: {Why}", node, why);

    internal sealed record Order(CourierLane Lane, ICanTell Target, object Message, IActorRef Sender)
        : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The parts of a message so far. <c>Start</c> is the position before its first byte.</summary>
    private sealed record Arrival(PartBuffer Parts, long Start);

    private sealed record RemindersDue : IDeadLetterSuppression;
}
