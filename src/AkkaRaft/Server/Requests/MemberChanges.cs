using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Messages;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>A leader's changes of members. It asks each new member for its status before it appends the change.</summary>
/// <remarks>The leader asks, because the operator's machine may reach an address that the cluster cannot.</remarks>
internal sealed class MemberChanges(
    IActorContext context, ServerSetup setup, ServerContext server, IPeerDirectory directory, PendingRequests pending)
{
    private readonly Dictionary<ServerId, RaftStatus> _answers = [];
    private readonly Dictionary<long, RaftMember> _unanswered = [];
    private PendingRequest? _probed;
    private TimeSpan _deadline;
    private long _lastProbe;

    private List<RaftMember> KnownMembers => [.. directory.Members().Where(member => member.Address.Length > 0)];

    public IReadOnlyList<RaftInput> Handle(IMembershipMessage message, IActorRef sender) => message switch
    {
        StatusAnswer answer => OnStatus(answer),
        ReviewMembers review => OnReview(review, sender),
        _ => Probe(),
    };

    /// <summary>Stops asking the new members. Returns the change that was waiting for them, if any.</summary>
    public IReadOnlyList<PendingRequest> Abandon()
    {
        var request = _probed;
        _probed = null;
        return request is null ? [] : [request];
    }

    public IReadOnlyList<RaftInput> Submit(PendingRequest request)
    {
        var (changes, probeTime) = (ChangeMembersRequest)request.Message;

        // A region's node adds members only on nodes that are up, so it needs no probe.
        RaftMember[] candidates = [.. changes.Select(MemberChecks.Candidate).OfType<RaftMember>()];
        if (candidates.Length == 0 || setup.Replica is not null)
        {
            return [new ChangeMembers(server.Now, pending.Submit(request), changes, request.IsForwarded)];
        }

        if (_probed is not null)
        {
            Refuse(request, RejectionReason.ChangeInProgress, "the leader is still checking the servers in an earlier membership change");
            return [];
        }

        if (candidates.Select(WhyNoAddress).OfType<string>().FirstOrDefault() is { } why)
        {
            Refuse(request, RejectionReason.InvalidChange, why);
            return [];
        }

        var isShorter = probeTime > TimeSpan.Zero && probeTime < setup.Settings.MemberProbeTimeout;
        _deadline = server.Now + (isShorter ? probeTime : setup.Settings.MemberProbeTimeout);
        _probed = request;
        _answers.Clear();
        _unanswered.Clear();
        foreach (var candidate in candidates)
        {
            _lastProbe++;
            _unanswered.Add(_lastProbe, candidate);
        }

        return Probe();
    }

    /// <summary>Submits the next change that discovery calls for, if no other change is in progress.</summary>
    private IReadOnlyList<RaftInput> OnReview(ReviewMembers review, IActorRef finder)
    {
        if (_probed is not null || server.Protocol.IsChangingMembers)
        {
            return [];
        }

        var change = review.Found.ChangeTo(server.Protocol.Configuration, review.Turn);
        return change is null ? [] : Submit(new PendingRequest(new ChangeMembersRequest([change]) { Id = review.Turn }, finder));
    }

    /// <summary>Asks the new members for their status, and keeps asking, because a node that is still starting drops messages.</summary>
    private IReadOnlyList<RaftInput> Probe()
    {
        var left = _deadline - server.Now;
        if (_probed is null || left <= TimeSpan.Zero)
        {
            return Decide();
        }

        foreach (var (id, candidate) in _unanswered)
        {
            context.ActorSelection(candidate.ContactPath).Tell(new GetStatus { Id = id }, server.Self);
        }

        var interval = setup.Settings.Protocol.ElectionTimeoutMax;
        server.StartTimer(nameof(ProbeAgain), new ProbeAgain(), left < interval ? left : interval);
        return [];
    }

    /// <summary>Records a new member's status. Ignores the answer if the member is still persisting its data directory's id.</summary>
    private IReadOnlyList<RaftInput> OnStatus(StatusAnswer answer)
    {
        if (answer.Status is not { Incarnation: 0, DownReason: null } && _unanswered.Remove(answer.Id, out var candidate))
        {
            _answers[candidate.Id] = answer.Status;
        }

        return _unanswered.Count == 0 ? Decide() : [];
    }

    private string? WhyNoAddress(RaftMember candidate) =>
        MemberChecks.WhyNoAddress(candidate, KnownMembers, ((ExtendedActorSystem)context.System).Provider.DefaultAddress.Protocol);

    private IReadOnlyList<RaftInput> Decide()
    {
        if (_probed is not { } request)
        {
            return [];
        }

        _probed = null;
        var requested = ((ChangeMembersRequest)request.Message).Changes;
        var version = Math.Max(server.Protocol.State.StateMachineVersion, server.Protocol.UnappliedVersion);
        var refusals = requested.Select(
            one => MemberChecks.WhyRefused(one, _answers.GetValueOrDefault(one.Id), setup.Settings, server, version));
        if (refusals.OfType<string>().FirstOrDefault() is { } why)
        {
            var detail = DialResults.Append(why, DialResults.Of(context.System).Explain(_unanswered.Values.Select(each => each.Node)));
            Refuse(request, _unanswered.Count == 0 ? RejectionReason.InvalidChange : RejectionReason.MemberUnresponsive, detail);
            return [];
        }

        var changes = requested.Select(one =>
            one is AddMember add && _answers.TryGetValue(add.Id, out var status) ? add with { Incarnation = status.Incarnation } : one);

        // A new member has no configured addresses for the others, so the log must contain them all.
        var missingAddresses =
            from member in requested.Any(one => one is AddMember) ? KnownMembers : []
            where !server.Protocol.Configuration.Addresses.ContainsKey(member.Id) && requested.All(one => one.Id != member.Id)
            select new UpdateMember(member.Id, member.Address);
        return [new ChangeMembers(server.Now, pending.Submit(request), [.. changes, .. missingAddresses], request.IsForwarded)];
    }

    private void Refuse(PendingRequest request, RejectionReason reason, string detail)
    {
        server.Logger.RefusedMemberChange(server.CurrentTerm, detail);
        pending.Reject(request, reason, detail);
        pending.Flush();
    }
}

internal sealed record ProbeAgain : IMembershipMessage;
