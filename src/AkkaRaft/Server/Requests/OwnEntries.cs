using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Server.StateMachine;

namespace AkkaRaft.Server.Requests;

/// <summary>
/// Proposes the leader's own entries of one kind, and tracks them until they are applied. Until then, the state does not show their effect,
/// and would ask for the same entries again.
/// </summary>
internal sealed class OwnEntries(ServerContext server, PendingRequests pending, StateReports reports)
{
    private int _uncommitted;
    private LogIndex _committedUpTo;

    public bool ArePending => _uncommitted > 0 || reports.Applied.UpTo < _committedUpTo;

    public Propose Propose(EntryPayload payload, int count = 1, DateTime time = default)
    {
        _uncommitted += count;
        var proposals = new Proposal[count];
        var request = new OwnRequest(OnEnded);
        for (var i = 0; i < count; i++)
        {
            proposals[i] = new Proposal(pending.Add(request), payload, Forwarded: true) { Time = time };
        }

        return new Propose(server.Now, proposals);
    }

    private void OnEnded(RequestFailure? failure)
    {
        _uncommitted--;
        if (failure is null)
        {
            _committedUpTo = server.CommitIndex;
        }
    }
}
