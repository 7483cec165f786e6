using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Rules;
using AkkaRaft.Server.Applying;
using AkkaRaft.Server.Protocol;

namespace AkkaRaft.Server.Requests;

/// <summary>
/// Guards a state machine that has users (<see cref="IAttachedStateMachine"/>). It decides which requests are administrative, asks the
/// state machine about them, and keeps reads away from a state that may lack the current permissions. It allows everything for other state
/// machines.
/// </summary>
internal sealed class AccessControl(ServerContext server, StateMachineFactory stateMachines, PendingRequests pending)
{
    /// <summary>Whether the state has been current once since the start. Until then, it may lack users and permissions.</summary>
    private bool _hasCaughtUp;

    private bool HasHalted => server.Protocol.Halt is not null;

    /// <summary>Returns why a request is denied, or null. Backups are checked where they run, in <see cref="QueryRunner"/>.</summary>
    public Denial? WhyDenied(ClientRequest request)
    {
        if (stateMachines.Attached is null)
        {
            return null;
        }

        switch (request)
        {
            case TransferRequest or ChangeMembersRequest or ProposeRequest { Entry: SkipEntry or ActivateRules or HandlerChange }:
                // Followers forward these. The leader checks them once it has applied the entries of earlier terms.
                if (server.Role != RaftRole.Leader)
                {
                    return null;
                }

                return server.Protocol.IsStateCurrent || HasHalted ? Check(request) : new Denial(RejectionReason.LeaderNotReady);
            case ProposeRequest { Entry: CompareStates, IsForwarded: false }:
                // Followers request comparisons too, and forward them without a token.
                return Check(request);
            case TakeSnapshotRequest:
                return Check(request);
            case ReadLogRequest:
                // A state that is not current may lack the entry that turned authentication on. A failed one gets no further.
                return _hasCaughtUp || HasHalted ? Check(request) : new Denial(RejectionReason.NotCaughtUp);
            default:
                return null;
        }
    }

    /// <summary>Makes a local read wait for the leader, until this server has caught up once.</summary>
    public QueryRequest Guard(QueryRequest query)
    {
        if (_hasCaughtUp || stateMachines.Attached is null || query.Query is null || !query.Consistency.IsLocal)
        {
            return query;
        }

        return query with { Consistency = Consistency.LinearizableLocal };
    }

    /// <summary>Called when a read is queued for the state machine. All later reads see at least the same state.</summary>
    public void OnServed(Consistency consistency) =>
        _hasCaughtUp |= consistency.Kind is ReadConsistency.Linearizable or ReadConsistency.LinearizableLocal;

    /// <summary>
    /// Catches up without waiting for a client, so that local reads also work if the first one comes during an outage. Call it whenever
    /// entries were applied, and on each tick.
    /// </summary>
    public IReadOnlyList<RaftInput> CatchUp()
    {
        // A leader that has applied the first entry of its term has everything that was committed before.
        _hasCaughtUp |= server.Role == RaftRole.Leader && server.Protocol.IsStateCurrent;
        if (_hasCaughtUp || stateMachines.Attached is null || server.Leader is null || pending.Queries > 0)
        {
            return [];
        }

        List<QueryRequest> barrier = [new QueryRequest(null, Consistency.LinearizableLocal)];
        return [new Read(server.Now, pending.Add(barrier), Forwarded: false) { Consistency = ReadConsistency.LinearizableLocal }];
    }

    /// <summary>Returns the entry for an accepted proposal. The request keeps its secrets, because it may still be forwarded.</summary>
    public EntryPayload EntryFor(ProposeRequest request)
    {
        if (stateMachines.Attached is not { } machine || request.Decoded is not { } command)
        {
            return request.Entry;
        }

        request.Decoded = machine.ForLog(command, stateMachines.MemberTokens);
        if (ReferenceEquals(request.Decoded, command))
        {
            return request.Entry;
        }

        var encoded = stateMachines.Codec.Encode(request.Decoded);
        return request.Entry is SessionCommand inSession ? inSession with { Command = encoded } : encoded;
    }

    private Denial? Check(ClientRequest request) => stateMachines.MayAdminister(request.Token) switch
    {
        true => null,
        false => new Denial(RejectionReason.InvalidChange, IAttachedStateMachine.Denied),
        null => new Denial(RejectionReason.LeaderNotReady),
    };
}
