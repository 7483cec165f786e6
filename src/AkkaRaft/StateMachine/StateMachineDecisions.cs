namespace AkkaRaft.StateMachine;

/// <summary>
/// Proposes SkipEntry, ActivateRules and CompareStates entries. Before a skip, the leader checks that every member failed to apply the
/// entry. Before an activation, it checks that every member supports the version.
/// </summary>
internal sealed class StateMachineDecisions(RaftSettings settings, ServerCore server, StateReports reports, PendingRequests requests)
{
    private (ProposeRequest Request, TimeSpan AskedAt, long Round)? _pending;

    /// <summary>The last round that asked members for their rule versions. Older reports are ignored, in case of a downgrade.</summary>
    private long? _askedForRules;

    public void Submit(ProposeRequest request)
    {
        if (server.Role != RaftRole.Leader)
        {
            if (server.Leader is { } leader && !request.IsForwarded)
            {
                requests.Forward(request, leader);
                requests.Flush();
                return;
            }

            Refuse(request, server.Leader is null ? RejectionReason.NoLeaderKnown : RejectionReason.NotLeader, null);
        }
        else if (request.Entry is CompareStates)
        {
            Propose(request);
        }
        else if (_pending is not null)
        {
            Refuse(request, RejectionReason.ChangeInProgress, "the leader is still checking an earlier skip or activate request");
        }
        else
        {
            reports.Exchange();
            _pending = (request, server.Now, reports.Round);
            Review();
        }
    }

    public void OnTick()
    {
        if (settings.ActivateRules && server.Role == RaftRole.Leader && reports.IsCurrent && reports.FailedAt == LogIndex.Zero
            && reports.LatestRules > reports.Applied.Rules)
        {
            reports.Exchange();
            _askedForRules = reports.Round;
        }

        Review();
    }

    public void Review()
    {
        if (_askedForRules is { } since && server.Role == RaftRole.Leader
            && server.Configuration.Members.Min(member => reports.Of(member, since)?.LatestRules ?? 0) is var supported
            && supported > reports.Applied.Rules)
        {
            _askedForRules = null;
            Propose(new ProposeRequest(new ActivateRules(supported)));
        }

        if (_pending is var (request, askedAt, round))
        {
            Decide(request, askedAt, round);
        }
    }

    private void Decide(ProposeRequest request, TimeSpan askedAt, long round)
    {
        var missing = string.Join(", ", reports.OtherMembers.Where(member => reports.Of(member, round) is null));
        if (missing.Length > 0 && server.Now - askedAt < StateMachineDriver.Interval)
        {
            return;
        }

        _pending = null;
        var why = missing.Length > 0
            ? $"every member must agree, but there is no answer from {missing}: start or remove {missing} first"
            : server.Configuration.Members.Select(member => WhyNot(request.Entry, reports.Of(member)!))
                .OfType<string>().FirstOrDefault();
        if (why is null)
        {
            Propose(request);
        }
        else
        {
            Refuse(request, RejectionReason.InvalidChange, why);
        }
    }

    private string? WhyNot(EntryPayload decision, StateReport report) => (decision, report.Route.From) switch
    {
        (SkipEntry skip, var member) when report.FailedAt != LogIndex.Zero =>
            report.FailedAt == skip.Skipped ? null : $"{member} failed at entry {report.FailedAt}, not {skip.Skipped}",
        (SkipEntry skip, var member) => report.LastApplied >= skip.Skipped
            ? $"{member} has applied entry {skip.Skipped}, so it cannot be skipped; deploy the same code on the failed servers"
            : $"{member} has not reached entry {skip.Skipped}: it has applied up to {report.LastApplied}",
        (ActivateRules rules, _) when rules.Version < reports.Applied.Rules =>
            $"version {reports.Applied.Rules} of the rules is already active, and an activation cannot be undone",
        (ActivateRules rules, var member) when rules.Version > report.LatestRules =>
            $"{member} supports only version {report.LatestRules} of the rules: deploy code with version {rules.Version} there first",
        _ => null,
    };

    private void Propose(ProposeRequest request) =>
        server.Step(new Propose(server.Now, [new Proposal(requests.Add(request), request.Entry, Forwarded: true)]));

    private void Refuse(ProposeRequest request, RejectionReason reason, string? detail)
    {
        requests.Refuse(request, reason, detail);
        requests.Flush();
    }
}
