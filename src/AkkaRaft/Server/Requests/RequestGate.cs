using Akka.Actor;
using Akka.Remote;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Rules;
using AkkaRaft.Security;
using AkkaRaft.Server.Host;

namespace AkkaRaft.Server.Requests;

/// <summary>
/// Asks the state machine whether a caller may send a request, and records each refusal and each administrative act. A state machine
/// without users allows everything. Thread-safe.
/// </summary>
internal sealed class RequestGate(ActorSystem system, IServerHost host, StateMachineFactory stateMachines)
{
    private readonly AccessLog _log = AccessLog.OfRemoting(system);

    /// <summary>Checks and records an administrative request. For a query, <c>backup</c> is the request that the query holds.</summary>
    public bool MayAdminister(ClientRequest request, TakeBackup? backup = null)
    {
        if (stateMachines.MemberTokens.IsOwn(request.Token))
        {
            return true;
        }

        var verdict = stateMachines.Attached?.JudgeToken(request.Token, needsRoot: true) ?? Verdict.Anonymous;
        var caller = AccessLog.CallerOf(request.Client, verdict.User);
        var (act, details) = Describe(request, backup);
        if (verdict.Refusal is not null)
        {
            _log.Refused(verdict.Kind ?? RefusalKind.Denied, caller, act, verdict.Why);
            return false;
        }

        // A region moves replicas and leaders all the time, and backs up each group. It records its operators' requests itself.
        if (host.MemberManager is not null && request.Client is not RemoteActorRef)
        {
            return true;
        }

        var subject = $"for {host.Settings.ClusterId} {details}";
        if (request is ServerRequest or QueryRequest)
        {
            _log.AdmittedPoll(caller, act, subject);
        }
        else
        {
            _log.Admitted(caller, act, subject);
        }

        return true;
    }

    /// <summary>
    /// Judges a decoded command or query. If there is neither, it judges the token with which a session is opened or closed.
    /// </summary>
    public Verdict Judge(ClientRequest request, object? decoded)
    {
        var token = (decoded as IUserRequest)?.Token ?? request.Token;
        var isMembersWrite = request is ProposeRequest && stateMachines.MemberTokens.IsOwn(token);
        if (stateMachines.Attached is not { } machine || isMembersWrite)
        {
            return Verdict.Anonymous;
        }

        return decoded is null ? machine.JudgeToken(token, needsRoot: false) : machine.Judge(decoded);
    }

    public void Record(ClientRequest request, object? decoded, Verdict verdict)
    {
        if (verdict is { Kind: null, Act: null })
        {
            return;
        }

        var caller = AccessLog.CallerOf(request.Client, verdict.User);
        var name = (decoded as INamedRequest)?.Name ?? "a session";
        if (verdict.Kind is { } kind)
        {
            _log.Refused(kind, caller, name, verdict.Why);
        }
        else if (request is ProposeRequest)
        {
            _log.Admitted(caller, name, verdict.Act!);
        }
    }

    private static (string Act, string Details) Describe(ClientRequest request, TakeBackup? backup) => request switch
    {
        _ when backup is not null => ("a backup", backup.Label),
        TransferRequest transfer => ("a transfer of leadership", $"to {transfer.Target?.Value ?? "any member"}"),
        ChangeMembersRequest change => ("a change of members", string.Join(", ", change.Changes)),
        TakeSnapshotRequest snapshot => ("a snapshot", $"at entry {snapshot.Covering}"),
        FormClusterRequest form => ("a formation", $"without {string.Join(", ", form.Absent)}"),
        ReadLogRequest => ("a read of the log", ""),
        ProposeRequest { Entry: SkipEntry skip } => ("a skip", $"of entry {skip.Skipped}"),
        ProposeRequest { Entry: ActivateRules rules } => ("an activation", $"of version {rules.Version}"),
        ProposeRequest { Entry: HandlerChange { Action: HandlerAction.Skip } skip } =>
            ("a skip", $"of event {skip.Position} for the handler '{skip.Handler}'"),
        ProposeRequest { Entry: HandlerChange change } => ("a change of an event handler", $"({change.Action} '{change.Handler}')"),
        _ => ("a comparison of states", ""),
    };
}
