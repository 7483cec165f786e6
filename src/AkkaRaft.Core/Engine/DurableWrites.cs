using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Engine;

/// <summary>Tracks journal writes, which become durable in order, and holds the messages that depend on them.</summary>
internal sealed class DurableWrites(ServerState state, LogIndex durableIndex)
{
    private readonly List<RaftEvent> _events = [];
    private readonly List<HeldMessage> _held = [];

    /// <summary>The log writes that are not durable yet, oldest first. LastIndex never decreases along the list.</summary>
    private readonly List<PendingWrite> _pending = [];

    private long _issuedSequence;
    private long _termSequence;
    private bool _termIsDirty;
    private TimeSpan _lastProgress;

    public long DurableSequence { get; private set; }

    public long NextSequence => _issuedSequence + 1;

    public LogIndex DurableIndex { get; private set; } = durableIndex;

    public bool DiskIsFull { get; set; }

    public bool TermAndVoteAreDurable => _termSequence <= DurableSequence;

    public bool AreAllDurable => DurableSequence == _issuedSequence && _events.Count == 0 && !_termIsDirty;

    /// <summary>How long the journal has had writes and confirmed none.</summary>
    public TimeSpan Waited => DurableSequence < _issuedSequence ? state.RunningTime - _lastProgress : TimeSpan.Zero;

    public bool HasStalled => Waited >= state.Options.MaxWriteStall;

    public void WriteNewTerm()
    {
        _termIsDirty = true;
        _termSequence = NextSequence;
    }

    /// <summary>Rewrites the term and vote, so that trimming the journal cannot lose them.</summary>
    public void WriteTermAgain() => _termIsDirty = true;

    public void Write(RaftEvent raftEvent) => _events.Add(raftEvent);

    public void WriteEntries(IReadOnlyList<LogEntry> entries, LogIndex lastIndex)
    {
        _events.Add(new EntriesAppended(entries));
        _pending.Add(new PendingWrite(NextSequence, lastIndex));
    }

    public void CutFrom(LogIndex index)
    {
        DurableIndex = LogIndex.Min(DurableIndex, index.Previous);
        for (var i = 0; i < _pending.Count; i++)
        {
            _pending[i] = _pending[i] with { LastIndex = LogIndex.Min(_pending[i].LastIndex, index.Previous) };
        }
    }

    public void ReplaceLog(LogIndex commitIndex, LogIndex lastIndex)
    {
        DurableIndex = LogIndex.Min(DurableIndex, commitIndex);
        _pending.Clear();
        _pending.Add(new PendingWrite(NextSequence, lastIndex));
    }

    public void NoteDurable(long upTo)
    {
        state.Require(upTo <= _issuedSequence, $"write {upTo} was reported durable, but only {_issuedSequence} were issued");
        if (upTo <= DurableSequence)
        {
            return;
        }

        DurableSequence = upTo;
        _lastProgress = state.RunningTime;
        var written = 0;
        while (written < _pending.Count && _pending[written].Sequence <= upTo)
        {
            DurableIndex = LogIndex.Max(DurableIndex, _pending[written].LastIndex);
            written++;
        }

        _pending.RemoveRange(0, written);
        ReleaseMessages();
    }

    public void Issue(Term currentTerm, ServerId? votedFor, long history)
    {
        if (!_termIsDirty && _events.Count == 0)
        {
            return;
        }

        IReadOnlyList<RaftEvent> events = _termIsDirty ? [new TermAndVote(currentTerm, votedFor, history), .. _events] : [.. _events];
        if (_issuedSequence == DurableSequence)
        {
            _lastProgress = state.RunningTime;
        }

        _issuedSequence++;
        state.EmitFirst(new Persist(_issuedSequence, events));
        _events.Clear();
        _termIsDirty = false;
    }

    /// <summary>Holds a message until the state it depends on is durable, then sends it (Raft paper, figure 2).</summary>
    /// <remarks>
    /// A reply is a promise that must survive a crash. Suppose that s2 votes for s1, and restarts before the vote is on its disk. It could
    /// then vote for s3 in the same term, and both would lead. So a message waits for the term and the vote, and an acknowledgement also
    /// waits for its entries. If too many messages wait, further ones are dropped, as the network could drop them.
    /// </remarks>
    public void SendWhenDurable(RaftMessage message, LogIndex acknowledged)
    {
        var needed = Math.Max(acknowledged <= DurableIndex ? 0 : SequenceThatWrites(acknowledged), _termSequence);
        if (needed <= DurableSequence)
        {
            SendNow(message);
        }
        else if (_held.Count < state.Options.MaxHeldMessages || message is RequestVote)
        {
            // Vote requests are exempt from the limit. Otherwise the same voters would be left out of every election.
            _held.Add(new HeldMessage(needed, message));
        }
    }

    /// <summary>
    /// Drops the held messages when the term changes. Held replies may acknowledge entries that the new leader will overwrite.
    /// </summary>
    public void DropHeldMessages() => _held.Clear();

    private void ReleaseMessages()
    {
        var kept = 0;
        for (var i = 0; i < _held.Count; i++)
        {
            var held = _held[i];
            if (held.Sequence > DurableSequence)
            {
                _held[kept++] = held;
            }
            else if (!IsObsolete(held.Message))
            {
                SendNow(held.Message);
            }
        }

        _held.RemoveRange(kept, _held.Count - kept);
    }

    /// <summary>Sends a message, and puts the current health into an <c>AppendEntriesReply</c>.</summary>
    /// <remarks>
    /// A reply that has waited for a stalled journal would otherwise say that this server is healthy, and a leader with the same stall
    /// would hand over to it.
    /// </remarks>
    private void SendNow(RaftMessage message)
    {
        if (message is AppendEntriesReply reply && reply.HealthLevel != state.Health.Level)
        {
            message = reply with { HealthLevel = state.Health.Level };
        }

        state.Emit(new Send(message));
    }

    private long SequenceThatWrites(LogIndex index) => _pending.Find(write => write.LastIndex >= index).Sequence;

    /// <summary>Whether a request has become untrue while it was waiting for the disk.</summary>
    private bool IsObsolete(RaftMessage message) => message switch
    {
        // This request says that the server has no history.
        JoinRequest => state.History.Id != 0,
        PreVote => !IsStillCampaigning(RaftRole.PreCandidate, message.Term),
        RequestVote => !IsStillCampaigning(RaftRole.Candidate, message.Term),
        _ => false,
    };

    private bool IsStillCampaigning(RaftRole role, Term term) =>
        term == state.CurrentTerm && state.Term.Role == role && state.MayBeNeededAsLeader;

    /// <summary>A message that waits until the write with the given sequence number is durable.</summary>
    private readonly record struct HeldMessage(long Sequence, RaftMessage Message);

    private readonly record struct PendingWrite(long Sequence, LogIndex LastIndex);
}
