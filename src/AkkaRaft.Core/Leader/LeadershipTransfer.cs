namespace AkkaRaft.Core.Leader;

/// <summary>A transfer in progress (dissertation, section 3.10). It holds new proposals back for the next leader.</summary>
internal sealed class LeadershipTransfer(ServerId target, RequestId? request, Term term, TimeSpan deadline)
{
    private readonly List<Proposal> _heldBack = [];

    private long _heldBackBytes;

    public ServerId Target => target;

    public Term Term => term;

    public TimeSpan Deadline => deadline;

    public bool IsAsked { get; set; }

    public IReadOnlyList<Proposal> HeldBack => _heldBack;

    public static void Answer(ServerState state, RequestId? request, string? failure)
    {
        if (request is { } waiting && failure is null)
        {
            state.Step.Emit(new Done(waiting));
        }
        else if (request is { } failed)
        {
            state.Reject(failed, RejectionReason.TransferFailed, failure);
        }
    }

    public void Answer(ServerState state)
    {
        var leader = state.Term.Leader;
        Answer(
            state,
            request,
            leader == target ? null
            : leader is null || leader == state.Id ? $"{target} has not become leader within an election timeout"
            : $"{leader} became leader instead of {target}");
    }

    public void HoldBack(Propose propose, ServerState state)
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

    public void ForwardHeldBack(ServerState state)
    {
        foreach (var proposal in _heldBack)
        {
            state.ForwardOrReject(proposal.Request, proposal.Forwarded);
        }
    }
}
