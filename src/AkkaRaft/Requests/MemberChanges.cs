using Akka.Actor;

namespace AkkaRaft.Requests;

/// <summary>Handles membership changes. The leader asks each new member for its status before it appends the change.</summary>
internal sealed class MemberChanges(
    IActorContext context, RaftSettings settings, ServerCore server, PeerDirectory directory, PendingRequests pending, StateReports reports)
{
    private readonly Dictionary<ServerId, RaftStatus> _answers = [];
    private Dictionary<long, RaftMember> _unanswered = [];
    private ChangeMembersRequest? _probed;
    private TimeSpan _deadline;
    private long _lastProbe;

    private List<RaftMember> KnownMembers => [.. directory.Members().Where(member => member.Address.Length > 0)];

    public void Submit(ChangeMembersRequest request)
    {
        RaftMember[] candidates = [.. request.Changes.Select(MemberChecks.Candidate).OfType<RaftMember>()];
        if (candidates.Length == 0 || server.Role != RaftRole.Leader)
        {
            server.Step(new ChangeMembers(server.Now, pending.Add(request), request.Changes, request.IsForwarded));
        }
        else if (_probed is not null)
        {
            Refuse(request, RejectionReason.ChangeInProgress, "the leader is still checking the servers in an earlier membership change");
        }
        else if (candidates.Select(WhyNoAddress).OfType<string>().FirstOrDefault() is { } why)
        {
            Refuse(request, RejectionReason.InvalidChange, why);
        }
        else
        {
            var isShorter = request.ProbeTime > TimeSpan.Zero && request.ProbeTime < settings.MemberProbeTimeout;
            _deadline = server.Now + (isShorter ? request.ProbeTime : settings.MemberProbeTimeout);
            (_probed, _unanswered) = (request, candidates.ToDictionary(_ => ++_lastProbe));
            _answers.Clear();
            Probe();
        }
    }

    public void OnReview(ReviewMembers review, IActorRef finder)
    {
        if (server.Role == RaftRole.Leader && _probed is null && !pending.HasMemberChange
            && review.Found.ChangeTo(server.Configuration, review.MayJoin, review.Turn) is { } change)
        {
            Submit(new ChangeMembersRequest([change]) { Id = review.Turn, Client = finder });
        }
    }

    /// <summary>Asks the new members for their status, and keeps asking, because a node that is still starting drops messages.</summary>
    public void Probe()
    {
        var left = _deadline - server.Now;
        if (_probed is null || left <= TimeSpan.Zero || server.Role != RaftRole.Leader)
        {
            Decide();
            return;
        }

        foreach (var (id, candidate) in _unanswered)
        {
            context.ActorSelection(candidate.ContactPath).Tell(new GetStatus { Id = id }, server.Self);
        }

        var interval = settings.Protocol.ElectionTimeoutMax;
        server.StartTimer(nameof(ProbeAgain), new ProbeAgain(), left < interval ? left : interval);
    }

    /// <summary>Records a new member's status. Ignores the answer if the member is still persisting its data directory's id.</summary>
    public void OnStatus(StatusAnswer answer)
    {
        if (answer.Status is not { Incarnation: 0, Down: null } && _unanswered.Remove(answer.Id, out var candidate))
        {
            _answers[candidate.Id] = answer.Status;
        }

        if (_unanswered.Count == 0)
        {
            Decide();
        }
    }

    private string? WhyNoAddress(RaftMember candidate) => MemberChecks.WhyNoAddress(candidate, KnownMembers, directory.Protocol);

    private void Decide()
    {
        if (_probed is not { } request)
        {
            return;
        }

        _probed = null;
        var rules = Math.Max(reports.Applied.Rules, server.Protocol.UnappliedRules);
        var refusals = request.Changes.Select(
            one => MemberChecks.WhyRefused(one, _answers.GetValueOrDefault(one.Id), settings, server, rules));
        if (server.Role == RaftRole.Leader && refusals.OfType<string>().FirstOrDefault() is { } why)
        {
            Refuse(request, _unanswered.Count == 0 ? RejectionReason.InvalidChange : RejectionReason.MemberUnresponsive, why);
            return;
        }

        var changes = request.Changes.Select(one =>
            one is AddMember add && _answers.TryGetValue(add.Id, out var status) ? add with { Incarnation = status.Incarnation } : one);

        // A new member has no configured addresses for the others, so the log must contain them all.
        var missingAddresses =
            from member in request.Changes.Any(one => one is AddMember) ? KnownMembers : []
            where !server.Configuration.Addresses.ContainsKey(member.Id) && request.Changes.All(one => one.Id != member.Id)
            select new MoveMember(member.Id, member.Address);
        server.Step(new ChangeMembers(server.Now, pending.Add(request), [.. changes, .. missingAddresses], request.IsForwarded));
    }

    private void Refuse(ChangeMembersRequest request, RejectionReason reason, string detail)
    {
        server.Log.RefusedMemberChange(server.CurrentTerm, detail);
        pending.Refuse(request, reason, detail);
        pending.Flush();
    }
}

internal sealed record ProbeAgain;
