using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.Peers;

namespace AkkaRaft.Node.Dashboard;

/// <summary>Records sent messages for the dashboard, cuts links, and delays messages in slow motion.</summary>
internal sealed class ServerControl(SlowScheduler scheduler, TimeSpan transit) : IServerControl
{
    private const int MostSent = 200;

    /// <summary>Needs no lock: only the server actor uses it.</summary>
    private readonly HashSet<PeerMessage> _delayed = new(ReferenceEqualityComparer.Instance);

    private readonly Lock _lock = new();
    private HashSet<SentView> _sent = [];
    private volatile IReadOnlyList<string> _cutOff = [];
    private volatile bool _isWatched;

    public IScheduler Scheduler => scheduler;

    public bool IsWatched => _isWatched;

    public void Obey(NodeOrder order)
    {
        _isWatched = order.Watched;
        _cutOff = order.CutOff;
        if (order.StepMilliseconds > 0)
        {
            scheduler.Run(order.StepSpeed, TimeSpan.FromMilliseconds(order.StepMilliseconds));
        }
        else
        {
            scheduler.Run(order.Speed);
        }
    }

    public IReadOnlyCollection<SentView> TakeSent()
    {
        lock (_lock)
        {
            var sent = _sent;
            _sent = [];
            return sent;
        }
    }

    public void Sent(RaftMessage message)
    {
        if (!_isWatched)
        {
            return;
        }

        var (kind, refuses) = Describe(message);
        lock (_lock)
        {
            if (_sent.Count < MostSent)
            {
                _sent.Add(new SentView(message.To.Value, kind, refuses));
            }
        }
    }

    public bool IsCutOff(ServerId from) => _cutOff.Contains(from.Value);

    public bool Delays(PeerMessage message, IActorRef sender, IActorRef server)
    {
        if (_delayed.Remove(message) || scheduler.IsAtFullSpeed)
        {
            return false;
        }

        _delayed.Add(message);
        Scheduler.ScheduleTellOnce(transit, server, message, sender);
        return true;
    }

    private static (string Kind, bool Refuses) Describe(RaftMessage message) => message switch
    {
        AppendEntries { Entries.Count: > 0 } => ("entries", false),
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
