using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Identity;

/// <summary>
/// Forms a cluster exactly once. Each new cluster starts a history, which is a log with a unique id. A server that has no history yet polls
/// all configured members. If none of them has a history and their member lists match, one server, the founder, starts it. The founder is
/// the server with restored data, or else the first by name. If some member already has a history, the server waits for that cluster's
/// leader to admit it.
/// </summary>
/// <remarks>
/// Only one history can start among the configured members: each confirms one founder, and a member with a history confirms none. But the
/// list may be outdated, because a cluster can grow. So a server first listens, and a message from any server with a history blocks it.
/// All of that proves nothing if every member has lost its data, so the founder may also need an operator's order. Any member can take it.
/// </remarks>
internal sealed class ClusterFormation(ServerState state, ServerIdentity identity, IReadOnlyList<ServerId> members)
{
    /// <summary>How many servers with a history are remembered. Limited because any process can claim to have one.</summary>
    private const int MaxFound = 64;

    private readonly Dictionary<ServerId, Confirmation> _confirmations = [];
    private readonly Dictionary<ServerId, HistoryFound> _found = [];
    private IReadOnlyList<ServerId> _absent = [];
    private TimeSpan _orderEndsAt;
    private long _orderedFounder;

    private FormationStatus? _reported;

    private readonly record struct Confirmation(JoinRequest Request, long Incarnation, int LatestFormat, TimeSpan At);

    /// <summary>Whether this server has a log, but no history yet. Its indexes then mean nothing to any other server.</summary>
    public bool HoldsRestoredData => IsWaiting && !state.History.IsNew;

    private bool IsWaiting => state.History.Id == 0 && members.Count > 0;

    /// <summary>Whether this server has listened for long enough, and has found no cluster.</summary>
    private bool KnowsOfNoCluster => _found.Count == 0 && state.Now >= ListensUntil;

    private TimeSpan ListensUntil => state.Term.StartedAt + state.Options.ListenBeforeForming;

    /// <summary>How long a member's answer or an operator's order counts. Both are repeated for as long as they hold.</summary>
    private TimeSpan Validity => 2 * state.Options.ElectionTimeoutMax;

    /// <summary>Whether this server has an order. It names one data directory as the founder, so it cannot form two clusters.</summary>
    private bool HasOrder => state.Now < _orderEndsAt && _orderedFounder == FounderIncarnation;

    /// <summary>The members that an operator has excluded here. A server that needs an order forgets them with that order.</summary>
    private IReadOnlyList<ServerId> Absent => state.Now < _orderEndsAt || !state.Options.NeedsOrderToForm ? _absent : [];

    /// <summary>Whether an order is needed, and no member has one. With restored data, only its holder knows who asked for that.</summary>
    private bool NeedsOperator => (Restored.Any() ? Restored : Participants).Any(NeedsOrder) && !Participants.Any(IsOrdered);

    /// <summary>The members that must confirm the founder: all except the unresponsive ones that an operator has excluded.</summary>
    private IEnumerable<ServerId> Participants
    {
        get
        {
            var absent = _confirmations.Where(pair => IsConfirmed(pair.Key))
                .SelectMany(pair => pair.Value.Request.Absent)
                .Concat(Absent)
                .Where(member => member != state.Id && !IsConfirmed(member))
                .ToHashSet();
            return members.Where(member => !absent.Contains(member));
        }
    }

    private IEnumerable<ServerId> Restored => Participants.Where(member =>
        member == state.Id ? !state.History.IsNew : _confirmations.GetValueOrDefault(member).Request?.LastLogIndex > LogIndex.Zero);

    /// <summary>The member that should start the history, or null if several members have restored data.</summary>
    private ServerId? Founder => Restored.Count() > 1 ? null : Restored.Concat(Participants).First();

    private long FounderIncarnation => Founder switch
    {
        null => 0,
        { } founder when founder == state.Id => identity.Incarnation,
        { } founder => _confirmations.GetValueOrDefault(founder).Incarnation,
    };

    public FormationStatus? Status()
    {
        if (!IsWaiting)
        {
            return null;
        }

        return new FormationStatus(
            [.. Participants.Where(member => member != state.Id && !IsConfirmed(member) && !_found.ContainsKey(member))],
            [.. Participants.Where(member => IsConfirmed(member) && !Agrees(_confirmations[member].Request))],
            [.. Restored],
            [.. _found.Values.OrderBy(found => found.Member)])
        {
            NeedsOperator = NeedsOperator && _found.Count == 0,
        };
    }

    /// <summary>Polls the members. Returns false if this server is not forming a cluster.</summary>
    public bool Continue()
    {
        if (!IsWaiting)
        {
            return false;
        }

        foreach (var member in members.Where(member => member != state.Id))
        {
            Ask(member);
        }

        // Poll again as soon as the listening ends, because only then can this server confirm a founder.
        var nextPoll = state.Now + (state.Options.ElectionTimeoutMin / 2);
        state.Timer.SetDeadline(state.Now < ListensUntil && ListensUntil < nextPoll ? ListensUntil : nextPoll);
        BeginIfConfirmed();
        Report();
        return true;
    }

    public void OnFormCluster(FormCluster form)
    {
        if (WhyNotForm(form.Absent) is null)
        {
            _absent = form.Absent;
            _orderEndsAt = state.Now + Validity;
            _orderedFounder = FounderIncarnation;
            Continue();
        }
    }

    public string? WhyNotForm(IReadOnlyList<ServerId> absent)
    {
        if (!IsWaiting)
        {
            return $"{state.Id} is not waiting to form a cluster";
        }

        if (_found.Values.FirstOrDefault() is { } found)
        {
            return $"{found.Member} has the cluster's data, and a new cluster would start without it";
        }

        if (absent.Except(members).Any() || absent.Contains(state.Id) || !members.Except(absent).Any())
        {
            return $"specify one or more members other than {state.Id}: {string.Join(", ", members.Where(member => member != state.Id))}";
        }

        return absent.Where(IsConfirmed).Select(member => $"{member} is responding, so the cluster can be formed with it").FirstOrDefault();
    }

    /// <summary>Handles formation messages and drops messages from other histories. Returns true if it consumed the message.</summary>
    public bool Handles(MessageReceived received)
    {
        var message = received.Message;
        switch (message)
        {
            case JoinRequest request:
                OnJoinRequest(request, received.Incarnation, received.LatestFormat);
                return true;
            case JoinReply reply when state.History.IsOther(received.History):
                state.History.NoteOther(new HistoryFound(reply.From, received.History, reply.Configuration));
                return true;
            case JoinReply reply:
                OnJoinReply(reply, received.History);
                return true;
            case var _ when state.History.IsOther(received.History):
                state.History.NoteRequestFrom(new HistoryFound(message.From, received.History, ClusterConfiguration.Empty));
                SendHistoryTo(message.From);
                return true;
            default:
                NoteHistoryOf(message.From, received.History);
                return HoldsRestoredData;
        }
    }

    /// <summary>
    /// Remembers a sender that has a history, member or not. Its silence proves nothing, so only its own word clears this.
    /// </summary>
    private void NoteHistoryOf(ServerId sender, long history)
    {
        if (IsWaiting && history != 0 && _found.Count < MaxFound)
        {
            _confirmations.Remove(sender);
            _found.TryAdd(sender, new HistoryFound(sender, history, ClusterConfiguration.Empty));
        }
    }

    private void OnJoinRequest(JoinRequest request, long incarnation, int latestFormat)
    {
        if (request.LastLogIndex == LogIndex.Zero)
        {
            state.History.NoteIncarnation(request.From, incarnation);
        }

        _found.Remove(request.From);
        if (IsWaiting && members.Contains(request.From))
        {
            var knownFounder = FounderIncarnation;
            _confirmations[request.From] = new Confirmation(request, incarnation, latestFormat, state.Now);
            if (FounderIncarnation != knownFounder || (Founder == state.Id && request.FounderIncarnation != FounderIncarnation))
            {
                Ask(request.From);
            }

            BeginIfConfirmed();
            Report();
        }
        else if (!IsWaiting && !state.History.IsNew)
        {
            SendHistoryTo(request.From);
        }
    }

    private void OnJoinReply(JoinReply reply, long history)
    {
        if (!IsWaiting || !members.Contains(reply.From))
        {
            return;
        }

        var configuration = reply.Configuration;
        if (state.History.IsNew
            && reply.Index == LogIndex.Zero
            && configuration.IsVoter(state.Id)
            && configuration.Incarnations.GetValueOrDefault(state.Id) == identity.Incarnation
            && (FounderIncarnation == 0 || configuration.Incarnations.ContainsValue(FounderIncarnation)))
        {
            state.History.BeginLog(configuration, history);
            state.Timer.Reset();
            return;
        }

        _confirmations.Remove(reply.From);
        _found[reply.From] = new HistoryFound(reply.From, history, configuration);
        Report();
    }

    private void SendHistoryTo(ServerId server)
    {
        var index = state.Log.LastIncludedIndex;
        state.Post(new JoinReply(state.Id, server, state.CurrentTerm, state.Configurations.At(index), index));
    }

    private void Report()
    {
        if (Status() is { } status && !status.Equals(_reported))
        {
            _reported = status;
            state.Emit(new FormationChanged(status));
        }
    }

    private bool IsConfirmed(ServerId member) => _confirmations.TryGetValue(member, out var latest) && state.Now - latest.At <= Validity;

    private bool NeedsOrder(ServerId member) =>
        member == state.Id ? state.Options.NeedsOrderToForm : _confirmations.GetValueOrDefault(member).Request is { NeedsOrder: true };

    private bool IsOrdered(ServerId member) =>
        member == state.Id ? HasOrder : IsConfirmed(member) && _confirmations[member].Request.HasOrder;

    private bool Agrees(JoinRequest request) => request.Members.SequenceEqual(members);

    private void Ask(ServerId member) => state.Post(new JoinRequest(
        state.Id, member, state.CurrentTerm, members, Absent, KnowsOfNoCluster ? FounderIncarnation : 0, state.Log.LastIndex)
    {
        NeedsOrder = state.Options.NeedsOrderToForm,
        HasOrder = HasOrder,
    });

    private void BeginIfConfirmed()
    {
        var participants = Participants.ToList();
        var confirmed = 1 + participants.Count(member => IsConfirmed(member) && HasConfirmed(_confirmations[member].Request));

        // A majority is not enough: a silent member may have the only copy of the data.
        if (Founder != state.Id || !KnowsOfNoCluster || confirmed != participants.Count || NeedsOperator)
        {
            return;
        }

        if (state.History.IsNew)
        {
            state.History.BeginLog(InitialConfiguration(participants), identity.NewHistory);
        }
        else
        {
            // In the restored data this server is the only voter. The others must catch up first.
            state.History.Join(identity.NewHistory);
        }

        foreach (var member in participants.Where(member => member != state.Id))
        {
            SendHistoryTo(member);
        }

        // There is no leader yet and the others have just replied, so skip the election timeout.
        state.Timer.SetDeadline(state.Now + state.Options.HeartbeatInterval);
    }

    private ClusterConfiguration InitialConfiguration(List<ServerId> participants)
    {
        var absent = members.Except(participants).ToList();
        var incarnations = participants.Select(member => KeyValuePair.Create(
            member, member == state.Id ? identity.Incarnation : _confirmations.GetValueOrDefault(member).Incarnation));
        return new(participants, [], absent, [], promotable: absent, incarnations)
        {
            History = identity.NewHistory,
            Founders = [.. participants],
            Format = members.Min(LatestFormatOf),
        };
    }

    /// <summary>An absent member may run the oldest build.</summary>
    private int LatestFormatOf(ServerId member)
    {
        if (member == state.Id)
        {
            return state.MaxFormat;
        }

        return IsConfirmed(member) ? _confirmations[member].LatestFormat : ClusterFormat.Base;
    }

    private bool HasConfirmed(JoinRequest request) => Agrees(request) && request.FounderIncarnation == identity.Incarnation;
}
