using Akka.Actor;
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

    /// <summary>The round that last asked for versions. Earlier reports do not count: a member may have been downgraded since.</summary>
    private long? _rulesRound;

    /// <summary>Whether a decision waits for the members' reports, or could be made if they all supported it.</summary>
    public bool IsOpen =>
        _pending is not null || (server.Role == RaftRole.Leader && reports.LatestRulesVersion > reports.Applied.RulesVersion);

    public IReadOnlyList<RaftInput> Submit(ProposeRequest request)
    {
        if (server.Role != RaftRole.Leader)
        {
            ForwardOrRefuse(request);
            return [];
        }

        if (request.Entry is CompareStates)
        {
            return [ProposalOf(request)];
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
            _rulesRound = reports.Round;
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
        // A link between nodes cannot carry the answer to a forwarded request. The server's own requests need none.
        var mayForward = !request.IsForwarded && (settings.Group is null || request.Client.IsNobody());
        if (server.Leader is { } leader && mayForward)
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
        if (_rulesRound is not { } since || server.Role != RaftRole.Leader)
        {
            return [];
        }

        // A silent member counts as version 0, which blocks the activation.
        var supported = server.Configuration.Members.Min(member => reports.Of(member, since)?.LatestRulesVersion ?? 0);
        if (supported <= reports.Applied.RulesVersion)
        {
            return [];
        }

        _rulesRound = null;
        return [ProposalOf(new ProposeRequest(new ActivateRules(supported)))];
    }

    private IReadOnlyList<RaftInput> DecidePending()
    {
        if (_pending is not { } decision)
        {
            return [];
        }

        var silent = reports.OtherMembers.Where(member => reports.Of(member, decision.Round) is null).ToList();
        if (silent.Count > 0 && server.Now - decision.AskedAt < StateReports.Interval)
        {
            return [];
        }

        _pending = null;
        var missing = string.Join(", ", silent);
        var why = silent.Count > 0
            ? $"every member must agree, but there is no answer from {missing}: start or remove {missing} first"
            : FirstObjection(decision.Request.Entry);
        if (why is not null)
        {
            Refuse(decision.Request, RejectionReason.InvalidChange, why);
            return [];
        }

        return [ProposalOf(decision.Request)];
    }

    /// <summary>Call this only when every member has reported.</summary>
    private string? FirstObjection(EntryPayload decision) =>
        server.Configuration.Members.Select(member => ObjectionTo(decision, reports.Of(member)!)).OfType<string>().FirstOrDefault();

    private string? ObjectionTo(EntryPayload decision, StateReport report) => decision switch
    {
        SkipEntry skip => ObjectionToSkip(skip.Skipped, report),
        ActivateRules rules => ObjectionToActivation(rules.Version, report),
        _ => null,
    };

    private static string? ObjectionToSkip(LogIndex entry, StateReport report)
    {
        var member = report.Route.From;
        if (report.FailedAt != LogIndex.Zero)
        {
            return report.FailedAt == entry ? null : $"{member} failed at entry {report.FailedAt}, not {entry}";
        }

        return report.LastApplied >= entry
            ? $"{member} has applied entry {entry}, so it cannot be skipped; deploy the same code on the failed servers"
            : $"{member} has not reached entry {entry}: it has applied up to {report.LastApplied}";
    }

    private string? ObjectionToActivation(int version, StateReport report)
    {
        var active = reports.Applied.RulesVersion;
        if (version < active)
        {
            return $"version {active} of the rules is already active, and an activation cannot be undone";
        }

        var supported = report.LatestRulesVersion;
        if (version > supported)
        {
            return $"{report.Route.From} supports only version {supported} of the rules: deploy code with version {version} there first";
        }

        return null;
    }

    /// <summary>The proposal counts as forwarded, so that it is not passed to another leader, which has not checked it.</summary>
    private Propose ProposalOf(ProposeRequest request) =>
        new(server.Now, [new Proposal(requests.Add(request), request.Entry, Forwarded: true) { Time = TimeFor(request) }]);

    /// <summary>A migration may start timers.</summary>
    private DateTime TimeFor(ProposeRequest request) => request.Entry is ActivateRules ? server.EntryTime : default;

    private void Refuse(ProposeRequest request, RejectionReason reason, string? detail)
    {
        requests.Refuse(request, reason, detail);
        requests.Flush();
    }

    /// <summary>A request that waits for the members' reports of a round.</summary>
    private sealed record OpenDecision(ProposeRequest Request, TimeSpan AskedAt, long Round);
}
