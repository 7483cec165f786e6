using Akka.Actor;

namespace AkkaRaft.Requests;

/// <summary>Handles membership changes. The leader probes a new member before it appends the change.</summary>
internal sealed class MemberChanges(
    RaftSettings settings,
    IServerPort server,
    PeerDirectory directory,
    ClientReplies replies,
    RequestForwarder forwarder,
    RaftServerLogger log,
    Func<string, ICanTell> select)
{
    private readonly Dictionary<RequestId, PendingMemberChange> _pending = [];
    private MemberInspection? _inspection;
    private long _lastProbe;

    public void Submit(ChangeMembersRequest request, IActorRef client)
    {
        var change = new PendingMemberChange(client, request.Id, request.Changes, request.Forwarding is not null);
        var id = server.NextRequest();
        _pending.Add(id, change);
        RaftMember[] candidates = [.. change.Changes.Select(MemberChecks.Candidate).OfType<RaftMember>()];
        if (candidates.Length == 0 || server.Role != RaftRole.Leader)
        {
            server.Step(new ChangeMembers(server.Now, id, change.Changes, change.Forwarded));
        }
        else if (_inspection is not null)
        {
            Refuse(id, RejectionReason.ChangeInProgress, "the candidates of another change are being checked");
        }
        else if (candidates.Select(WhyNoAddress).FirstOrDefault(why => why is not null) is { } why)
        {
            Refuse(id, RejectionReason.InvalidChange, why);
        }
        else
        {
            var time = request.ProbeTime > TimeSpan.Zero && request.ProbeTime < settings.MemberProbeTimeout
                ? request.ProbeTime
                : settings.MemberProbeTimeout;
            _inspection = new MemberInspection(id, candidates.ToDictionary(_ => ++_lastProbe), server.Now + time);
            Probe(_inspection);
        }
    }

    public void OnReview(ReviewMembers review, IActorRef finder)
    {
        if (server.Role == RaftRole.Leader && _pending.Count == 0
            && review.Found.ChangeTo(server.Configuration, review.MayJoin, review.Turn) is { } change)
        {
            Submit(new ChangeMembersRequest(null, review.Turn, [change]), finder);
        }
    }

    public PendingMemberChange? Remove(RequestId id) => _pending.Remove(id, out var change) ? change : null;

    public bool Forward(RequestId id, ServerId leader)
    {
        if (Remove(id) is not { } change)
        {
            return false;
        }

        forwarder.Forward(leader, change.Client, forwarding => new ChangeMembersRequest(forwarding, change.Id, change.Changes));
        return true;
    }

    public void OnProbeAgain(ProbeAgain again)
    {
        if (_inspection is not { } inspection || inspection.Request != again.Request)
        {
            return;
        }

        if (server.Now >= inspection.Deadline || server.Role != RaftRole.Leader)
        {
            End(inspection);
        }
        else
        {
            Probe(inspection);
        }
    }

    public void OnProbeAnswer(MemberProbeAnswer answer)
    {
        if (_inspection is { } inspection && inspection.Accept(answer) && inspection.IsComplete)
        {
            End(inspection);
        }
    }

    private string? WhyNoAddress(RaftMember candidate) => MemberChecks.WhyNoAddress(candidate, [.. KnownMembers(server.Configuration)]);

    /// <summary>Probes are repeated, because a node that is still starting drops them.</summary>
    private void Probe(MemberInspection inspection)
    {
        foreach (var (number, candidate) in inspection.Unanswered)
        {
            select(candidate.ContactPath).Tell(new MemberProbe(number), server.Self);
        }

        var left = inspection.Deadline - server.Now;
        var wait = left < settings.Protocol.ElectionTimeoutMax ? left : settings.Protocol.ElectionTimeoutMax;
        server.StartTimer(nameof(ProbeAgain), new ProbeAgain(inspection.Request), wait);
    }

    private void End(MemberInspection inspection)
    {
        _inspection = null;
        var change = _pending[inspection.Request];
        if (WhyRefused(change, inspection) is { } why)
        {
            var reason = inspection.IsComplete ? RejectionReason.InvalidChange : RejectionReason.MemberUnresponsive;
            Refuse(inspection.Request, reason, why);
            return;
        }

        MemberChange[] named = [.. change.Changes.Select(one =>
            one is AddMember add && inspection.AnswerOf(add.Id) is { } answer ? add with { Incarnation = answer.Incarnation } : one)];
        MemberChange[] all = [.. named, .. MissingAddresses(named)];
        server.Step(new ChangeMembers(server.Now, inspection.Request, all, change.Forwarded));
    }

    private string? WhyRefused(PendingMemberChange change, MemberInspection inspection)
    {
        if (server.Role != RaftRole.Leader)
        {
            return null;
        }

        var status = server.Status();
        return change.Changes.Where(one => MemberChecks.Candidate(one) is not null)
            .Select(one => MemberChecks.WhyRefused(one, inspection.AnswerOf(one.Id), settings.ClusterId, status))
            .FirstOrDefault(why => why is not null);
    }

    /// <summary>A new member has no configured addresses for the others, so the log must contain them all.</summary>
    private IEnumerable<MemberChange> MissingAddresses(MemberChange[] changes)
    {
        var configuration = server.Configuration;
        return changes.Any(change => change is AddMember)
            ? from member in KnownMembers(configuration)
              where !configuration.Addresses.ContainsKey(member.Id)
                  && !Array.Exists(changes, change => change.Id == member.Id)
              select new MoveMember(member.Id, member.Address)
            : [];
    }

    private IEnumerable<RaftMember> KnownMembers(ClusterConfiguration configuration) =>
        directory.Members(configuration).Where(member => member.Address.Length > 0);

    private void Refuse(RequestId id, RejectionReason reason, string detail)
    {
        _pending.Remove(id, out var change);
        log.RefusedMemberChange(server.CurrentTerm, detail);
        replies.Refuse(change!.Client, change.Id, reason, detail);
        replies.Flush();
    }
}

internal sealed record ProbeAgain(RequestId Request);
