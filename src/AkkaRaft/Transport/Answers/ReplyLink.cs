using Akka.Actor;
using AkkaRaft.Core.Admission;

namespace AkkaRaft.Transport;

/// <summary>
/// Limits the bytes of the replies that are on their way to the actors of one other system. Those actors send no receipts. So an
/// <see cref="Identify"/> follows the replies, and its answer shows that they have arrived.
/// </summary>
internal sealed class ReplyLink(Address address, IActorContext context, AnswerBudget budget)
{
    /// <summary>A socket's buffer takes this much at once, so it needs no room.</summary>
    private const int BytesPerProbe = 128 << 10;

    private const int MinWindowBytes = 2 << 20;
    private const int MaxWindowBytes = 32 << 20;
    private const int MaxProbes = 256;

    /// <summary>A slow link gets only what it can carry in this time, because an <c>Ask</c> usually waits for five seconds.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(200);

    private readonly AnswerAccount _account = new(budget);
    private readonly Courier _courier = Courier.Of(context.System);
    private readonly SendWindow _window = new(MinWindowBytes, MaxWindowBytes, MaxDelay, slowStart: false);
    private readonly List<SentProbe> _probes = [];
    private long _lastProbe;
    private long _unprobedBytes;
    private TimeSpan _probedAt;

    public TimeSpan UsedAt { get; set; }

    /// <summary>Whether the link has as much as it can carry in time.</summary>
    public bool IsFull => !_window.HasRoom;

    private TimeSpan Now => context.System.Scheduler.MonotonicClock;

    /// <summary>Sends a reply if there is room for its result.</summary>
    public bool TrySend(Raft.Reply reply, IActorRef receiver, int resultBytes)
    {
        if (NeedsRoom(resultBytes) && (IsFull || !_account.TryReserve(_lastProbe + 1, _unprobedBytes + resultBytes)))
        {
            return false;
        }

        Tell(reply, receiver, resultBytes);
        return true;
    }

    /// <summary>Sends a reply even if there is no room.</summary>
    public void Send(Raft.Reply reply, IActorRef receiver, int resultBytes)
    {
        if (NeedsRoom(resultBytes))
        {
            _account.Reserve(_lastProbe + 1, _unprobedBytes + resultBytes);
        }

        Tell(reply, receiver, resultBytes);
    }

    /// <summary>Waits for room in the budget. The actor then gets a <see cref="CheckBacklog"/> with this link.</summary>
    public void RequestTurn(int resultBytes)
    {
        // A full link could not use its turn. The answer to its next probe makes the actor try again.
        if (!IsFull)
        {
            var self = context.Self;
            _account.RequestTurn(_unprobedBytes + resultBytes, () => self.Tell(new CheckBacklog(this), self));
        }
    }

    public void EndTurn() => _account.EndTurn();

    /// <summary>Repeats the last probe, which may have been lost with its connection.</summary>
    public void ProbeAgain()
    {
        if (_probes is [.., var last] && Now - _probedAt >= ProbeInterval)
        {
            Tell(last);
        }
    }

    public void OnProbeAnswered(string id)
    {
        if (_probes.Find(each => each.Id == id) is { } probe)
        {
            _probes.RemoveAll(each => each.Number <= probe.Number);
            _window.OnAcknowledged(probe.Number, Now);
            _account.Confirm(probe.Number);
        }
    }

    public void Close() => _account.Close();

    private bool NeedsRoom(int resultBytes) => _unprobedBytes + resultBytes >= BytesPerProbe;

    private void Tell(Raft.Reply reply, IActorRef receiver, int resultBytes)
    {
        _courier.Tell(receiver, reply, resultBytes, context.Self);
        _unprobedBytes += resultBytes;
        if (_unprobedBytes < BytesPerProbe)
        {
            return;
        }

        if (_probes.Count == MaxProbes)
        {
            _probes.RemoveAt(0);
        }

        // The id cannot be guessed, so only a system that has read the replies can answer.
        _lastProbe++;
        _probes.Add(new SentProbe($"{Guid.NewGuid()}", _lastProbe));
        _window.OnSent(_lastProbe, _unprobedBytes, Now);
        _unprobedBytes = 0;
        Tell(_probes[^1]);
    }

    /// <summary>Asks for an actor that does not exist. A client may only send an answer without a reference.</summary>
    private void Tell(SentProbe probe)
    {
        _probedAt = Now;
        var nobody = ((ExtendedActorSystem)context.System).Provider.ResolveActorRef($"{address}/system/raft-probe");
        _courier.Tell(nobody, new Identify($"{probe.Id} {address}"), sizeBytes: 0, context.Self);
    }

    private sealed record SentProbe(string Id, long Number);
}
