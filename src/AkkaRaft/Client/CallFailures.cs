using AkkaRaft.Core;
using AkkaRaft.Messages;

namespace AkkaRaft.Client;

/// <summary>Fails a call with the exception and the words that tell its caller what happened, and whether it may take effect.</summary>
internal sealed class CallFailures(IServerView contacts, SessionKeeper session, FrameCheck frames, Func<TimeSpan> clock)
{
    public RequestDiagnostics DiagnosticsOf(Call call) => contacts.Diagnostics(call.AskedAt, clock());

    // The call is not at a server.

    public void FailNotStorable(Call call, string why) =>
        FailRejected(call, Rejection.Of(RejectionReason.InvalidChange, why) with { Explanation = why });

    public void FailOverloaded(Call call, string why) => FailRejected(call, Rejection.Of(RejectionReason.Overloaded).Explain(why));

    public void FailTooLarge(Call call)
    {
        var why = $"it has {call.Payload!.Data.Length} bytes, but the servers take only "
            + $"{frames.SizeFor(call).MaxPayloadBytes}. Split it, or raise akka.remote.dot-netty.tcp.maximum-frame-size on all servers";
        FailRejected(call, Rejection.Of(RejectionReason.TooLarge).Explain(why));
    }

    /// <summary>Fails a call whose window stayed full. <paramref name="isMoving"/> says that the calls before it get answers.</summary>
    public void FailDropped(Call call, bool isMoving)
    {
        var cause = isMoving ? "the cluster is overloaded. Reduce the load, or try again later" : "the earlier requests have no answer yet";
        FailOverloaded(call, $"it was not sent, because {cause}");
    }

    /// <summary>Fails a call that has waited in vain for a server or for a session.</summary>
    public void FailUnsent(Call call)
    {
        if (session.IsNeededBy(call))
        {
            call.Rejection ??= session.OpeningRejection;
        }

        Fail(call, call.Rejection?.Explanation ?? contacts.WhyNobody ?? WhyNotSent(call));
    }

    public void FailAllForeign(Call call) =>
        FailRejected(call, Rejection.Of(RejectionReason.WrongCluster).Explain("all contact points belong to another cluster"));

    public void FailHistoryLost(Call call, string why) =>
        FailRejected(call, Rejection.Of(RejectionReason.WrongCluster).Explain(why), isFinal: true);

    // The client has stopped waiting for an answer.

    public void FailUnanswered(Call call)
    {
        var asked = call.Attempt.SentTo ?? contacts.Leader.Id?.Value ?? "the leader";
        var silence = call.Request is ServerRequest ? "does not answer" : "did not answer in time";
        var before = call.Rejection is { } rejection ? $". An earlier attempt was rejected: {rejection.Explanation}" : "";
        Fail(call, $"{asked} {silence}{before}", IndeterminateReason.TimedOut);
    }

    public void FailLeaderReplaced(Call call) =>
        Fail(call, $"the leader of term {call.Attempt.Term} was replaced before it answered", IndeterminateReason.LeadershipLost);

    public void FailStopped(Call call, bool isSent)
    {
        var unanswered = call.Request is ServerRequest ? $"{call.ContactPath} did not answer before " : "";
        Fail(call, $"{unanswered}the client was stopped", isSent ? IndeterminateReason.TimedOut : null);
    }

    // A server has answered.

    public void FailRejected(Call call, Rejection rejection, bool isFinal = false)
    {
        call.Rejection = rejection;

        // Even a final rejection speaks only for this attempt. An earlier leader may have run other code, and accepted the command.
        var earlier = call.MayBeInLog ? "an earlier attempt may have been applied, and the retry was rejected: " : "";
        Fail(call, earlier + rejection.Explanation, isFinal: isFinal);
    }

    public void FailWithoutResult(Call call, NoResultAnswer none) => call.Fail(call.Request is QueryRequest
        ? new QueryFailedException(none.Why, DiagnosticsOf(call)) { TimedOut = none.TimedOut, IsFinal = !none.TimedOut }
        : new ResultUnavailableException(none.Index, none.Why, DiagnosticsOf(call)));

    public void FailThrown(Call call, Rejection failed) => call.Fail(new CommandFailedException($"{failed.Detail}", DiagnosticsOf(call)));

    public void FailHalted(Call call, UnknownOutcome halted) => Fail(call, $"{halted.Detail}", halted.Reason);

    public void FailUncommitted(Call call, ServerId server, UnknownOutcome unknown) =>
        Fail(call, $"{server} lost its leadership before the entry was committed", unknown.Reason);

    public void FailRetryRefused(Call call) =>
        Fail(call, "an earlier attempt may have been applied, and the retry was refused because of its login or its permissions");

    public void FailSessionExpired(Call call, Rejection rejection) =>
        Fail(call, $"{rejection.Explanation}. An earlier attempt may have been applied", IndeterminateReason.SessionExpired);

    private void Fail(Call call, string why, IndeterminateReason? unknown = null, bool isFinal = false)
    {
        if (call.MayBeInLog)
        {
            unknown ??= IndeterminateReason.TimedOut;
        }

        var diagnostics = DiagnosticsOf(call);
        var rejection = call.Rejection?.Reason ?? RejectionReason.NoLeaderKnown;
        call.Fail((call, unknown) switch
        {
            // No caller awaits the request that opens a session. The commands that need the session have their own deadlines.
            ({ IsOpening: true }, _) => null,
            _ when frames.IsProbe(call) => null,
            ({ Request: ServerRequest }, _) => new ContactUnreachableException(why, diagnostics),
            ({ Request: QueryRequest }, _) => new QueryFailedException(why, diagnostics, call.Rejection?.Reason) { IsFinal = isFinal },
            ({ IsCommand: true }, { } reason) => new ProposalIndeterminateException(reason, why, diagnostics),
            ({ IsCommand: true }, null) => new ProposalRejectedException(rejection, why, diagnostics) { Detail = call.Rejection?.Detail },
            (_, { } reason) => new AdministrationIndeterminateException(reason, why, diagnostics),
            (_, null) => new AdministrationRejectedException(rejection, why, diagnostics) { Detail = call.Rejection?.Detail },
        });
    }

    private string WhyNotSent(Call call) => contacts.Leader switch
    {
        { Path: null, LastAnswer: null } => "no server has answered",
        { Path: null, WhyNotFormed: { } why } => why,
        { Path: null } => $"no leader was found. {Rejections.WhyNoLeader}",
        var leader when session.HasAskedToOpen && call.InSession is null => $"{leader.Id} did not open a session in time",
        var leader => $"{leader.Id}, the last known leader, is not responding",
    };
}
