using System.Diagnostics.CodeAnalysis;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Core.Replicated;

/// <summary>
/// The replicated client sessions (dissertation, section 6.3). Each command is applied once, and its answer is cached until the client
/// acknowledges it. Only log entries change the table, so all servers have the same table at the same index, except for the large
/// results that their <see cref="ResultCache{TAnswer}"/> has dropped.
/// </summary>
/// <param name="cache">Holds the large results. Without it, all are kept.</param>
internal sealed class SessionTable<TAnswer>(ResultCache<TAnswer>? cache = null)
{
    private readonly Dictionary<SessionId, Session> _sessions = [];
    private SessionDeadlines _deadlines;

    /// <summary>Restores a table from the result of <see cref="Capture"/>.</summary>
    public SessionTable(SessionsCapture<TAnswer> sessions, ResultCache<TAnswer>? cache = null)
        : this(cache)
    {
        ReplicatedTime = sessions.ReplicatedTime;
        foreach (var (id, timeout, idleSince, acknowledged, answers) in sessions.Sessions)
        {
            _sessions.Add(id, new Session(id, timeout, new(cache), acknowledged) { IdleSince = idleSince });
            foreach (var (sequence, answer) in answers)
            {
                _sessions[id].Answers.Add(sequence, answer);
            }
        }

        FindDeadlines();
    }

    /// <summary>The total time that TimeEntry records have added since the cluster was formed.</summary>
    public TimeSpan ReplicatedTime { get; private set; }

    /// <summary>How many sessions are open.</summary>
    public int Count => _sessions.Count;

    /// <summary>When sessions can expire. The deadlines may be too early, because they are only recomputed when time advances.</summary>
    public SessionDeadlines Deadlines => Count == 0 ? default : _deadlines;

    /// <summary>Whether a session is open.</summary>
    public bool IsOpen(SessionId sessionId) => _sessions.ContainsKey(sessionId);

    /// <summary>Opens a session. If <see cref="SessionLimits.MaxSessions"/> are already open, evicts the least recently used.</summary>
    /// <param name="sessionId">The id. An existing session with this id is replaced.</param>
    /// <param name="timeout">The session expires after this much replicated time without a command.</param>
    public void Open(SessionId sessionId, TimeSpan timeout)
    {
        if (_sessions.Count >= SessionLimits.MaxSessions)
        {
            Close(_sessions.Values.MinBy(session => (session.IdleSince ?? TimeSpan.MaxValue, session.Id))!.Id);
        }

        Close(sessionId);
        _sessions.Add(sessionId, new Session(sessionId, timeout, new(cache)));
        _deadlines = _deadlines.WithActive(timeout);
    }

    /// <summary>Closes a session, if it is open.</summary>
    public void Close(SessionId sessionId)
    {
        if (_sessions.Remove(sessionId, out var session))
        {
            session.Answers.Release();
        }
    }

    /// <summary>Frees the room of the large results. Call this when the table is replaced, or when its server stops.</summary>
    public void Release()
    {
        foreach (var session in _sessions.Values)
        {
            session.Answers.Release();
        }
    }

    /// <summary>
    /// Advances replicated time and expires idle sessions. A session's idle period starts at the first TimeEntry after its last command, so
    /// no session expires early.
    /// </summary>
    /// <param name="elapsed">The time to add; must not be negative.</param>
    /// <param name="idle">For how much of that time no session has been used. It counts toward the idle period.</param>
    public void AdvanceTime(TimeSpan elapsed, TimeSpan idle = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(elapsed, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(idle, elapsed);
        ReplicatedTime += elapsed;
        foreach (var session in _sessions.Values)
        {
            session.IdleSince ??= ReplicatedTime - idle;
            if (ReplicatedTime - session.IdleSince > session.Timeout)
            {
                Close(session.Id);
            }
        }

        FindDeadlines();
    }

    /// <summary>
    /// Classifies a command. If it is <see cref="SessionVerdict.New"/>, the caller must apply it and call <see cref="Keep"/>.
    /// </summary>
    /// <param name="command">The command, from the log.</param>
    /// <param name="answer">The cached answer, if the command was already applied.</param>
    public SessionVerdict Judge(SessionCommand command, [MaybeNull] out TAnswer answer)
    {
        answer = default;
        if (!_sessions.TryGetValue(command.SessionId, out var session))
        {
            return SessionVerdict.Expired;
        }

        if (session.IdleSince is not null)
        {
            session.IdleSince = null;
            _deadlines = _deadlines.WithActive(session.Timeout);
        }

        session.Acknowledge(Math.Min(command.Acknowledged, command.Sequence - 1));
        if (command.Sequence <= session.Acknowledged)
        {
            return SessionVerdict.Forgotten;
        }

        if (session.Answers.TryGet(command.Sequence, out answer))
        {
            return SessionVerdict.Answered;
        }

        return command.Sequence - session.Acknowledged > SessionLimits.MaxUnacknowledged ? SessionVerdict.TooFarAhead : SessionVerdict.New;
    }

    /// <summary>Caches the answer to a command that was just applied.</summary>
    public void Keep(SessionCommand command, TAnswer answer) => _sessions[command.SessionId].Answers.Add(command.Sequence, answer);

    /// <summary>Returns an immutable view of the table. This is cheap, because answers are copied on write.</summary>
    public SessionsCapture<TAnswer> Capture() =>
        new(ReplicatedTime, [.. _sessions.Values.Select(session => session.Capture()).OrderBy(session => session.Id)]);

    private void FindDeadlines()
    {
        _deadlines = default;
        foreach (var session in _sessions.Values)
        {
            _deadlines = session.IdleSince is { } since
                ? _deadlines.WithIdle(left: session.Timeout - (ReplicatedTime - since))
                : _deadlines.WithActive(session.Timeout);
        }
    }

    /// <summary>An open session, with the answers that its client may still ask for.</summary>
    private sealed class Session(SessionId id, TimeSpan timeout, SessionAnswers<TAnswer> answers, long acknowledged = 0)
    {
        public SessionId Id => id;

        public TimeSpan Timeout => timeout;

        /// <summary>The replicated time when the session became idle. Null if it has been active since the clock last advanced.</summary>
        public TimeSpan? IdleSince { get; set; }

        public long Acknowledged { get; private set; } = acknowledged;

        public SessionAnswers<TAnswer> Answers => answers;

        public void Acknowledge(long upTo)
        {
            // Limit the loop, because a client can acknowledge far more than is cached.
            var last = Math.Min(upTo, Acknowledged + SessionLimits.MaxUnacknowledged);
            for (var sequence = Acknowledged + 1; sequence <= last && answers.Count > 0; sequence++)
            {
                answers.Remove(sequence);
            }

            Acknowledged = Math.Max(Acknowledged, upTo);
        }

        public SessionCapture<TAnswer> Capture() => new(Id, Timeout, IdleSince, Acknowledged, answers.Capture());
    }
}

/// <summary>How to handle a session command.</summary>
internal enum SessionVerdict
{
    /// <summary>The command has not been applied yet. Apply it now.</summary>
    New,

    /// <summary>The command is a duplicate. Return the cached answer.</summary>
    Answered,

    /// <summary>The client has already acknowledged the command. Do not apply it.</summary>
    Forgotten,

    /// <summary>The session has expired, was closed or never existed. Do not apply the command.</summary>
    Expired,

    /// <summary>Too many earlier commands are unacknowledged. Do not apply the command.</summary>
    TooFarAhead,
}

/// <summary>All sessions at one log index, sorted by id.</summary>
internal sealed record SessionsCapture<TAnswer>(TimeSpan ReplicatedTime, IReadOnlyList<SessionCapture<TAnswer>> Sessions);

/// <summary>A session at one log index.</summary>
/// <typeparam name="TAnswer">The type of a command's answer.</typeparam>
/// <param name="Id">Its id.</param>
/// <param name="Timeout">The session expires after this much replicated time without a command.</param>
/// <param name="IdleSince">The replicated time of the first TimeEntry after the last command, or null if there is none yet.</param>
/// <param name="Acknowledged">The client has received all answers up to this sequence number.</param>
/// <param name="Answers">The unacknowledged answers, by sequence number.</param>
internal sealed record SessionCapture<TAnswer>(
    SessionId Id, TimeSpan Timeout, TimeSpan? IdleSince, long Acknowledged, IReadOnlyDictionary<long, TAnswer> Answers);
