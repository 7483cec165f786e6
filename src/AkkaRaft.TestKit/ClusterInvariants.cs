using AkkaRaft.Core;
using AkkaRaft.Core.Log;

namespace AkkaRaft.TestKit;

/// <summary>Checks the safety properties of the Raft paper, figure 3.</summary>
internal sealed class ClusterInvariants
{
    private readonly Dictionary<Term, ServerId> _leaders = [];
    private readonly Dictionary<LogIndex, Seen<LogEntry>> _committed = [];
    private readonly Dictionary<LogIndex, Seen<object>> _applied = [];
    private readonly Dictionary<ServerId, RaftStatus> _last = [];
    private readonly Dictionary<StatePosition, RaftStatus> _digests = [];

    public string? Divergence { get; private set; }

    /// <summary>Forgets a stopped server's status, because its commit index and last applied index may be lower after a restart.</summary>
    public void Forget(ServerId server) => _last.Remove(server);

    /// <summary>Checks a server's status, its committed entries, and the commands that it has applied since the last call.</summary>
    public void Check(RaftStatus status, JournalStore journal, LogIndex durableIndex, IReadOnlyList<AppliedCommand> applied)
    {
        if (status.DownReason is not null)
        {
            _last.Remove(status.Server);
            return;
        }

        CheckElectionSafety(status);
        CheckProgress(status);
        CheckCommitted(status, journal, durableIndex);
        CheckStateMachineSafety(status.Server, applied);
        CompareStates(status);
        _last[status.Server] = status;
    }

    public static void CheckLogMatching(ServerId left, IReadOnlyList<LogEntry> leftLog, ServerId right, IReadOnlyList<LogEntry> rightLog)
    {
        if (leftLog.Count == 0 || rightLog.Count == 0)
        {
            return;
        }

        // Compaction may have removed the start of either log.
        var first = LogIndex.Max(leftLog[0].Index, rightLog[0].Index);
        var index = LogIndex.Min(leftLog[^1].Index, rightLog[^1].Index);
        while (index >= first && In(leftLog).Term != In(rightLog).Term)
        {
            index = index.Previous;
        }

        for (; index >= first; index = index.Previous)
        {
            if (In(leftLog) != In(rightLog))
            {
                throw Broken("log matching", $"{left} has {In(leftLog)} and {right} has {In(rightLog)}, although later entries agree");
            }
        }

        LogEntry In(IReadOnlyList<LogEntry> log) => log[(int)(index - log[0].Index)];
    }

    private void CompareStates(RaftStatus status)
    {
        if (status.Digest is null)
        {
            return;
        }

        var first = KeepFirst(_digests, new StatePosition(status.History, status.DigestIndex), status);
        if (first.Digest != status.Digest)
        {
            Divergence ??= $"The state of {status.Server} at entry {status.DigestIndex} differs from the state that {first.Server}"
                + $" had at that entry. {StateDivergence.LikelyCauses}.";
        }
    }

    private void CheckElectionSafety(RaftStatus status)
    {
        if (status.Role != RaftRole.Leader)
        {
            return;
        }

        var first = KeepFirst(_leaders, status.Term, status.Server);
        if (first != status.Server)
        {
            throw Broken("election safety", $"{first} and {status.Server} are both leaders in term {status.Term}");
        }
    }

    private void CheckProgress(RaftStatus status)
    {
        if (_last.TryGetValue(status.Server, out var last)
            && (status.Term < last.Term || status.CommitIndex < last.CommitIndex || status.LastApplied < last.LastApplied))
        {
            throw Broken("currentTerm, commitIndex and lastApplied only move forward", $"{last} came before {status}");
        }

        if (status.LastApplied > status.CommitIndex || status.CommitIndex > status.LastLogIndex)
        {
            throw Broken("lastApplied <= commitIndex <= last log index", $"{status}");
        }
    }

    private void CheckCommitted(RaftStatus status, JournalStore journal, LogIndex durableIndex)
    {
        // A follower commits before its own write ends. Until then, its journal may still have the entries that the write replaces.
        foreach (var entry in journal.TakeUnchecked(upTo: LogIndex.Min(status.CommitIndex, durableIndex)))
        {
            var other = KeepFirst(_committed, entry.Index, new Seen<LogEntry>(entry, status.Server));
            if (other.Value != entry)
            {
                throw Broken("leader completeness", $"{other.Server} committed {other.Value}, but {status.Server} committed {entry}");
            }
        }
    }

    private void CheckStateMachineSafety(ServerId server, IReadOnlyList<AppliedCommand> applied)
    {
        // Compare only primitive commands: a C# record that holds a list never equals its copy. The checks of log entries and state digests
        // cover all other commands.
        foreach (var (index, command) in applied.Where(each => each.Command is IConvertible))
        {
            var other = KeepFirst(_applied, index, new Seen<object>(command, server));
            if (!Equals(other.Value, command))
            {
                throw Broken("state machine safety", $"at {index} {other.Server} applied {other.Value} but {server} applied {command}");
            }
        }
    }

    private static RaftTestException Broken(string invariant, string facts) => new($"Invariant violated: {invariant}. {facts}.");

    /// <summary>Stores a value unless the key already has one. Returns the value that came first.</summary>
    private static TValue KeepFirst<TKey, TValue>(Dictionary<TKey, TValue> seen, TKey key, TValue value)
        where TKey : notnull
    {
        seen.TryAdd(key, value);
        return seen[key];
    }

    /// <summary>A value and the first server that had it.</summary>
    private readonly record struct Seen<T>(T Value, ServerId Server);

    private readonly record struct StatePosition(long History, LogIndex Index);
}
