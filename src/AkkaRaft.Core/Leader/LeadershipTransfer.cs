using AkkaRaft.Core.Engine;

namespace AkkaRaft.Core.Leader;

/// <summary>A transfer in progress (dissertation, section 3.10). It holds new proposals back for the next leader.</summary>
internal sealed class LeadershipTransfer(ServerState state, ServerId target, IRequest? request)
{
    private readonly List<Proposal> _heldBack = [];

    private long _heldBackBytes;
    private TimeSpan? _askedAt;

    public ServerId Target => target;

    public Term Term { get; } = state.CurrentTerm;

    public TimeSpan Deadline { get; private set; } = state.Now + state.Options.ElectionTimeoutMax;

    /// <inheritdoc cref="TransferLeadership.IsOptional" />
    public bool IsOptional { get; init; }

    /// <summary>Whether the leader appends a last digest before it asks the target.</summary>
    public bool AwaitsDigest { get; set; }

    public bool IsAsked => _askedAt is not null;

    public IReadOnlyList<Proposal> HeldBack => _heldBack;

    /// <summary>Gives the target another election timeout, because it must sync its term before it can ask for votes.</summary>
    public void OnAsked()
    {
        _askedAt = state.Now;
        Deadline = state.Now + state.Options.ElectionTimeoutMax;
    }

    /// <summary>
    /// Waits longer for a target that is still syncing its term, until that would be a stall. New entries would make it lose the election
    /// that it has started.
    /// </summary>
    public void OnSyncing(ServerId server, Term term)
    {
        if (server == target && term == Term && _askedAt is { } askedAt)
        {
            var stallsAt = askedAt + state.Options.MaxWriteStall;
            var next = state.Now + state.Options.ElectionTimeoutMax;
            Deadline = next < stallsAt ? next : stallsAt;
        }
    }

    public void Answer()
    {
        var leader = state.Term.Leader;
        if (leader != target)
        {
            var why = leader is null || leader == state.Id
                ? $"{target} has not become leader within an election timeout"
                : $"{leader} became leader instead of {target}";
            state.Reject(request, RejectionReason.TransferFailed, why);
        }
        else if (request is { } waiting)
        {
            state.Emit(new Done(waiting));
        }
    }

    public void HoldBack(Propose propose)
    {
        foreach (var proposal in propose.Proposals)
        {
            var bytes = _heldBackBytes + proposal.Payload.SizeBytes;
            if (_heldBack.Count < state.Options.MaxUncommittedEntries && bytes <= state.Options.MaxUncommittedBytes)
            {
                _heldBack.Add(proposal);
                _heldBackBytes = bytes;
            }
            else
            {
                state.Reject(proposal.Request, RejectionReason.Overloaded);
            }
        }
    }

    public void AnswerAndForward()
    {
        Answer();
        foreach (var proposal in _heldBack)
        {
            state.ForwardOrReject(proposal.Request, proposal.Forwarded);
        }
    }
}
