using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Server.StateMachine;

namespace AkkaRaft.Server.Requests;

/// <summary>
/// Proposes SkipEntry, ActivateRules and CompareStates entries. Before a skip, the leader checks that every member failed to apply the
/// entry. Before an activation, it checks that every member supports the version.
/// </summary>
internal sealed class StateMachineDecisions(RaftSettings settings, ServerContext server, StateReports reports, PendingRequests requests)
{
    private OpenDecision? _pending;

    /// <summary>The last round that asked members for their rule versions. Older reports are ignored, in case of a downgrade.</summary>
    private long? _askedForRules;

    public IReadOnlyList<RaftInput> Submit(ProposeRequest request)
    {
        if (server.Role != RaftRole.Leader)
        {
            ForwardOrRefuse(request);
            return [];
        }

        if (request.Entry is CompareStates)
        {
            return [Propose(request)];
        }

        if (_pending is not null)
        {
            Refuse(request, RejectionReason.ChangeInProgress, "the leader is still checking an earlier skip or activate request");
            return [];
        }

        reports.Exchange();
        _pending = new OpenDecision(request, server.Now, reports.Round);
        return Review();
    }

    public IReadOnlyList<RaftInput> OnTick()
    {
        var couldActivate = server.Role == RaftRole.Leader && reports.IsCurrent && reports.FailedAt == LogIndex.Zero;
        if (settings.ActivateRules && couldActivate && reports.LatestRulesVersion > reports.Applied.RulesVersion)
        {
            reports.Exchange();
            _askedForRules = reports.Round;
        }

        return Review();
    }

    /// <summary>Returns the proposals that the members' reports now allow.</summary>
    public IReadOnlyList<RaftInput> Review()
    {
        List<RaftInput> inputs = [];
        inputs.AddRange(ActivateIfSupported());
        inputs.AddRange(DecidePending());
        return inputs;
    }

    private void ForwardOrRefuse(ProposeRequest request)
    {
        if (server.Leader is { } leader && !request.IsForwarded)
        {
            requests.Forward(request, leader);
            requests.Flush();
        }
        else
        {
            Refuse(request, server.Leader is null ? RejectionReason.NoLeaderKnown : RejectionReason.NotLeader, null);
        }
    }

    private IReadOnlyList<RaftInput> ActivateIfSupported()
    {
        if (_askedForRules is not { } since || server.Role != RaftRole.Leader)
        {
            return [];
        }

        var supported = server.Configuration.Members.Min(member => reports.Of(member, since)?.LatestRulesVersion ?? 0);
        if (supported <= reports.Applied.RulesVersion)
        {
            return [];
        }

        _askedForRules = null;
        return [Propose(new ProposeRequest(new ActivateRules(supported)))];
    }

    private IReadOnlyList<RaftInput> DecidePending()
    {
        if (_pending is not { } decision)
        {
            return [];
        }

        var missing = string.Join(", ", reports.OtherMembers.Where(member => reports.Of(member, decision.Round) is null));
        if (missing.Length > 0 && server.Now - decision.AskedAt < StateReports.Interval)
        {
            return [];
        }

        _pending = null;
        var why = missing.Length > 0
            ? $"every member must agree, but there is no answer from {missing}: start or remove {missing} first"
            : FirstObjection(decision.Request.Entry);
        if (why is not null)
        {
            Refuse(decision.Request, RejectionReason.InvalidChange, why);
            return [];
        }

        return [Propose(decision.Request)];
    }

    private string? FirstObjection(EntryPayload decision) =>
        server.Configuration.Members.Select(member => WhyNot(decision, reports.Of(member)!)).OfType<string>().FirstOrDefault();

    private string? WhyNot(EntryPayload decision, StateReport report) => (decision, report.Route.From) switch
    {
        (SkipEntry skip, var member) when report.FailedAt != LogIndex.Zero =>
            report.FailedAt == skip.Skipped ? null : $"{member} failed at entry {report.FailedAt}, not {skip.Skipped}",
        (SkipEntry skip, var member) => report.LastApplied >= skip.Skipped
            ? $"{member} has applied entry {skip.Skipped}, so it cannot be skipped; deploy the same code on the failed servers"
            : $"{member} has not reached entry {skip.Skipped}: it has applied up to {report.LastApplied}",
        (ActivateRules rules, _) when rules.Version < reports.Applied.RulesVersion =>
            $"version {reports.Applied.RulesVersion} of the rules is already active, and an activation cannot be undone",
        (ActivateRules rules, var member) when rules.Version > report.LatestRulesVersion =>
            $"{member} supports only version {report.LatestRulesVersion} of the rules:"
            + $" deploy code with version {rules.Version} there first",
        _ => null,
    };

    /// <summary>The proposal counts as forwarded, so that it is not passed to another leader, which has not checked it.</summary>
    private Propose Propose(ProposeRequest request) =>
        new(server.Now, [new Proposal(requests.Add(request), request.Entry, Forwarded: true)]);

    private void Refuse(ProposeRequest request, RejectionReason reason, string? detail)
    {
        requests.Refuse(request, reason, detail);
        requests.Flush();
    }

    /// <summary>A request that waits for the members' reports of a round.</summary>
    private sealed record OpenDecision(ProposeRequest Request, TimeSpan AskedAt, long Round);
}
