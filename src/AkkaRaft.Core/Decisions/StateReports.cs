using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Decisions;

/// <summary>Exchanges reports on the state machine with the other members, and keeps the latest one of each.</summary>
internal sealed class StateReports(ServerState state)
{
    /// <summary>How often the members are asked about something that may last, and how long they get to answer.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<ServerId, ReceivedReport> _received = [];
    private CommandsLost? _reportedLoss;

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

        // A restored server changes its history as it forms the cluster, and the new one reuses indexes.
        var isValid = _received.TryGetValue(member, out var latest) && latest.Round >= since && latest.Report.History == state.History.Id;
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
            Term = state.CurrentTerm,
            BuildId = machine.Profile.BuildId,
            MarkId = machine.Profile.Mark.Id,
            EverApplied = machine.EverApplied,
            LastSkipped = machine.LastSkipped,
            LeaderApplied = machine.LeaderApplied,
            LastIssued = state.Commits.LastIssued,
            MaySkip = state.Failures.MaySkip,
            IsBlocked = state.Failures.IsBlocked,
            UnrecordedLoss = machine.Summary.UnrecordedLoss,
        };
    }

    /// <summary>Returns the reports of a server whose state machine has ended, so that nobody has to wait for its return.</summary>
    public IEnumerable<StateReport> Last(AppliedMark mark) => state.OtherMembers.Select(member => To(member, wantsReply: false) with
    {
        EverApplied = LogIndex.Max(mark.Applied, state.Machine.EverApplied),
        LastSkipped = LogIndex.Max(mark.Skipped, state.Machine.LastSkipped),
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

    /// <summary>Returns a loss that a member or this server has found, or null. A member repeats it until the log has it.</summary>
    public CommandsLost? TakeLoss()
    {
        var loss = _reportedLoss ?? state.Machine.Summary.UnrecordedLoss;
        _reportedLoss = null;
        return loss is not null && state.Machine.Summary.IsUnreported(loss) ? loss : null;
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

        // A member whose snapshot has the command stops before its state machine can find the loss. Its mark shows that loss anyway.
        var loss = report.UnrecordedLoss ?? new CommandsLost(report.LastSkipped.Next, report.EverApplied);
        if (state.Machine.Summary.IsUnreported(loss))
        {
            _reportedLoss = loss with { IsAccepted = false };
        }

        if (report.WantsReply)
        {
            state.Emit(new SendReport(To(report.From, wantsReply: false)));
        }
    }

    private sealed record ReceivedReport(StateReport Report, long Round);
}
