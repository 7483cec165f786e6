namespace AkkaRaft.Core.Sessions;

/// <summary>All sessions at one log index, sorted by id.</summary>
public sealed record SessionsCapture<TAnswer>(TimeSpan ReplicatedTime, IReadOnlyList<SessionCapture<TAnswer>> Sessions);

/// <summary>A session at one log index.</summary>
/// <typeparam name="TAnswer">The type of a command's answer.</typeparam>
/// <param name="Id">Its id.</param>
/// <param name="Timeout">The session expires after this much replicated time without a command.</param>
/// <param name="IdleSince">The replicated time at the first time entry after the last command, or null if none followed.</param>
/// <param name="Acknowledged">The client has received all answers up to this sequence number.</param>
/// <param name="Answers">The unacknowledged answers, by sequence number.</param>
public sealed record SessionCapture<TAnswer>(
    SessionId Id, TimeSpan Timeout, TimeSpan? IdleSince, long Acknowledged, IReadOnlyDictionary<long, TAnswer> Answers);
