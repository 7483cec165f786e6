using Akka.Actor;

namespace AkkaRaft.Requests;

/// <summary>Handles membership changes. The leader probes a new member before it appends the change.</summary>
internal sealed class MemberChanges(
    IActorContext context, RaftSettings settings, ServerCore server, PeerDirectory directory, PendingRequests pending)
{
    private MemberInspection? _inspection;
    private long _lastProbe;

    public void Submit(ChangeMembersRequest request, IActorRef client)
    {
        var change = new PendingMemberChange(client, request.Id, request.Changes, request.Forwarding is not null);
        RaftMember[] candidates = [.. change.Changes.Select(MemberChecks.Candidate).OfType<RaftMember>()];
        if (candidates.Length == 0 || server.Role != RaftRole.Leader)
        {
            server.Step(new ChangeMembers(server.Now, pending.Add(change), change.Changes, change.Forwarded));
        }
        else if (_inspection is not null)
        {
            Refuse(change, RejectionReason.ChangeInProgress, "the candidates of another change are being checked");
        }
        else if (candidates.Select(WhyNoAddress).FirstOrDefault(why => why is not null) is { } why)
        {
            Refuse(change, RejectionReason.InvalidChange, why);
        }
        else
        {
            var time = request.ProbeTime > TimeSpan.Zero && request.ProbeTime < settings.MemberProbeTimeout
                ? request.ProbeTime
                : settings.MemberProbeTimeout;
            _inspection = new MemberInspection(change, candidates.ToDictionary(_ => ++_lastProbe), server.Now + time);
            Probe(_inspection);
        }
    }

    public void OnReview(ReviewMembers review, IActorRef finder)
    {
        if (server.Role == RaftRole.Leader && _inspection is null && !pending.HasMemberChange
            && review.Found.ChangeTo(server.Configuration, review.MayJoin, review.Turn) is { } change)
        {
            Submit(new ChangeMembersRequest(null, review.Turn, [change]), finder);
        }
    }

    public void OnProbeAgain()
    {
        if (_inspection is not { } inspection)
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

    private string? WhyNoAddress(RaftMember candidate) => MemberChecks.WhyNoAddress(candidate, [.. KnownMembers()]);

    /// <summary>Probes are repeated, because a node that is still starting drops them.</summary>
    private void Probe(MemberInspection inspection)
    {
        foreach (var (number, candidate) in inspection.Unanswered)
        {
            context.ActorSelection(candidate.ContactPath).Tell(new MemberProbe(number), server.Self);
        }

        var left = inspection.Deadline - server.Now;
        var wait = left < settings.Protocol.ElectionTimeoutMax ? left : settings.Protocol.ElectionTimeoutMax;
        server.StartTimer(nameof(ProbeAgain), new ProbeAgain(), wait);
    }

    private void End(MemberInspection inspection)
    {
        _inspection = null;
        var change = inspection.Change;
        if (WhyRefused(change, inspection) is { } why)
        {
            var reason = inspection.IsComplete ? RejectionReason.InvalidChange : RejectionReason.MemberUnresponsive;
            Refuse(change, reason, why);
            return;
        }

        MemberChange[] named = [.. change.Changes.Select(one =>
            one is AddMember add && inspection.AnswerOf(add.Id) is { } answer ? add with { Incarnation = answer.Incarnation } : one)];
        MemberChange[] all = [.. named, .. MissingAddresses(named)];
        server.Step(new ChangeMembers(server.Now, pending.Add(change), all, change.Forwarded));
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
            ? from member in KnownMembers()
              where !configuration.Addresses.ContainsKey(member.Id)
                  && !Array.Exists(changes, change => change.Id == member.Id)
              select new MoveMember(member.Id, member.Address)
            : [];
    }

    private IEnumerable<RaftMember> KnownMembers() => directory.Members().Where(member => member.Address.Length > 0);

    private void Refuse(PendingMemberChange change, RejectionReason reason, string detail)
    {
        server.Log.RefusedMemberChange(server.CurrentTerm, detail);
        pending.Refuse(change.Client, change.Id, reason, detail);
        pending.Flush();
    }
}

internal sealed record ProbeAgain;
