using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Leader;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Decisions;

/// <summary>
/// A leader's part in the agreement about a command that threw. It appends the decision to leave the entry out once
/// <see cref="FailedCommandRule"/> allows it, and no member that can be reached has applied the entry.
/// </summary>
internal sealed class FailedCommands(ServerState state, ProgressTracker followers, IOwnEntries log)
{
    /// <summary>Each client sends its pending commands again once per leader. Further retries are not noted, which is safe.</summary>
    private const int MaxRetries = 100_000;

    /// <summary>How long the leader waits for a member that has the entry, but has neither applied it nor failed.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(250);

    /// <summary>The commands that their clients have sent again in this term.</summary>
    private readonly HashSet<CommandId> _retried = [];

    /// <summary>Members that have used up the patience once. The leader does not wait for them until they keep up again.</summary>
    private readonly HashSet<ServerId> _slow = [];

    public void OnRetried(CommandRetried retry)
    {
        if (retry.Term == state.CurrentTerm && _retried.Count < MaxRetries)
        {
            _retried.Add(new CommandId(retry.Session, retry.Sequence));
        }
    }

    /// <summary>Call this after each input.</summary>
    public void DecideIfAllowed()
    {
        if (state.Failures is not { Witness: not null, Current: { } failure } || state.Skips.About(failure.Index) is not null)
        {
            return;
        }

        // A member that has applied the entry may have shown its effect in a read or an event.
        var isAllowed = state.Failures.Judge(IsUnanswered(failure.Index)) == FailureVerdict.LeaveOut
            && state.Reports.All.All(report => report.LastApplied < failure.Index);
        if (isAllowed && !MustWaitForOthers(failure))
        {
            log.TryAppend(new SkipEntry(failure.Index) { Error = failure.Error });
        }
    }

    private bool IsUnanswered(LogIndex index) => _retried.Count > 0 && state.Log.HasEntry(index)
        && state.Log[index].Payload is SessionCommand command && _retried.Contains(new CommandId(command.SessionId, command.Sequence));

    /// <summary>A member that has not been sent the entry is harmless: it will get the decision before it may apply the entry.</summary>
    private bool MustWaitForOthers(EntryFailure failure)
    {
        _slow.RemoveWhere(member => HasFailedToo(member) || followers.Of(member) is null);
        var undecided = followers.Peers
            .Where(peer => peer.NextIndex > failure.Index && state.Now - peer.Contact.Last < state.Options.ElectionTimeoutMin)
            .Select(peer => peer.Id)
            .Where(member => !HasFailedToo(member) && !_slow.Contains(member))
            .ToList();
        if (undecided.Count > 0 && !state.Alarm.HasReached(state.Failures.Since + Patience))
        {
            return true;
        }

        _slow.UnionWith(undecided);
        return false;

        bool HasFailedToo(ServerId member) => state.Reports.Of(member)?.FailedAt == failure.Index;
    }

    private readonly record struct CommandId(SessionId Session, long Sequence);
}
