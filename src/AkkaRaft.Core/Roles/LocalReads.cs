using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Leader;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Roles;

/// <summary>
/// Reads that any member serves from its own state (dissertation, section 6.4). A read context is a number that matches a ReadIndex reply
/// to its request. It starts at a random value, so that replies from before a restart do not match.
/// </summary>
internal sealed class LocalReads(ServerState state, long firstReadContext)
{
    /// <summary>Reads that arrived after the outstanding request was sent. They share the next ReadIndex request.</summary>
    private readonly List<WaitingRead> _unasked = [];

    private readonly List<WaitingRead> _asked = [];

    private long _readContext = firstReadContext;
    private TimeSpan _requestSentAt;
    private bool _timerIsSet;
    private KnownReadIndex? _lastReadIndex;

    private int Count => _unasked.Count + _asked.Count + state.Commits.WaitingReads;

    public void OnRead(Read read, RoleState role)
    {
        var barrier = state.Checks.ReadBarrier;
        if (barrier > state.Commits.LastIssued && read.Consistency is ReadConsistency.Local or ReadConsistency.AtIndex)
        {
            read = read with { Consistency = ReadConsistency.AtIndex, Index = LogIndex.Max(read.Index, barrier) };
        }

        if (read.Consistency == ReadConsistency.Local)
        {
            state.Emit(new Serve(read.Request, state.Commits.LastIssued));
        }
        else if (read.Consistency != ReadConsistency.AtIndex && role is LeaderState leader)
        {
            leader.OnRead(new PendingRead(read.Request));
        }
        else if (Count >= state.Options.MaxLocalReads)
        {
            state.Reject(read.Request, RejectionReason.Overloaded);
        }
        else if (read.Consistency == ReadConsistency.AtIndex)
        {
            state.Commits.ServeAfter(read.Index, new WaitingRead(read.Request, state.Now));
        }
        else if (read.Consistency == ReadConsistency.Stale
            && _lastReadIndex is var (index, askedAt)
            && state.Now - askedAt <= read.MaxAge
            && state.Commits.LastIssued >= index)
        {
            state.Emit(new Serve(read.Request, index));
        }
        else if (state.Term.Leader is null)
        {
            state.Reject(read.Request, RejectionReason.NoLeaderKnown);
        }
        else
        {
            _unasked.Add(new WaitingRead(read.Request, state.Now));
            RequestReadIndex(role);
        }

        SetTimer();
    }

    public void OnReadIndexReply(ReadIndexReply reply, RoleState role)
    {
        if (reply.ReadContext != _readContext || _asked.Count == 0)
        {
            return;
        }

        _lastReadIndex = new KnownReadIndex(reply.ReadIndex, _requestSentAt);
        foreach (var read in _asked)
        {
            state.Commits.ServeAfter(reply.ReadIndex, read);
        }

        _asked.Clear();
        RequestReadIndex(role);
    }

    public void OnTimer(RoleState role)
    {
        _timerIsSet = false;
        var oldest = state.Now - (2 * state.Options.ElectionTimeoutMax);
        RejectOlderThan(oldest, _unasked);
        RejectOlderThan(oldest, _asked);
        state.Commits.RejectReadsBefore(oldest);
        if (_asked.Count > 0 && state.Now - _requestSentAt >= 2 * state.Options.HeartbeatInterval)
        {
            RequestAgain();
        }

        RequestReadIndex(role);
        SetTimer();
    }

    private void RequestReadIndex(RoleState role)
    {
        if (_asked.Count > 0 || _unasked.Count == 0 || state.Term.Leader is not { } leader)
        {
            return;
        }

        _asked.AddRange(_unasked);
        _unasked.Clear();
        if (role is LeaderState self)
        {
            foreach (var read in _asked)
            {
                self.OnRead(new PendingRead(read.Request));
            }

            _asked.Clear();
            return;
        }

        _readContext++;
        _requestSentAt = state.Now;
        state.Post(new ReadIndexRequest(state.Id, leader, state.CurrentTerm, _readContext));
    }

    /// <summary>Resends the ReadIndex request with the same read context, so that a slow reply to the first one still counts.</summary>
    private void RequestAgain()
    {
        if (state.Term.Leader is { } leader && leader != state.Id)
        {
            state.Post(new ReadIndexRequest(state.Id, leader, state.CurrentTerm, _readContext));
            return;
        }

        // There is no other server to ask. These reads start again, and this server confirms them itself if it now leads.
        _unasked.InsertRange(0, _asked);
        _asked.Clear();
    }

    private void SetTimer()
    {
        if (!_timerIsSet && Count > 0)
        {
            _timerIsSet = true;
            state.Emit(new SetTimer(RaftTimer.Reads, 2 * state.Options.HeartbeatInterval));
        }
    }

    private void RejectOlderThan(TimeSpan oldest, List<WaitingRead> reads)
    {
        foreach (var read in reads)
        {
            if (read.Since < oldest && state.Term.Leader is { } leader)
            {
                state.Reject(read.Request, RejectionReason.NotCaughtUp, $"{leader} did not send a read index in time");
            }
            else if (read.Since < oldest)
            {
                state.Reject(read.Request, RejectionReason.NoLeaderKnown);
            }
        }

        reads.RemoveAll(read => read.Since < oldest);
    }

    /// <summary>A read index, and when it was asked for.</summary>
    /// <remarks>Every entry that was committed at <c>AskedAt</c> has an index of at most <c>Index</c>.</remarks>
    private readonly record struct KnownReadIndex(LogIndex Index, TimeSpan AskedAt);
}
