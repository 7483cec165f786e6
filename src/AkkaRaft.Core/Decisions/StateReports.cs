using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;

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

    /// <summary>Whether another member has lately reported that its state has diverged.</summary>
    public bool HasDivergedMember { get; private set; }

    /// <summary>Returns a member's latest report, or null if none has arrived since the given round began.</summary>
    public StateReport? Of(ServerId member, long since = 0)
    {
        if (member == state.Id)
        {
            return To(member, wantsReply: false);
        }

        // A restored server changes its history as it forms the cluster, and the new one reuses indexes. A member that has lost its disk
        // sends no report until it has a log again.
        var isValid = _received.TryGetValue(member, out var latest) && latest.Round >= since && latest.Report.History == state.History.Id
            && latest.Incarnation == state.IncarnationOf(member);
        return isValid ? latest!.Report : null;
    }

    /// <summary>Returns this server's report.</summary>
    public StateReport To(ServerId member, bool wantsReply)
    {
        var machine = state.Machine;
        return new StateReport(
            state.Id, member, state.History.Id, machine.UpTo, state.Failures.FailedAt, machine.Profile.LatestVersion, wantsReply)
        {
            CommitIndex = state.Commits.CommitIndex,
            ConfigurationIndex = state.Configurations.LatestIndex,
            Term = state.CurrentTerm,
            MarkId = machine.Profile.Mark.Id,
            LastAppliedTerm = machine.UpTo >= state.Log.LastIncludedIndex ? state.Log.TermAt(machine.UpTo) : Term.Zero,
            LastSkipped = LogIndex.Max(machine.Summary.LastSkipped, state.Skips.LastSkipped),
            LeaderApplied = machine.LeaderApplied,
            LastIssued = state.Commits.LastIssued,
            IsBlocked = state.Failures.IsBlocked,
            Divergence = state.Failures.Divergence,
        };
    }

    /// <summary>Returns the reports of a server whose state machine has ended, so that nobody has to wait for its return.</summary>
    public IEnumerable<StateReport> Last(AppliedMark mark) => state.OtherMembers.Select(member => To(member, wantsReply: false) with
    {
        LeaderApplied = LogIndex.Max(mark.Applied, state.Machine.LeaderApplied),
        LastIssued = LogIndex.Zero,
    });

    /// <summary>Whether a follower will not try an entry, or not again, while that entry has no outcome.</summary>
    public bool WillNotTry(StateReport report, LogIndex entry)
    {
        // A skip that the member has not committed yet would let its state machine continue.
        var staysBlocked = report.IsBlocked && state.Skips.LastToApply(report.FailedAt, known: report.CommitIndex) == report.FailedAt;
        return report.LastIssued < entry || staysBlocked;
    }

    /// <summary>Begins a round: sends this server's report to all members, and asks for theirs.</summary>
    public void Exchange()
    {
        Round++;
        NoteDivergedMembers();
        foreach (var member in state.OtherMembers)
        {
            state.Emit(new SendReport(To(member, wantsReply: true)));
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

        _received[report.From] = new ReceivedReport(report, Round, state.IncarnationOf(report.From));
        NoteDivergedMembers();
        if (report.WantsReply)
        {
            state.Emit(new SendReport(To(report.From, wantsReply: false)));
        }
    }

    /// <summary>Forgets a report that is known to be out of date.</summary>
    public void Forget(ServerId member) => _received.Remove(member);

    private void NoteDivergedMembers() => HasDivergedMember = Recent.Any(report => report.Divergence is not null);

    private sealed record ReceivedReport(StateReport Report, long Round, long Incarnation);
}
