using System.Runtime.Serialization;

namespace AkkaRaft.Requests;

/// <summary>Keeps commands that cannot be applied out of the leader's log.</summary>
internal sealed class ProposalValidator(RaftSettings settings, ServerCore server, StateMachineFactory stateMachines, StateReports reports)
{
    /// <summary>Returns null for oversized proposals and on followers: the core rejects or forwards those.</summary>
    public (RejectionReason Reason, string? Detail)? WhyRejected(ClientRequest request, out object? decoded)
    {
        decoded = null;
        var payload = request.Payload;
        if (server.Role != RaftRole.Leader || payload.Data.Length > settings.Protocol.MaxCommandBytes)
        {
            return null;
        }

        if (reports.Failure is { } failure)
        {
            return (RejectionReason.StateMachineFailed, failure.ToString());
        }

        if (request.Session is SessionOpening or SessionClosing)
        {
            return null;
        }

        try
        {
            decoded = stateMachines.DecodeCommand(payload.SerializerId, payload.Manifest, payload.Data);
            return WhyRejected(decoded);
        }
        catch (SerializationException cause)
        {
            return (cause is UnknownTypeException ? RejectionReason.InvalidCommand : RejectionReason.Unreadable, FailureText.Of(cause));
        }
        catch (Exception cause)
        {
            // This runs in the leader's actor, which must not stop because of a user's mistake.
            return (RejectionReason.InvalidCommand, $"checking {decoded?.GetType()} failed: {cause.GetType()}: {FailureText.Of(cause)}");
        }
    }

    private (RejectionReason Reason, string? Detail)? WhyRejected(object command)
    {
        if (stateMachines.Accepts(command).Reason is { } reason)
        {
            return (RejectionReason.InvalidCommand, FailureText.Shortened(reason));
        }

        // The first commands of a new cluster wait for the latest rules, and a new leader must first find out which rules are active.
        var (required, active) = (stateMachines.RulesFor(command), reports.Applied.Rules);
        var isNew = reports.Applied.LastCommand == LogIndex.Zero && server.Now - server.RoleSince < StateMachineDriver.Interval;
        if ((isNew && settings.ActivateRules && stateMachines.LatestRules > active) || (required > active && !reports.IsCurrent))
        {
            return (RejectionReason.LeaderNotReady, null);
        }

        return required > active
            ? (RejectionReason.InvalidCommand,
                $"{command.GetType().Name} requires version {required} of the state machine's rules, but version {active} is active")
            : null;
    }
}
