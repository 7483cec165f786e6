using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Server.StateMachine;

namespace AkkaRaft.Server.Requests;

/// <summary>
/// Gets the state machine past a command that threw and left the state intact. Each server that fails tells the leader. The leader proposes
/// to leave the entry out once <see cref="FailedCommandRule"/> allows it, and no member that can be reached has applied it.
/// </summary>
internal sealed class FailedCommands(RaftSettings settings, ServerContext server, StateReports reports, PendingRequests pending)
{
    /// <summary>An undecided entry outlives a few elections at most. With more, the state machine halts, which is safe.</summary>
    private const int KeptTerms = 8;

    private const int MaxRetries = 100_000;

    /// <summary>How long the leader waits for a member that has the entry, but has neither applied it nor failed.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(1);

    private readonly List<Term> _ledTerms = [];

    /// <summary>The commands that their clients have sent again in this term.</summary>
    private readonly HashSet<CommandId> _retried = [];

    /// <summary>Members that have used up the patience once. The leader does not wait for them until they keep up again.</summary>
    private readonly HashSet<ServerId> _slow = [];

    private LogIndex? _logAtStart;
    private ApplyFailedException? _failure;
    private TimeSpan _failedAt;
    private TimeSpan? _loggedAt;
    private long _unlogged;

    /// <summary>Whether the leader knows that only an operator can skip the entry.</summary>
    public bool MayHaveSucceeded { get; private set; }

    public void OnRoleChanged()
    {
        // The first change of role is part of the start.
        _logAtStart ??= server.LastLogIndex;
        _retried.Clear();
        MayHaveSucceeded = false;
        if (server.Role == RaftRole.Leader)
        {
            _ledTerms.Add(server.CurrentTerm);
            _ledTerms.RemoveRange(0, Math.Max(0, _ledTerms.Count - KeptTerms));
        }

        Testify();
    }

    public IReadOnlyList<RaftInput> OnProposal(ProposeRequest request)
    {
        var isRetry = request.RetriedIn == server.CurrentTerm && server.Role == RaftRole.Leader && _retried.Count < MaxRetries;
        return isRetry && request.Entry is SessionCommand command && _retried.Add(new(command.SessionId, command.Sequence)) ? Review() : [];
    }

    public IReadOnlyList<RaftInput> OnFailed(ApplyFailedException failure)
    {
        // After a restore, the state machine may fail at an entry that it has applied before.
        if (!failure.CanContinue || failure.Index <= server.LastApplied)
        {
            return [];
        }

        _failure = failure;
        _failedAt = server.Now;
        Testify();
        return [new EntryFailed(server.Now), .. Review()];
    }

    public void OnLeftOut()
    {
        if (_failure is { } failure)
        {
            server.Diagnostics.CommandFailed();
            Log(failure);
        }

        Reset();
    }

    public void Reset()
    {
        _failure = null;
        MayHaveSucceeded = false;
        reports.Witness = null;
    }

    /// <summary>Returns the proposal to leave the entry out, if the members' reports now allow it.</summary>
    public IReadOnlyList<RaftInput> Review()
    {
        if (_failure is not { Index: var index } failure || server.Role != RaftRole.Leader || server.Protocol.HasDecisionOn(index))
        {
            return [];
        }

        var known = server.Configuration.Members.Append(server.Id).Distinct().Select(member => reports.Of(member)).OfType<StateReport>();
        var witnesses = known.Where(report => report.FailedAt == index).Select(report => report.Witness).OfType<FailureWitness>().ToList();
        var verdict = FailedCommandRule.Judge(server.Protocol, index, witnesses, IsUnanswered(index));
        MayHaveSucceeded = verdict == FailureVerdict.MayHaveSucceeded;

        // A member that has applied the entry may have shown its effect in a read or an event.
        if (verdict != FailureVerdict.LeaveOut || known.Any(report => report.LastApplied >= index) || MustWaitForOthers(index))
        {
            return [];
        }

        var decision = new SkipEntry(index) { Error = CommandFailedException.ErrorOf(failure.InnerException!) };
        return [new Propose(server.Now, [new Proposal(pending.Add(new OwnRequest(_ => { })), decision, Forwarded: true)])];
    }

    private void Testify()
    {
        if (_failure is { } failure)
        {
            reports.Witness = new FailureWitness(server.Id, IsFirstAttempt: failure.Index > _logAtStart, [.. _ledTerms]);
            reports.TellLeader();
        }
    }

    private bool IsUnanswered(LogIndex index) => settings.OnException == OnException.TrustMajority
        || (server.Protocol.EntryAt(index)?.Payload is SessionCommand command
            && _retried.Contains(new(command.SessionId, command.Sequence)));

    /// <summary>A member that has not been sent the entry is harmless: it will get the decision before it may apply the entry.</summary>
    private bool MustWaitForOthers(LogIndex index)
    {
        _slow.RemoveWhere(member => reports.Of(member)?.FailedAt == index);
        var undecided = server.Protocol.Progress
            .Where(peer => peer.NextIndex > index && peer.SinceContact < settings.Protocol.ElectionTimeoutMin)
            .Select(peer => peer.Id)
            .Where(member => reports.Of(member)?.FailedAt != index && !_slow.Contains(member))
            .ToList();
        if (undecided.Count > 0 && server.Now - _failedAt < Patience)
        {
            return true;
        }

        _slow.UnionWith(undecided);
        return false;
    }

    /// <summary>A flood of bad commands must not flood the log with stack traces.</summary>
    private void Log(ApplyFailedException failure)
    {
        if (server.Now - _loggedAt < LogInterval)
        {
            _unlogged++;
            return;
        }

        server.Logger.CommandFailed(server.CurrentTerm, failure, _unlogged);
        _loggedAt = server.Now;
        _unlogged = 0;
    }

    private readonly record struct CommandId(SessionId Session, long Sequence);
}
