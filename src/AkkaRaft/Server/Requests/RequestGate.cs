using Akka.Actor;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>
/// Asks the state machine whether a caller may send a request, and records each refusal and each administrative act. A state machine
/// without users allows everything. Thread-safe.
/// </summary>
internal sealed class RequestGate(ActorSystem system, ServerSetup setup, StateMachineFactory stateMachines)
{
    private readonly AccessLog _log = AccessLog.OfRemoting(system);

    /// <summary>Checks and records an administrative request. For a query, <c>backup</c> is the request that the query holds.</summary>
    public bool MayAdminister(PendingRequest request, TakeBackup? backup = null)
    {
        if (stateMachines.MemberTokens.IsOwn(request.Message.Token))
        {
            return true;
        }

        var verdict = stateMachines.Attached?.JudgeToken(request.Message.Token, needsRoot: true) ?? Verdict.Anonymous;
        var caller = _log.CallerOf(request.Client, verdict.User);
        var (act, details) = AuditEvent.Of((object?)backup ?? request.Message);
        if (verdict.Refusal is not null)
        {
            _log.Refused(verdict.Kind ?? RefusalKind.Denied, caller, act, verdict.Why);
            return false;
        }

        // A region moves replicas and leaders all the time, and backs up each group. It records its operators' requests itself.
        if (setup.Replica is not null && request.Client.Path.Address.HasLocalScope)
        {
            return true;
        }

        var subject = $"for {setup.Settings.ClusterId} {details}";
        if (request.Message is ServerRequest or QueryRequest)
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
    public Verdict Judge(PendingRequest request, object? decoded)
    {
        var token = (decoded as IUserRequest)?.Token ?? request.Message.Token;
        var isMembersWrite = request.Message is ProposeRequest && stateMachines.MemberTokens.IsOwn(token);
        if (stateMachines.Attached is not { } machine || isMembersWrite)
        {
            return Verdict.Anonymous;
        }

        return decoded is null ? machine.JudgeToken(token, needsRoot: false) : machine.Judge(decoded);
    }

    public void Record(PendingRequest request, object? decoded, Verdict verdict)
    {
        if (verdict is { Kind: null, Act: null })
        {
            return;
        }

        var caller = _log.CallerOf(request.Client, verdict.User);
        var name = (decoded as INamedRequest)?.Name ?? "a session";
        if (verdict.Kind is { } kind)
        {
            _log.Refused(kind, caller, name, verdict.Why);
        }
        else if (request.Message is ProposeRequest)
        {
            _log.Admitted(caller, name, verdict.Act!);
        }
    }
}
