using AkkaRaft.Messages;

namespace AkkaRaft.Client;

/// <summary>Finds out whether a call fits into the frames of its server.</summary>
internal sealed class FrameCheck(RaftClientSettings settings)
{
    // Local reads may go to a follower. Its frames differ from the leader's while an operator raises them on one server at a time.
    private readonly KnownFrameSize _leaderFrames = new(settings);
    private readonly KnownFrameSize _localFrames = new(settings);

    private Call? _probe;

    public bool IsProbing => _probe is { IsDone: false };

    public KnownFrameSize SizeFor(Call call) => call.NeedsLeader ? _leaderFrames : _localFrames;

    /// <summary>Whether a call seems too large, but its server has not answered since it began. The frames may have been raised.</summary>
    public bool IsAwaitedBy(Call call) => !call.IsDone && SizeFor(call).IsExceededBy(call) && SizeFor(call).IsOlderThan(call);

    public bool IsProbe(Call call) => call == _probe;

    /// <summary>Returns an empty read for the same server as a large call. Its answer says what that server takes now.</summary>
    public Call BeginProbe(Call large)
    {
        _probe = new Call(new QueryRequest(Query: null, large.NeedsLeader ? Consistency.Linearizable : Consistency.Local));
        return _probe;
    }
}
