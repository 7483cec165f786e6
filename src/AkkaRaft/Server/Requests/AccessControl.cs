using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;
using AkkaRaft.Transport;
using AkkaRaft.Wire;

namespace AkkaRaft.Server;

/// <summary>
/// Decides when a request must pass the <see cref="RequestGate"/>: on which server, and with how current a state. It also keeps reads away
/// from a state that may lack the current permissions.
/// </summary>
internal sealed class AccessControl(
    ServerContext server, StateMachineFactory stateMachines, PendingRequests pending, RequestGate gate, Exposure exposure,
    ClientPermissions clientPermissions, IReplica? replica)
{
    /// <summary>Whether the state has been current once since the start. Until then, it may lack users and permissions.</summary>
    private bool _hasCaughtUp;

    private bool CanHaveUsers => stateMachines.Attached is not null;

    private bool HasHalted => server.Protocol.Halt is not null;

    /// <summary>
    /// Whether the state is current enough to judge a caller. A new leader may lack users and tokens until it has applied the entries of
    /// earlier terms.
    /// </summary>
    private bool KnowsUsers => !CanHaveUsers || server.Protocol.IsStateCurrent || HasHalted;

    public static string WhyNotInRegion(string overview) =>
        $"a region chooses the members of its groups itself. {overview} shows its nodes. To move all replicas off one, add --remove-node"
        + " with its id, or call RaftRegion.RemoveNodeAsync";

    /// <summary>Returns why any role denies a request, or null. Each kind of request must be listed here.</summary>
    public Rejection? WhyDenied(PendingRequest request)
    {
        if (clientPermissions.WhyDenied(request.Message, request.Client) is { } why)
        {
            var isForStateMachine = request.Message.Payload is { SerializerId: not RaftMessageSerializer.Id };
            return Rejection.Of(isForStateMachine ? RejectionReason.InvalidCommand : RejectionReason.InvalidChange, why);
        }

        switch (request.Message)
        {
            case GetStatus or SaltRequest:
                // Clients need these to find the leader and to log in.
                return null;
            case QueryRequest:
                // Queries and backups pass the gate where they run, in QueryRunner.
                return null;
            case ProposeRequest { Entry: SessionCommand or Command or OpenSession or CloseSession }:
                // These pass it in TryDenyWrite, once a leader has decoded them.
                return null;
            case ChangeMembersRequest when replica is not null && !replica.Node.Equals(request.Client):
                var detail = WhyNotInRegion(server.Commands.RegionOverview!);
                server.Logger.RefusedMemberChange(server.CurrentTerm, detail);
                return Rejection.Of(RejectionReason.InvalidChange, detail);
            case var _ when IsAdministrative(request):
                // These pass it in WhyLeaderDenies.
                return null;
            case ProposeRequest { Entry: CompareStates }:
                // Followers of format 3 request comparisons too, and forward them without a token.
                return request.IsForwarded && !RelayedCaller.IsOnlyReachedHere(request.Client) ? null : Check(request);
            case TakeSnapshotRequest or FormClusterRequest:
                return Check(request);
            case ReadLogRequest:
                // A state that is not current may lack the entry that turned authentication on. A failed one gets no further.
                return !CanHaveUsers || _hasCaughtUp || HasHalted ? Check(request) : Rejection.Of(RejectionReason.NotCaughtUp);
            default:
                return Rejection.Of(RejectionReason.InvalidCommand, "a client cannot propose this kind of entry");
        }
    }

    /// <summary>Returns why a leader denies an administrative write, or null. Other roles may lack the latest users.</summary>
    public Rejection? WhyLeaderDenies(PendingRequest write)
    {
        if (!IsAdministrative(write))
        {
            return null;
        }

        return KnowsUsers ? Check(write) : Rejection.Of(RejectionReason.LeaderNotReady);
    }

    /// <summary>Keeps unauthorized writes out of a leader's log. The state machine checks again when it applies one.</summary>
    /// <returns>Whether the request has been answered.</returns>
    public bool TryDenyWrite(PendingRequest request)
    {
        if (!CanHaveUsers || (request.Decoded is null && request.Entry is not (OpenSession or CloseSession)))
        {
            return false;
        }

        var verdict = gate.Judge(request, request.Decoded);
        if (verdict.Refusal is not null && !KnowsUsers)
        {
            pending.Reject(request, RejectionReason.LeaderNotReady);
            return true;
        }

        gate.Record(request, request.Decoded, verdict);
        if (verdict.Refusal is not { } refusal)
        {
            return false;
        }

        // The caller gets the same result as if the state machine had refused the command in the log.
        pending.Reply(request, new ResultAnswer(0, LogIndex.Zero, stateMachines.Codec.EncodeResult(refusal, request.Decoded)));
        return true;
    }

    public bool IsLogin(PendingRequest request) => request.Decoded is { } command && stateMachines.Attached?.IsLogin(command) == true;

    public string SaltOf(string user) => stateMachines.Attached?.SaltOf(user) ?? "";

    /// <summary>Makes a local read wait for the leader, until this server has caught up once.</summary>
    public void Guard(PendingRequest query)
    {
        if (!_hasCaughtUp && CanHaveUsers && query.Message.Payload is not null && query.Consistency.IsLocal)
        {
            query.Consistency = Consistency.LinearizableLocal;
        }
    }

    /// <summary>Records that a read is queued for the state machine. All later reads see at least the same state.</summary>
    public void OnServed(Consistency consistency) =>
        _hasCaughtUp |= consistency.Kind is ReadConsistency.Linearizable or ReadConsistency.LinearizableLocal;

    /// <summary>
    /// Catches up without waiting for a client, so that local reads also work if the first one comes during an outage. Call it whenever
    /// entries were applied, and on each tick.
    /// </summary>
    public IReadOnlyList<RaftInput> CatchUp()
    {
        if (stateMachines.Attached is not { } machine)
        {
            return [];
        }

        exposure.OnUsers(machine.HasUsers);
        _hasCaughtUp |= server.Protocol.HasAppliedEarlierTerms;
        if (_hasCaughtUp || server.Protocol.Leader is null || pending.SubmittedQueries > 0)
        {
            return [];
        }

        var barrier = new PendingRequest(new QueryRequest(Query: null, Consistency.LinearizableLocal), ActorRefs.Nobody);
        return [new Read(server.Now, pending.Submit([barrier]), Forwarded: false) { Consistency = ReadConsistency.LinearizableLocal }];
    }

    /// <summary>Returns the entry for an accepted proposal. The request keeps its secrets, because it may still be forwarded.</summary>
    public EntryPayload EntryFor(PendingRequest request)
    {
        if (stateMachines.Attached is not { } machine || request.Decoded is not { } command)
        {
            return request.Entry!;
        }

        request.Decoded = machine.ForLog(command, stateMachines.MemberTokens);
        if (ReferenceEquals(request.Decoded, command))
        {
            return request.Entry!;
        }

        var encoded = stateMachines.Codec.Encode(request.Decoded);
        return request.Entry is SessionCommand inSession ? inSession with { Command = encoded } : encoded;
    }

    private static bool IsAdministrative(PendingRequest request) =>
        request.Message is TransferRequest or ChangeMembersRequest
            or ProposeRequest { Entry: SkipEntry { Error: null } or Resync or ActivateVersion or HandlerChange or HoldChange };

    private Rejection? Check(PendingRequest request) =>
        gate.MayAdminister(request) ? null : Rejection.Of(RejectionReason.InvalidChange, IAttachedStateMachine.Denied);
}
