using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using Akka.Actor;

namespace AkkaRaft.Client;

/// <summary>Batches, sends and retries the requests of a <see cref="RaftClient"/>.</summary>
internal sealed class ClientActor : ReceiveActor, IWithTimers
{
    private readonly RaftClientSettings _settings;
    private readonly Contacts _contacts;
    private readonly ClientPort _port;
    private readonly RequestQueue _requests = new();
    private readonly RequestOutcomes _outcomes;
    private readonly LeaderProbe _leader;
    private readonly RequestDeadlines _deadlines;
    private readonly StatusRequests _statuses;
    private readonly AnswerHandler _answers;
    private readonly RequestIntake _intake;

    private bool _checkIsScheduled;

    public ClientActor(
        RaftClientSettings settings, IReadOnlyList<string> contactPaths, IServerNodes? nodes, ObservedHistory history, RequestIntake intake)
    {
        _settings = settings;
        _intake = intake;
        _contacts = new Contacts(Context, contactPaths, nodes, settings, history);
        _port = new ClientPort(Self, Context.System.Scheduler, () => Timers);
        _outcomes = new RequestOutcomes(_contacts, _port);
        var session = new ClientSession(settings, _contacts, _port, _requests, _outcomes);
        _leader = new LeaderProbe(settings, _contacts, _port, _requests);
        _deadlines = new RequestDeadlines(settings, _contacts, _port, _requests, _outcomes, session, _leader);
        _statuses = new StatusRequests(settings, _contacts, _port, _outcomes);
        _answers = new AnswerHandler(settings, _contacts, _port, _requests, _outcomes, session, _leader);
        var sender = new RequestSender(settings, _contacts, _port, _requests, session, _leader);
        Receive<RequestsArrived>(_ => OnRequestsArrived(sender));
        Receive<CancelRequest>(OnCancel);
        Receive<Flush>(_ => sender.Flush());
        Receive<CheckDeadlines>(_ => OnCheckDeadlines());
        Receive<Answers>(answers => _answers.OnAnswers(answers, Sender));
        Receive<StatusAnswer>(OnStatusAnswer);
        Receive<ConnectionEnded>(OnConnectionEnded);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        base.PreStart();
        Context.System.EventStream.Subscribe(Self, typeof(ConnectionEnded));
    }

    protected override void PostStop()
    {
        _intake.Close();
        FailAll();
        while (_intake.TryTake(out var request))
        {
            FailUnsent(request);
        }

        base.PostStop();
    }

    /// <summary>Skips PostStop, so that the intake stays open for the next incarnation.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
        FailAll();
        Self.Tell(RequestsArrived.Instance);
    }

    private void FailAll()
    {
        _deadlines.FailAll();
        _statuses.FailAll();
    }

    private void FailUnsent(object arrived)
    {
        switch (arrived)
        {
            case Request request:
                request.AskedAt = _port.Now;
                _outcomes.Fail(request, RequestOutcomes.ClientStopped, isUnderWay: false);
                break;
            case StatusRequest request:
                request.AskedAt = _port.Now;
                _outcomes.FailStopped(request);
                break;
        }
    }

    private void OnRequestsArrived(RequestSender sender)
    {
        var hasRequests = false;
        for (var left = _intake.BeginBatch(); left > 0 && _intake.TryTake(out var arrived); left--)
        {
            if (arrived is Request request)
            {
                OnRequest(request);
                hasRequests = true;
            }
            else
            {
                _statuses.Add((StatusRequest)arrived);
                ScheduleCheck();
            }
        }

        if (hasRequests)
        {
            sender.Flush();
        }
    }

    private void OnRequest(Request request)
    {
        request.AskedAt = _port.Now;
        request.Deadline = _port.Now + _settings.Timeout;
        if (_requests.Count >= _settings.MaxPendingRequests)
        {
            var words = $"this client already has {_settings.MaxPendingRequests} pending requests. Reduce the load, or raise "
                + "akka-raft.client.max-pending-requests";
            request.Rejections.Last = (new Rejected(_contacts.Term, _contacts.Leader, RejectionReason.Overloaded), words);
            _outcomes.Fail(request, words, isUnderWay: false);
            return;
        }

        _requests.Enqueue(request);
        ScheduleCheck();
    }

    private void OnCancel(CancelRequest cancel)
    {
        switch (cancel.Request)
        {
            case Request request:
                request.Completion.TrySetCanceled();
                request.LeaveSession();
                _requests.RemoveSent(request.Id);
                break;
            case StatusRequest statusRequest:
                statusRequest.Completion.TrySetCanceled();
                break;
        }
    }

    private void ScheduleCheck()
    {
        if (!_checkIsScheduled)
        {
            _checkIsScheduled = true;
            Timers.StartSingleTimer(CheckDeadlines.Instance, CheckDeadlines.Instance, _leader.Interval);
        }
    }

    private void OnCheckDeadlines()
    {
        _checkIsScheduled = false;
        var now = _port.Now;
        _deadlines.Expire(now);
        _statuses.Expire(now);
        _statuses.SendAgain(now);
        if (_requests.Count + _statuses.Count == 0)
        {
            return;
        }

        _deadlines.SendAgain(now);
        _leader.ProbeIfDue(now);
        ScheduleCheck();
    }

    private void OnConnectionEnded(ConnectionEnded ended)
    {
        if (!_contacts.Disconnected(ended.Node))
        {
            return;
        }

        _leader.NoteDisconnected();
        if (_requests.Count > 0)
        {
            // No new leader is known yet, but probing now opens the connection to it during the election.
            _leader.Probe();
            _checkIsScheduled = false;
            ScheduleCheck();
        }
    }

    private void OnStatusAnswer(StatusAnswer answer)
    {
        _statuses.OnAnswer(answer);
        if (!_contacts.IsOfCluster(answer.Status.ClusterId, Sender))
        {
            _answers.FailIfAllAreForeign();
            return;
        }

        _contacts.OnStatus(answer.Status);
        _contacts.RecordContact(Sender.Path.Address, _port.Now);
        if (answer.Status.Role == RaftRole.Leader && answer.Status.Server == _contacts.Leader)
        {
            _leader.NoteAnswer(_port.Now);
        }

        if (_contacts.LeaderPath is null)
        {
            return;
        }

        _deadlines.GiveUpOnEarlierTerms();
        if (_leader.KnowsLeader)
        {
            _port.FlushLater();
        }
        else
        {
            _contacts.TellLeader(new GetStatus(_port.NextId(), WithDigest: false), Self);
        }
    }

    private sealed class CheckDeadlines
    {
        public static readonly CheckDeadlines Instance = new();
    }
}

/// <summary>Gives the parts of the client actor access to its clock, timers and request ids.</summary>
internal sealed class ClientPort(IActorRef self, ITimeProvider scheduler, Func<ITimerScheduler> timers)
{
    private long _lastId;
    private bool _flushIsDue;

    public IActorRef Self => self;

    public TimeSpan Now => scheduler.HighResMonotonicClock;

    public long NextId() => ++_lastId;

    /// <summary>Flushes after the messages already in the mailbox, so that retries share a batch.</summary>
    public void FlushLater()
    {
        if (!_flushIsDue)
        {
            _flushIsDue = true;
            self.Tell(Flush.Instance);
        }
    }

    public void NoteFlush() => _flushIsDue = false;

    public void StartTimer(object key, object message, TimeSpan after) => timers().StartSingleTimer(key, message, after);
}

internal sealed class Flush
{
    public static readonly Flush Instance = new();
}

/// <summary>Queues requests outside the mailbox, so that the actor can fail them when it stops instead of losing them.</summary>
internal sealed class RequestIntake
{
    private readonly Channel<object> _requests = Channel.CreateUnbounded<object>();
    private bool _isAnnounced;

    /// <summary>One message announces all requests that arrive before the actor receives it, so they share a batch.</summary>
    public void Add(object request, IActorRef actor)
    {
        ObjectDisposedException.ThrowIf(!_requests.Writer.TryWrite(request), typeof(RaftClient));
        if (!Interlocked.Exchange(ref _isAnnounced, true))
        {
            actor.Tell(RequestsArrived.Instance, ActorRefs.NoSender);
        }
    }

    /// <summary>Returns the number of waiting requests. Later ones are announced again.</summary>
    public int BeginBatch()
    {
        Interlocked.Exchange(ref _isAnnounced, false);
        return _requests.Reader.Count;
    }

    public bool TryTake([MaybeNullWhen(false)] out object request) => _requests.Reader.TryRead(out request);

    public void Close() => _requests.Writer.TryComplete();
}

internal sealed class RequestsArrived
{
    public static readonly RequestsArrived Instance = new();
}
