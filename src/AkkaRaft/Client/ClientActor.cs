using System.Runtime.InteropServices;
using System.Threading.Channels;
using Akka.Actor;

namespace AkkaRaft.Client;

/// <summary>Finds the leader, and sends it the calls of a <see cref="RaftClient"/> in batches.</summary>
internal sealed class ClientActor : ReceiveActor, IWithTimers
{
    private readonly RaftClientSettings _settings;
    private readonly CallQueue _arrivals;
    private readonly Contacts _contacts;
    private readonly PendingCalls _calls;
    private (IActorRef Server, ServerId Id, Term Term, TimeSpan At)? _lastFromLeader;
    private TimeSpan _lastAnswer;
    private TimeSpan? _lastProbe;
    private TimeSpan? _askedForMembers;
    private TimeSpan? _disconnectedAt;
    private long _lastId;

    public ClientActor(
        RaftClientSettings settings, IReadOnlyList<string> contactPaths, IServerNodes? nodes, KnownLeader leader, CallQueue arrivals)
    {
        (_settings, _arrivals) = (settings, arrivals);
        _contacts = new Contacts(Context, contactPaths, nodes, settings, leader);
        _calls = new PendingCalls(settings, _contacts, () => Now);
        Context.System.EventStream.Subscribe(Self, typeof(ConnectionEnded));
        Receive<CallQueue>(_ => OnCallsArrived());
        Receive<Answers>(OnAnswers);
        Receive<StatusAnswer>(OnStatus);
        Receive<CancelCall>(OnCancel);
        Receive<BackoffEnded>(_ => SendWaiting());
        Receive<CheckDeadlines>(_ => OnCheckDeadlines());
        Receive<ConnectionEnded>(OnConnectionEnded);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.HighResMonotonicClock;

    private KnownLeader Leader => _contacts.Leader;

    /// <summary>
    /// Whether there is a leader to send to. With sessions off, the leader must first confirm its leadership, because a command sent to a
    /// dead leader cannot be safely resent.
    /// </summary>
    private bool KnowsLeader => Leader.Path is not null && (_settings.Session || Leader.IsConfirmed);

    /// <summary>The time between probes for the leader. It is shorter for a while after the leader disconnects.</summary>
    private TimeSpan ProbeInterval =>
        _settings.ProbeInterval / (!KnowsLeader && Now - _disconnectedAt < 10 * _settings.ProbeInterval ? 4 : 1);

    protected override void PostStop()
    {
        _arrivals.Close();
        _arrivals.MoveTo(_calls);
        FailAll();
    }

    /// <summary>Skips PostStop, so that the queue stays open for the restarted actor.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
        FailAll();
        Self.Tell(_arrivals);
    }

    private void FailAll()
    {
        _calls.FailAll();
        if (_calls.Session is { } session && Leader.Path is { } leader)
        {
            var close = new ClientMessage(new ProposeRequest(new CloseSession(session))) { ClusterId = _contacts.ClusterId };
            _contacts[leader].Tell(close, ActorRefs.NoSender);
        }
    }

    private void OnCallsArrived()
    {
        _arrivals.MoveTo(_calls);
        SendWaiting();
        if (!Timers.IsTimerActive(nameof(CheckDeadlines)))
        {
            ScheduleCheck();
        }
    }

    private void SendWaiting()
    {
        if (_calls.Waiting.Count == 0)
        {
            return;
        }

        var now = Now;
        var mayAskLeader = KnowsLeader && !IsLeaderUnresponsive(now);
        if (mayAskLeader)
        {
            _calls.OpenSessionIfNeeded();
        }
        else if (_contacts.WhyNobody is not null || _calls.Waiting.Exists(call => call.NeedsLeader))
        {
            Probe();
        }

        Dictionary<ICanTell, List<ClientRequest>> batches = [];
        _calls.Waiting.RemoveAll(call => call.IsDone || ((mayAskLeader || !call.NeedsLeader) && TrySend(call, now, batches)));
        foreach (var (server, requests) in batches)
        {
            foreach (var message in ClientMessage.Split(requests, _settings.MaxBatchBytes, _contacts.ClusterId, Leader.History))
            {
                server.Tell(message, Self);
            }
        }

        if (_calls.Waiting.Min(call => call.Backoff.Until > now ? call.Backoff.Until : (TimeSpan?)null) is { } next)
        {
            Timers.StartSingleTimer(nameof(BackoffEnded), new BackoffEnded(), next - now);
        }

        // Refresh the member list regularly, because members can be replaced. This also keeps a connection open to any future leader.
        if (mayAskLeader && batches.Count > 0 && !(now - _askedForMembers < _settings.MembersInterval))
        {
            _askedForMembers = now;
            _contacts.AskForStatus(now, only: _settings.AsksOneFirst ? Leader.Path : null);
        }
    }

    private bool TrySend(Call call, TimeSpan now, Dictionary<ICanTell, List<ClientRequest>> batches)
    {
        if (call.Backoff.Until > now || (call.ContactPath is null && _contacts.WhyNobody is not null) || !_calls.TryJoinSession(call))
        {
            return false;
        }

        // Reuse the id if a late answer to an earlier attempt can still complete the call.
        call.Id = call.Id != 0 && (call.InSession is not null || call.Request is GetStatus) ? call.Id : ++_lastId;
        var path = call.NeedsLeader ? null : call.ContactPath ?? _contacts.PathToRead(call.Attempt.Count);
        var server = path is null ? LeaderFor(call, now) : _contacts[path];
        (call.Attempt, call.WaitsAtServer) = ((call.Attempt.Count + 1, now, path, Leader.Term, Leader.History), false);
        _calls.Sent.Add(call.Id, call);
        var request = RequestOf(call, now);
        if (request is GetStatus)
        {
            server.Tell(request, Self);
        }
        else
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(batches, server, out _) ??= []).Add(request);
        }

        return true;
    }

    /// <summary>
    /// Chooses the recipient of a call. A repeatable call goes directly to the leader's server actor if that actor has just answered. Other
    /// calls go to the leader's supervisor, which replies even if the server is down.
    /// </summary>
    private ICanTell LeaderFor(Call call, TimeSpan now) =>
        call.IsRepeatable && _lastFromLeader is { } last && last.Id == Leader.Id && last.Term == Leader.Term
        && now - last.At < _settings.ProbeInterval
            ? last.Server
            : _contacts[Leader.Path!];

    private ClientRequest RequestOf(Call call, TimeSpan now) => call.Request switch
    {
        ProposeRequest { Entry: Command command } proposal when call.InSession is var (session, sequence) => proposal with
        {
            Id = call.Id, MaxAnswerBytes = _settings.MaxAnswerBytes,
            Entry = new SessionCommand(session.Id, sequence, session.Acknowledged, command),
        },

        // Reserve a tenth of the remaining time for the answer to arrive.
        ChangeMembersRequest change when call.Deadline > now => change with { Id = call.Id, ProbeTime = (call.Deadline - now) * 0.9 },
        var request => request with { Id = call.Id, MaxAnswerBytes = _settings.MaxAnswerBytes },
    };

    private void OnAnswers(Answers answers)
    {
        if (_contacts.IsOfCluster(answers.ClusterId, Sender))
        {
            _lastAnswer = Now;
            _contacts.RecordContact(Sender.Path.Address, _lastAnswer);
            if (!Leader.AcceptHistory(answers.History))
            {
                // Only a status says enough to choose between histories.
                Probe();
            }
            else if (answers.Server == Leader.Id)
            {
                _lastFromLeader = (Sender, answers.Server, answers.Term, _lastAnswer);
            }

            var isGathering = answers.Items.Count > 1 && _calls.Count > 0 && _arrivals.TryGather();
            foreach (var answer in answers.Items)
            {
                _calls.OnAnswer(answers, answer, _lastAnswer);
            }

            if (isGathering)
            {
                // Wake this actor only after the callers' continuations have run, so that their next calls share a batch. If the thread
                // pool is blocked, OnCheckDeadlines sends those calls instead.
                ThreadPool.UnsafeQueueUserWorkItem(self => self.Tell(_arrivals, ActorRefs.NoSender), Self, preferLocal: false);
            }
        }
        else
        {
            _calls.OnOtherCluster(answers.Server, answers.Items);
        }

        SendWaiting();
    }

    private void OnStatus(StatusAnswer answer)
    {
        var (status, now) = (answer.Status, Now);
        _calls.OnStatus(answer);
        if (!_contacts.IsOfCluster(status.ClusterId, Sender))
        {
            _calls.OnOtherCluster(status.Server, []);
            return;
        }

        _contacts.OnStatus(status, now);
        _contacts.RecordContact(Sender.Path.Address, now);
        _lastAnswer = status.Role == RaftRole.Leader && status.Server == Leader.Id ? now : _lastAnswer;
        if (Leader.Path is null)
        {
            return;
        }

        // Abandon calls sent to a former leader. Keep leadership transfers: they cause the term change and may still be answered.
        _calls.Abandon(call => call is { Attempt: { SentTo: null } attempt, Request: not TransferRequest }
            && (attempt.Term < Leader.Term || (attempt.History != 0 && attempt.History != Leader.History))
            && (now - attempt.SentAt >= _settings.ProbeInterval || IsCutOff(call)));
        if (KnowsLeader)
        {
            SendWaiting();
        }
        else
        {
            _contacts[Leader.Path].Tell(new GetStatus(), Self);
        }
    }

    private void OnCancel(CancelCall cancel)
    {
        cancel.Call.Fail(cause: null);
        _calls.Sent.Remove(cancel.Call.Id);
    }

    private void OnCheckDeadlines()
    {
        var now = Now;
        _arrivals.MoveTo(_calls);
        _calls.Expire(now);
        if (_calls.Count == 0)
        {
            return;
        }

        _calls.Abandon(call => call.IsRepeatable && !call.WaitsAtServer && now - call.Attempt.SentAt >= ResendAfter(call));
        SendWaiting();

        // Blocking queries cause no traffic, so a change of leader would go unnoticed without probes.
        var isProbeOld = !(now - _lastProbe < _settings.QueryResendAfter);
        if (IsLeaderUnresponsive(now) || Leader.IsInDoubt
            || _calls.Sent.Values.Any(call => (!KnowsLeader && IsCutOff(call)) || (isProbeOld && call.WaitsAtServer)))
        {
            Probe();
        }

        ScheduleCheck();
    }

    private void OnConnectionEnded(ConnectionEnded ended)
    {
        if (Leader.Path is not { } path || ActorPath.Parse(path).Address != ended.Node)
        {
            return;
        }

        Leader.Disconnect();
        _disconnectedAt = Now;
        if (_calls.Count > 0)
        {
            // Probe during the election, so that the client is already connected to the server that wins.
            Probe();
            ScheduleCheck();
        }
    }

    private void Probe()
    {
        if (!(Now - _lastProbe < ProbeInterval))
        {
            _contacts.AskForStatus(Now, only: _settings.AsksOneFirst && _lastProbe is null ? _contacts.First : null);
            _lastProbe = Now;
        }
    }

    private void ScheduleCheck() => Timers.StartSingleTimer(nameof(CheckDeadlines), new CheckDeadlines(), ProbeInterval);

    /// <summary>How long to wait before resending. The delay grows with each attempt, to avoid overloading a slow server.</summary>
    private TimeSpan ResendAfter(Call call) => call.Request is GetStatus
        ? _settings.ProbeInterval * (1 << Math.Min(call.Attempt.Count, 3))
        : _settings.QueryResendAfter * (1 << Math.Min(call.Attempt.Count - 1, 3));

    private bool IsCutOff(Call call) => call.Attempt.SentTo is null && call.Attempt.SentAt <= _disconnectedAt;

    private bool IsLeaderUnresponsive(TimeSpan now) => now - _lastAnswer >= _settings.ProbeInterval && _calls.Sent.Values.Any(
        call => call is { Attempt.SentTo: null, WaitsAtServer: false } && now - call.Attempt.SentAt >= _settings.ProbeInterval);

    private sealed record CheckDeadlines;

    private sealed record BackoffEnded;
}

internal sealed record CancelCall(Call Call);

/// <summary>Queues calls outside the mailbox, so that the actor can fail them when it stops instead of losing them.</summary>
internal sealed class CallQueue : INoSerializationVerificationNeeded
{
    private readonly Channel<Call> _calls = Channel.CreateUnbounded<Call>();
    private bool _isAnnounced;

    /// <summary>Queues a call and wakes the actor. Calls that arrive before the actor runs share one wake-up and one batch.</summary>
    public bool TryAdd(Call call, IActorRef actor)
    {
        var isOpen = _calls.Writer.TryWrite(call);
        if (isOpen && !Interlocked.Exchange(ref _isAnnounced, true))
        {
            actor.Tell(this, ActorRefs.NoSender);
        }

        return isOpen;
    }

    /// <summary>Suppresses wake-up messages until the next <see cref="MoveTo"/>. Returns false if one is already pending.</summary>
    public bool TryGather() => !Interlocked.Exchange(ref _isAnnounced, true);

    public void MoveTo(PendingCalls pending)
    {
        Interlocked.Exchange(ref _isAnnounced, false);
        for (var left = _calls.Reader.Count; left > 0 && _calls.Reader.TryRead(out var call); left--)
        {
            pending.Add(call);
        }
    }

    public void Close() => _calls.Writer.TryComplete();
}
