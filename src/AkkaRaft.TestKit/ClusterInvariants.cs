using AkkaRaft.Core;
using AkkaRaft.Core.Log;

namespace AkkaRaft.TestKit;

/// <summary>Checks the safety properties of the Raft paper, figure 3.</summary>
internal sealed class ClusterInvariants
{
    private readonly Dictionary<Term, ServerId> _leaders = [];
    private readonly Dictionary<LogIndex, (LogEntry Entry, ServerId Server)> _committed = [];
    private readonly Dictionary<LogIndex, (object Command, ServerId Server)> _applied = [];
    private readonly Dictionary<ServerId, RaftStatus> _last = [];
    private readonly Dictionary<(long History, LogIndex Index), RaftStatus> _digests = [];

    public string? Divergence { get; private set; }

    /// <summary>Forgets a stopped server's status, because its commit index and last applied index may be lower after a restart.</summary>
    public void Forget(ServerId server) => _last.Remove(server);

    public void Check(RaftStatus status, JournalStore journal, IReadOnlyList<AppliedCommand> applied)
    {
        if (status.Down is not null)
        {
            _last.Remove(status.Server);
            return;
        }

        CheckElectionSafety(status);
        CheckProgress(status);
        CheckCommitted(status, journal);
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
        var key = (status.History, status.DigestIndex);
        if (status.Digest is not null && !_digests.TryAdd(key, status) && _digests[key].Digest != status.Digest)
        {
            Divergence ??= $"The state of {status.Server} at entry {status.DigestIndex} differs from the state that {_digests[key].Server}"
                + $" had at that entry. {StateDivergence.LikelyCauses}.";
        }
    }

    private void CheckElectionSafety(RaftStatus status)
    {
        if (status.Role == RaftRole.Leader && !_leaders.TryAdd(status.Term, status.Server) && _leaders[status.Term] != status.Server)
        {
            throw Broken("election safety", $"{_leaders[status.Term]} and {status.Server} are both leaders in term {status.Term}");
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

    private void CheckCommitted(RaftStatus status, JournalStore journal)
    {
        foreach (var entry in journal.Entries.TakeWhile(each => each.Index <= status.CommitIndex))
        {
            if (!_committed.TryAdd(entry.Index, (entry, status.Server)) && _committed[entry.Index] is var other && other.Entry != entry)
            {
                throw Broken("leader completeness", $"{other.Server} committed {other.Entry}, but {status.Server} committed {entry}");
            }
        }
    }

    private void CheckStateMachineSafety(ServerId server, IReadOnlyList<AppliedCommand> applied)
    {
        // Compare only primitive commands: a C# record that holds a list never equals its copy. The checks of log entries and state digests
        // cover all other commands.
        foreach (var (index, command) in applied.Where(each => each.Command is IConvertible))
        {
            if (!_applied.TryAdd(index, (command, server)) && _applied[index] is var other && !Equals(other.Command, command))
            {
                throw Broken("state machine safety", $"at {index} {other.Server} applied {other.Command} but {server} applied {command}");
            }
        }
    }

    private static RaftTestException Broken(string invariant, string facts) => new($"Invariant violated: {invariant}. {facts}.");
}
