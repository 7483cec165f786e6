using Akka.Actor;
using Akka.Remote;
using AkkaRaft.Core;
using AkkaRaft.Core.Admission;
using AkkaRaft.Messages;

namespace AkkaRaft.Transport;

/// <summary>
/// Limits the bytes of the replies that are on their way to the actors of another system. Those actors have no window, and Akka.Remote
/// buffers without a limit. An <see cref="Identify"/> follows the replies, so its answer shows that they have left that buffer.
/// </summary>
internal sealed class ReplyBacklog(IActorContext context)
{
    public const string WhyFull = "too many earlier replies have not reached the sender's actor system yet."
        + " Send fewer requests at once, or use a RaftClient or a region's proxy";

    private const int MaxBytes = 32 << 20;
    private const int BytesPerProbe = 1 << 20;
    private const int MaxProbes = 256;

    /// <summary>A slow link gets only what it can carry in this time, because an <c>Ask</c> usually waits for five seconds.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(3);

    /// <summary>A probe can be lost with its connection, so it is repeated while the backlog is full.</summary>
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>How long an idle system is remembered at least. A client has a new address after each start.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, Link> _links = [];
    private long _lastProbe;
    private TimeSpan _sweptAt;

    private TimeSpan Now => context.System.Scheduler.MonotonicClock;

    /// <summary>Whether a sender's new requests must be rejected.</summary>
    public bool IsFull(IActorRef sender) => LinkOf(sender) is { IsFull: true };

    /// <summary>Counts a reply that is about to be sent, and returns it. If the backlog is full, a query gets a failure instead.</summary>
    public Raft.Reply Pass(Raft.Reply reply, IActorRef receiver)
    {
        if (LinkOf(receiver) is not { } link)
        {
            return reply;
        }

        var isFull = link.IsFull;
        if (link.UnprobedBytes >= BytesPerProbe || (isFull && Now - link.ProbedAt >= ProbeInterval))
        {
            Probe(link, receiver.Path.Address);
        }

        if (isFull && reply is Raft.Answered)
        {
            var failure = new Raft.QueryFailed(RejectionReason.Overloaded, $"The query failed: {WhyFull}.", RequestDiagnostics.None);
            return failure with { CorrelationId = reply.CorrelationId };
        }

        link.UnprobedBytes += reply switch
        {
            Raft.Answered { Result: Payload result } => result.Data.Length,
            Raft.Committed { Result: Payload result } => result.Data.Length,
            _ => 0,
        };
        return reply;
    }

    public void OnProbeAnswered(ActorIdentity answer)
    {
        if ($"{answer.MessageId}".Split(' ', count: 2) is not [var id, var address] || !_links.TryGetValue(address, out var link)
            || link.Probes.Find(each => each.Id == id) is not { } probe)
        {
            return;
        }

        link.Probes.RemoveAll(each => each.Number <= probe.Number);
        link.Window.OnAcknowledged(probe.Number, Now);
    }

    /// <summary>Asks for an actor that does not exist. A client may only send an answer without a reference.</summary>
    private void Probe(Link link, Address address)
    {
        if (link.Probes.Count == MaxProbes)
        {
            link.Probes.RemoveAt(0);
        }

        // The id cannot be guessed, so only a system that has read the replies can answer.
        var id = $"{Guid.NewGuid()}";
        _lastProbe++;
        link.Probes.Add(new SentProbe(id, _lastProbe));
        link.ProbedAt = Now;
        if (link.UnprobedBytes > 0)
        {
            link.Window.OnSent(_lastProbe, link.UnprobedBytes, Now);
            link.UnprobedBytes = 0;
        }

        var nobody = ((ExtendedActorSystem)context.System).Provider.ResolveActorRef($"{address}/system/raft-probe");
        nobody.Tell(new Identify($"{id} {address}"), context.Self);
    }

    private Link? LinkOf(IActorRef actor)
    {
        if (actor is not RemoteActorRef)
        {
            return null;
        }

        var address = actor.Path.Address.ToString();
        if (!_links.TryGetValue(address, out var link))
        {
            ForgetIdleLinks();
            link = new Link();
            _links.Add(address, link);
        }

        link.UsedAt = Now;
        return link;
    }

    private void ForgetIdleLinks()
    {
        if (Now - _sweptAt < Memory)
        {
            return;
        }

        _sweptAt = Now;
        foreach (var (address, _) in _links.Where(each => _sweptAt - each.Value.UsedAt >= Memory))
        {
            _links.Remove(address);
        }
    }

    private sealed record SentProbe(string Id, long Number);

    private sealed class Link
    {
        public List<SentProbe> Probes { get; } = [];

        public SendWindow Window { get; } = new(minBytes: 2 * BytesPerProbe, MaxBytes, MaxDelay, slowStart: false);

        public long UnprobedBytes { get; set; }

        public TimeSpan ProbedAt { get; set; }

        public TimeSpan UsedAt { get; set; }

        /// <summary>Counts only the bytes before the last probe. Later ones stay unconfirmed even on an idle link.</summary>
        public bool IsFull => !Window.HasRoom;
    }
}
