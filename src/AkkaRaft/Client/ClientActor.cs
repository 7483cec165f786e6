using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.Transport;

namespace AkkaRaft.Client;

/// <summary>Finds the leader, and sends it the calls of a <see cref="RaftClient"/> in batches.</summary>
internal sealed class ClientActor : ReceiveActor, IWithTimers
{
    /// <summary>
    /// For how many probe intervals the client probes faster after the leader has disconnected. An election is likely then.
    /// </summary>
    private const int FastProbePeriod = 10;
    private const int FastProbeFactor = 4;

    /// <summary>How long a server may be silent before local reads go elsewhere, and how often waiting queries probe.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>How long a former leader may ignore probes before the client gives up the calls that it cannot send again.</summary>
    private static readonly TimeSpan FormerLeaderTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>How often each client asks for the members. All of them can be replaced while it is idle, or reads only locally.</summary>
    private static readonly TimeSpan IdleMembersInterval = TimeSpan.FromSeconds(10);

    private readonly RaftClientSettings _settings;
    private readonly CallQueue _arrivals;
    private readonly Contacts _contacts;
    private readonly PendingCalls _calls;
    private LeaderAnswer? _lastFromLeader;
    private TimeSpan _lastAnswer;
    private TimeSpan? _lastProbe;
    private TimeSpan? _askedForMembers;
    private TimeSpan? _disconnectedAt;

    public ClientActor(
        RaftClientSettings settings, IReadOnlyList<string> contactPaths, IServerNodes? nodes, KnownLeader leader, CallQueue arrivals)
    {
        _settings = settings;
        _arrivals = arrivals;
        _contacts = new Contacts(Context, contactPaths, nodes, settings, leader);
        _calls = new PendingCalls(settings, _contacts, () => Now, GroupTimer.Of(Context.System, () => Timers)) { LastId = arrivals.LastId };
        Context.System.EventStream.Subscribe(Self, typeof(ConnectionEnded));
        Context.System.EventStream.Subscribe(Self, typeof(ConnectionClosed));
        Receive<CallQueue>(_ => OnCallsArrived());
        Receive<Answers>(answers => OnAnswers(answers, new AnswerSource(Sender, Sender.Path)));
        Receive<StatusAnswer>(answer => OnStatus(answer, new AnswerSource(Sender, Sender.Path)));
        Receive<Relayed>(OnRelayed);
        Receive<BackoffEnded>(_ => SendWaiting());
        Receive<GroupTimer>(_ => SendWaiting());
        Receive<CheckDeadlines>(_ => OnCheckDeadlines());
        Receive<RefreshMembers>(_ => _contacts.AskForStatus(Now, only: null));
        Receive<ConnectionEnded>(ended => OnConnectionEnded(ended.Node));
        Receive<ConnectionClosed>(closed => OnConnectionEnded(closed.Node));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.HighResMonotonicClock;

    private KnownLeader Leader => _contacts.Leader;

    /// <summary>
    /// Whether there is a leader to send to. With sessions off, the leader must first confirm its leadership, because a command sent to a
    /// dead leader cannot be safely resent.
    /// </summary>
    private bool KnowsLeader => Leader.Path is { } path && (_settings.Session || Leader.IsConfirmed) && !_contacts.IsUntried(path);

    /// <summary>The time between probes for the leader. It is shorter for a while after the leader disconnects.</summary>
    private TimeSpan ProbeInterval => ExpectsElection ? _settings.ProbeInterval / FastProbeFactor : _settings.ProbeInterval;

    private bool ExpectsElection => !KnowsLeader && Now - _disconnectedAt < FastProbePeriod * _settings.ProbeInterval;

    protected override void PreStart()
    {
        if (!_settings.AsksOneFirst)
        {
            Timers.StartPeriodicTimer(nameof(RefreshMembers), new RefreshMembers(), IdleMembersInterval);
        }
    }

    protected override void PostStop()
    {
        _arrivals.Close();
        _arrivals.MoveTo(_calls.Add);
        FailAll();
    }

    /// <summary>
    /// Fails the pending calls before a restart. It skips PostStop, so that the queue stays open for the restarted actor.
    /// </summary>
    protected override void PreRestart(Exception reason, object message)
    {
        FailAll();
        _arrivals.LastId = _calls.LastId;
        Self.Tell(_arrivals);
    }

    private void FailAll()
    {
        _calls.FailAll();
        if (_calls.Session is { } session && Leader.Path is { } leader)
        {
            var close = new ProposeRequest(new CloseSession(session)) { Token = _calls.LastToken };
            var message = new ClientMessage(close) { ClusterId = _contacts.ClusterId, History = Leader.History };
            _contacts.Send(_contacts.TargetOf(leader, Now), message);
        }
    }

    private void OnCallsArrived()
    {
        _arrivals.MoveTo(_calls.Add);
        SendWaiting();
        if (!Timers.IsTimerActive(nameof(CheckDeadlines)))
        {
            ScheduleCheck();
        }
    }

    private void SendWaiting()
    {
        var now = Now;
        _calls.StartQueued(now);
        if (_calls.Waiting.Count == 0)
        {
            return;
        }

        _calls.ProbeFrameIfNeeded();
        var mayAskLeader = KnowsLeader && !IsLeaderUnresponsive(now);
        if (mayAskLeader)
        {
            _calls.OpenSessionIfNeeded();
        }
        else if (_contacts.WhyNobody is not null || _calls.WaitsForLeader)
        {
            Probe();
        }

        Dictionary<ServerTarget, List<ClientRequest>> batches = [];
        _calls.SendWaiting(call => TrySend(call, mayAskLeader, now, batches));
        foreach (var (server, requests) in batches)
        {
            foreach (var message in ClientMessage.Split(requests, _settings.MaxBatchBytes, _contacts.ClusterId, Leader.History))
            {
                _contacts.Send(server, message);
            }
        }

        if (_calls.Waiting.Min(call => call.Backoff.Until > now ? call.Backoff.Until : (TimeSpan?)null) is { } next)
        {
            Timers.StartSingleTimer(nameof(BackoffEnded), new BackoffEnded(), next - now);
        }

        // Refresh the member list regularly, because members can be replaced. This also keeps a connection open to any future leader.
        if (mayAskLeader && batches.Count > 0 && HasPassed(_settings.MembersInterval, since: _askedForMembers))
        {
            _askedForMembers = now;
            _contacts.AskForStatus(now, only: _settings.AsksOneFirst ? Leader.Path : null);
        }
    }

    /// <summary>Sends a call or adds it to a batch. Returns false if the call must keep waiting.</summary>
    private bool TrySend(Call call, bool mayAskLeader, TimeSpan now, Dictionary<ServerTarget, List<ClientRequest>> batches)
    {
        if (call.IsCanceled)
        {
            EndCanceled(call);
            return true;
        }

        var hasRecipient = (mayAskLeader || !call.NeedsLeader) && (call.ContactPath is not null || _contacts.WhyNobody is null);
        if (!hasRecipient || call.Backoff.Until > now || !_calls.TryPrepare(call))
        {
            return false;
        }

        var path = call.NeedsLeader ? null : call.ContactPath ?? _contacts.PathToRead(call.Attempt.Count);
        var server = path is null ? LeaderFor(call, now) : _contacts.TargetOf(path, now);
        var request = _calls.BeginAttempt(call, now, path);
        call.Server = _contacts.AddressOf(path ?? Leader.Path!);
        call.Gateway = server.Gateway;
        if (request is ServerRequest single)
        {
            _contacts.LiftQuarantine(path ?? Leader.Path!);
            _contacts.Send(path ?? Leader.Path!, single, now);
        }
        else if (batches.TryGetValue(server, out var batch))
        {
            batch.Add(request);
        }
        else
        {
            batches.Add(server, [request]);
        }

        return true;
    }

    /// <summary>
    /// Chooses the recipient of a call. A repeatable call goes directly to the leader's server actor if that actor has just answered. Other
    /// calls go to the leader's supervisor, which replies even if the server is down.
    /// </summary>
    private ServerTarget LeaderFor(Call call, TimeSpan now) =>
        call.IsRepeatable && _lastFromLeader is { } last && last.Id == Leader.Id && last.Term == Leader.Term
        && now - last.At < _settings.ProbeInterval
            ? new ServerTarget(last.Server)
            : _contacts.TargetOf(Leader.Path!, now);

    private void OnRelayed(Relayed relayed)
    {
        if (!ActorPath.TryParse(relayed.Server, out var server))
        {
            return;
        }

        var source = new AnswerSource(Sender, server, relayed.Link);
        if (relayed.Message is Answers answers)
        {
            OnAnswers(answers, source);
        }
        else if (relayed.Message is StatusAnswer answer)
        {
            OnStatus(answer, source);
        }
    }

    private void RecordContact(AnswerSource source, TimeSpan now)
    {
        // The checks for overdue calls find all other losses.
        if (_contacts.RecordContact(source, now))
        {
            _calls.Abandon(call => call is { WaitsAtServer: true, Gateway: not null } && call.Server == source.Server.Address);
        }
    }

    private void OnAnswers(Answers answers, AnswerSource source)
    {
        if (answers.Confirm() is { } receipt)
        {
            source.Reply(receipt, Self);
        }

        if (_contacts.IsOfCluster(answers.ClusterId, source.Server))
        {
            _lastAnswer = Now;
            RecordContact(source, _lastAnswer);
            if (answers.BytesAhead > 0)
            {
                _contacts.NoteTransfer(source, Math.Min(answers.BytesAhead, _settings.MaxAnswerBytes));
            }

            if (!Leader.AcceptHistory(answers.History))
            {
                // Only a status says enough to choose between histories.
                Probe();
            }
            else if (Leader.LacksStatus && _calls.Sent.FirstOrDefault()?.Attempt.SentTo is { } reader)
            {
                // Local reads need no probe. But the client must know where its history comes from before that is gone.
                _contacts.Send(reader, new GetStatus(), _lastAnswer);
            }
            else if (answers.Server == Leader.Id && IsDirectFromLeader(source))
            {
                _lastFromLeader = new LeaderAnswer(Sender, answers.Server, answers.Term, _lastAnswer);
            }

            var isGathering = answers.Items.Count > 1 && _calls.Count > 0 && _arrivals.TryGather();
            foreach (var answer in answers.Items)
            {
                if (answer is ResultAnswer && answers.History != 0 && !_settings.IsPartOfServer)
                {
                    Leader.NoteResult();
                }

                _calls.OnAnswer(answers, answer, _lastAnswer);
            }

            if (isGathering)
            {
                // Wake this actor only after the callers' continuations have run, so that their next calls share a batch. If the thread
                // pool is blocked, OnCheckDeadlines sends those calls instead.
                var self = Self;
                Task.Factory.StartNew(
                    () => self.Tell(_arrivals, ActorRefs.NoSender),
                    CancellationToken.None, TaskCreationOptions.PreferFairness, Context.System.Tasks());
            }
        }
        else
        {
            _calls.OnOtherCluster(answers.Server, answers.Items);
        }

        SendWaiting();
    }

    private void OnStatus(StatusAnswer answer, AnswerSource source)
    {
        var status = answer.Status;
        var now = Now;
        var isMisdirected = _contacts.IsMisdirected(status, source);
        if (!isMisdirected)
        {
            _calls.OnStatus(answer);
        }

        if (!_contacts.IsOfCluster(status.ClusterId, source.Server))
        {
            if (source.IsAliasOf(status))
            {
                // The name may be outdated, and only a new connection looks it up again.
                Associations.Of(Context.System).Renew(source.Server.Address);
            }

            _calls.OnOtherCluster(status.Server, []);
            return;
        }

        if (!Leader.Observe(status, now))
        {
            Leader.Forget();
            _calls.OnHistoryLost(Rejections.WhyNotFollowed(status.Server.Value, status.History, Leader.History));
        }

        _contacts.OnStatus(status, source);
        if (isMisdirected)
        {
            return;
        }

        RecordContact(source, now);
        if (_calls.NeedsLeader)
        {
            _contacts.LeaveLeaderlessNode(status, now);
        }

        if (status.Role == RaftRole.Leader && status.Server == Leader.Id)
        {
            _lastAnswer = now;
        }

        foreach (var call in _calls.Sent.Where(call => call.Attempt.Leader == status.Server && status.DownReason is null))
        {
            call.ProbedAt = null;
        }

        if (Leader.Path is null)
        {
            return;
        }

        _calls.Abandon(call => IsLostWithFormerLeader(call, now));
        if (KnowsLeader)
        {
            SendWaiting();
        }
        else
        {
            _contacts.Send(Leader.Path, new GetStatus(), now);
        }
    }

    private void EndCanceled(Call call)
    {
        call.Fail(cause: null);

        // Only a retry moves reads to the next server. Callers that always cancel before it would stay with a dead one.
        if (call is { ContactPath: null, Attempt.SentTo: { } path })
        {
            _contacts.StopReadingFrom(path);
        }
    }

    private void OnCheckDeadlines()
    {
        var now = Now;
        _arrivals.MoveTo(_calls.Add);
        _calls.Expire(now);
        if (Leader.Path is { } leader && _calls.TakeShedReport() is { } report)
        {
            _contacts.TargetOf(leader, now).Tell(report with { ClusterId = _contacts.ClusterId }, Self);
        }

        if (_calls.Count == 0)
        {
            return;
        }

        CheckOverdue(now);
        SendWaiting();

        // Blocking queries cause no traffic, so a change of leader would go unnoticed without probes.
        var isProbeOld = HasPassed(Timeout, since: _lastProbe);
        if (IsLeaderUnresponsive(now) || Leader.IsInDoubt || _calls.Sent.Any(DependsOnFormerLeader)
            || _calls.Sent.Any(call => (!KnowsLeader && IsCutOff(call)) || (isProbeOld && call.WaitsAtServer)))
        {
            Probe();
        }

        ScheduleCheck();
    }

    private void CheckOverdue(TimeSpan now)
    {
        // A living server has answered a check by now. It keeps the reads that it has, but later ones try another server.
        _calls.Abandon(call => IsSlowLocalRead(call, now) && HasPassed(Timeout, since: _contacts.HeardAt(call.Attempt.SentTo!)));
        if (_calls.Sent.FirstOrDefault(call => IsSlowLocalRead(call, now)) is { } slow)
        {
            _contacts.StopReadingFrom(slow.Attempt.SentTo!);
        }

        // A check goes through the supervisor, so it cannot overtake its requests.
        foreach (var overdue in _calls.TakeOverdue(now).GroupBy(call => call.Attempt.SentTo ?? Leader.Path))
        {
            foreach (var check in overdue.Key is null ? [] : PendingCalls.ChecksOf(overdue))
            {
                _contacts.Send(_contacts.TargetOf(overdue.Key!, now), check);
            }
        }
    }

    private void OnConnectionEnded(Address node)
    {
        // Answers were lost with the connection. With a client's certificate, so is the address for the answers of waiting queries.
        _calls.Abandon(call => (call.IsRepeatable || call.IsLate) && (call.Gateway ?? call.Server) == node);
        _contacts.OnConnectionEnded(node);
        if (Leader.Path is not { } path || _contacts.AddressOf(path) != node)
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
        if (HasPassed(ProbeInterval, since: _lastProbe))
        {
            _contacts.AskForStatus(Now, only: _settings.AsksOneFirst && _lastProbe is null ? _contacts.First : null);
            _lastProbe = Now;
            foreach (var call in _calls.Sent)
            {
                call.ProbedAt ??= _lastProbe;
            }
        }
    }

    private bool IsDirectFromLeader(AnswerSource source) => source is { Link: null, Server.Address: var address }
        && (address.HasLocalScope || (Leader.Path is { } path && _contacts.AddressOf(path) == address));

    private void ScheduleCheck() => Timers.StartSingleTimer(nameof(CheckDeadlines), new CheckDeadlines(), ProbeInterval);

    private static bool HasPassed(TimeSpan interval, TimeSpan? since) => since is not { } start || Now - start >= interval;

    /// <summary>Whether a read that any server could answer has been at one of them for long.</summary>
    private static bool IsSlowLocalRead(Call call, TimeSpan now) =>
        call is { ContactPath: null, WaitsAtServer: false, CheckedAt: not null, Attempt.SentTo: not null }
        && now - call.Attempt.SentAt >= Timeout;

    private bool IsLostWithFormerLeader(Call call, TimeSpan now)
    {
        // A leadership transfer causes the change of term, and may still be answered.
        var attempt = call.Attempt;
        if (attempt.SentTo is not null || call.Request is TransferRequest)
        {
            return false;
        }

        if (DependsOnFormerLeader(call))
        {
            return IsCutOff(call) || (call.ProbedAt is { } probedAt && now - probedAt >= FormerLeaderTimeout);
        }

        var isFormer = attempt.Term < Leader.Term || IsOfFormerHistory(attempt);
        return isFormer && (now - attempt.SentAt >= _settings.ProbeInterval || IsCutOff(call));
    }

    /// <summary>
    /// Whether only a former leader can say what has become of a call. It still answers what it has committed, forwards what it has held
    /// back, and reports the rest as indeterminate. So the client waits while that server responds.
    /// </summary>
    private bool DependsOnFormerLeader(Call call) =>
        call is { IsRepeatable: false, Attempt.SentTo: null } && call.Attempt.Term < Leader.Term && !IsOfFormerHistory(call.Attempt);

    private bool IsOfFormerHistory(Attempt attempt) => attempt.History != 0 && attempt.History != Leader.History;

    /// <summary>Whether the call was sent to the leader before its connection ended.</summary>
    private bool IsCutOff(Call call) => call.Attempt.SentTo is null && call.Attempt.SentAt <= _disconnectedAt;

    private bool IsLeaderUnresponsive(TimeSpan now) => now - _lastAnswer >= _settings.ProbeInterval && _calls.Sent.Any(
        call => call is { Attempt.SentTo: null, WaitsAtServer: false } && now - call.Attempt.SentAt >= _settings.ProbeInterval);

    private readonly record struct LeaderAnswer(IActorRef Server, ServerId Id, Term Term, TimeSpan At);

    private sealed record CheckDeadlines;

    private sealed record BackoffEnded;

    private sealed record RefreshMembers;
}
