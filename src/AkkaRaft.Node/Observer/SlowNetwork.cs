using System.Collections.Immutable;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.Transport;

namespace AkkaRaft.Node.Observer;

/// <summary>Records sent messages for the dashboard, cuts links, and delays messages in slow motion.</summary>
internal sealed class SlowNetwork(ActorSystem system, ProtocolOptions protocol) : IInterceptor, IDisposable
{
    /// <summary>The most messages in one report to the dashboard. A page could not animate more.</summary>
    private const int MaxSent = 200;

    private readonly SlowScheduler _scheduler = new(system);
    private ImmutableHashSet<SentView> _sent = [];
    private volatile NodeOrder _order = NodeOrder.Normal;

    public IScheduler Scheduler => _scheduler;

    public NodeOrder Order => _order;

    /// <summary>The message delay in slow motion, chosen so that a round trip is shorter than the heartbeat interval.</summary>
    public TimeSpan Transit => protocol.HeartbeatInterval * 0.4;

    public void Obey(NodeOrder order)
    {
        var before = _order;
        _order = order;

        // Other orders must not cut a step short.
        if (order.Steps)
        {
            _scheduler.Run(NodeOrder.StepSpeed, TimeSpan.FromMilliseconds(NodeOrder.StepMilliseconds));
        }
        else if (order.Speed != before.Speed)
        {
            _scheduler.Run(order.Speed, lasting: null);
        }
    }

    public IReadOnlyCollection<SentView> DrainSent() => Interlocked.Exchange(ref _sent, ImmutableHashSet<SentView>.Empty);

    public void Intercept(Transmission transmission)
    {
        if (_order.Watched && _sent.Count < MaxSent && transmission.Message is PeerMessage peerMessage)
        {
            var (kind, refuses) = Describe(peerMessage.Message);
            ImmutableInterlocked.Update(ref _sent, (sent, view) => sent.Add(view), new SentView(transmission.To.Value, kind, refuses));
        }

        if (_order.Speed < 1 && transmission.Message is PeerMessage)
        {
            DeliverLater(transmission);
        }
        else
        {
            Deliver(transmission);
        }
    }

    public void Dispose() => _scheduler.Dispose();

    private void DeliverLater(Transmission transmission) => Scheduler.Advanced.ScheduleOnce(Transit, () => Deliver(transmission));

    private void Deliver(Transmission transmission)
    {
        if (!_order.CutOff.Contains(transmission.To.Value))
        {
            transmission.Deliver();
        }
    }

    private static (string Kind, bool Refuses) Describe(RaftMessage message) => message switch
    {
        AppendEntries { Carried.Count: > 0 } => ("entries", false),
        AppendEntries => ("heartbeat", false),
        AppendEntriesReply reply => ("reply", !reply.Success),
        PreVote or RequestVote => ("vote", false),
        PreVoteReply reply => ("vote-reply", !reply.Granted),
        RequestVoteReply reply => ("vote-reply", !reply.Granted),
        InstallSnapshot => ("snapshot", false),
        InstallSnapshotReply => ("reply", false),
        _ => ("other", false),
    };
}

/// <summary>A message between servers as the dashboard shows it.</summary>
internal readonly record struct SentView(string To, string Kind, bool Refuses);
