namespace AkkaRaft.Requests;

internal sealed class MemberInspection(PendingMemberChange change, IReadOnlyDictionary<long, RaftMember> candidates, TimeSpan deadline)
{
    private readonly Dictionary<ServerId, MemberProbeAnswer> _answers = [];

    public PendingMemberChange Change => change;

    public TimeSpan Deadline => deadline;

    public bool IsComplete => _answers.Count == candidates.Count;

    public IEnumerable<KeyValuePair<long, RaftMember>> Unanswered => candidates.Where(pair => !_answers.ContainsKey(pair.Value.Id));

    public MemberProbeAnswer? AnswerOf(ServerId candidate) => _answers.GetValueOrDefault(candidate);

    public bool Accept(MemberProbeAnswer answer)
    {
        if (!candidates.TryGetValue(answer.Number, out var candidate))
        {
            return false;
        }

        _answers[candidate.Id] = answer;
        return true;
    }
}

/// <summary>Asks a server to identify itself before it becomes a member.</summary>
internal sealed record MemberProbe(long Number) : IRaftWireMessage;

internal sealed record MemberProbeAnswer(long Number, string ClusterId, ServerId Server) : IRaftWireMessage
{
    public long Incarnation { get; init; }

    public LogIndex LastLogIndex { get; init; }

    /// <summary>True if the server does not belong to a cluster yet.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>Why the server is down, or null if it is running.</summary>
    public string? Down { get; init; }
}
