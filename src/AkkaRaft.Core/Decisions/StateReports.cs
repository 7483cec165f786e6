using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Decisions;

/// <summary>Exchanges reports on the state machine with the other members, and keeps the latest one of each.</summary>
internal sealed class StateReports(ServerState state)
{
    /// <summary>How often the members are asked about something that may last, and how long they get to answer.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<ServerId, ReceivedReport> _received = [];

    public long Round { get; private set; }

    /// <summary>The latest reports of the members, and this server's own.</summary>
    public IEnumerable<StateReport> All => state.OtherMembers.Append(state.Id).Select(member => Of(member)).OfType<StateReport>();

    /// <summary>The other members' reports of this round and the one before. A member that is down drops out of these.</summary>
    public IEnumerable<StateReport> Recent => state.OtherMembers.Select(member => Of(member, since: Round - 1)).OfType<StateReport>();

    /// <summary>Returns a member's latest report, or null if none has arrived since the given round began.</summary>
    public StateReport? Of(ServerId member, long since = 0)
    {
        if (member == state.Id)
        {
            return To(member, wantsReply: false);
        }

        return _received.TryGetValue(member, out var latest) && latest.Round >= since ? latest.Report : null;
    }

    /// <summary>Returns this server's report.</summary>
    public StateReport To(ServerId member, bool wantsReply)
    {
        var machine = state.Machine;
        return new StateReport(
            state.Id, member, state.History.Id, machine.UpTo, state.Failures.FailedAt, machine.Profile.LatestRulesVersion, wantsReply)
        {
            CommitIndex = state.Commits.CommitIndex,
            FirstLeftOut = machine.Summary.FirstLeftOut,
            HasHalted = state.Fitness.HasFailed,
            Witness = state.Failures.Witness,
        };
    }

    /// <summary>Begins a round: sends this server's report to all members, and asks for theirs.</summary>
    public void Exchange()
    {
        Round++;
        foreach (var member in state.OtherMembers)
        {
            state.Emit(new SendReport(To(member, wantsReply: true)));
        }
    }

    /// <summary>Sends this server's report to the leader, unless it is the leader.</summary>
    public void TellLeader()
    {
        if (state.Term.Leader is { } leader && leader != state.Id)
        {
            state.Emit(new SendReport(To(leader, wantsReply: false)));
        }
    }

    public bool Accepts(StateReport report) => report.History == state.History.Id && state.Configuration.IsMember(report.From);

    public void Add(StateReport report)
    {
        // Only a new sender can make the table grow, so that is the time to forget former members.
        if (!_received.ContainsKey(report.From))
        {
            foreach (var removed in _received.Keys.Except(state.OtherMembers).ToList())
            {
                _received.Remove(removed);
            }
        }

        _received[report.From] = new ReceivedReport(report, Round);
        if (report.WantsReply)
        {
            state.Emit(new SendReport(To(report.From, wantsReply: false)));
        }
    }

    private sealed record ReceivedReport(StateReport Report, long Round);
}
