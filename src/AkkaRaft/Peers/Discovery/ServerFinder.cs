using Akka.Actor;
using Akka.Event;

namespace AkkaRaft.Peers.Discovery;

/// <summary>Asks each node which server it runs. Gossiping the id as a role would duplicate a setting that could then disagree.</summary>
internal sealed class ServerFinder : ReceiveActor, IWithTimers
{
    /// <summary>Akka.Cluster gossips once a second by default.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);

    private readonly RaftSettings _settings;
    private readonly IServerNodes _nodes;
    private readonly string _path;
    private readonly ServerTable _table;
    private readonly ClusterDiscovery _discovery;
    private readonly RaftServerLogger _log;

    private int _turn;
    private int _refusals;
    private TimeSpan _nextReview;

    public ServerFinder(RaftSettings settings, IServerNodes nodes, string path, ServerTable table, ClusterDiscovery discovery)
    {
        _settings = settings;
        _nodes = nodes;
        _path = path;
        _table = table;
        _discovery = discovery;
        _log = new RaftServerLogger(Context.GetLogger(), settings.ClusterId, settings.ServerId);
        Receive<Look>(_ => OnPoll());
        Receive<MemberProbeAnswer>(OnProbeAnswer);
        Receive<Answers>(OnAnswers);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => Context.System.Scheduler.HighResMonotonicClock;

    protected override void PreStart() => Self.Tell(Look.Instance);

    private void OnPoll()
    {
        Timers.StartSingleTimer(Look.Instance, Look.Instance, Interval);
        _table.Update(_nodes.Current());
        foreach (var node in _table.TakeDue(Now, Interval))
        {
            Context.ActorSelection(node + _path).Tell(new MemberProbe(0));
        }

        Show();
        if (Now >= _nextReview)
        {
            Context.Parent.Tell(new ReviewMembers(_discovery.Found, _settings.AutoJoin, _turn));
        }
    }

    private void OnProbeAnswer(MemberProbeAnswer answer)
    {
        var address = Sender.Path.Address;
        _table.OnAnswer(address, answer, RaftMember.AddressIn(address, _path), Now);
        Show();
        if (_table.Double is { } other)
        {
            RefuseDouble(other);
        }
    }

    private void Show()
    {
        var found = _table.Found;
        if (found.Servers.SequenceEqual(_discovery.Found.Servers))
        {
            return;
        }

        var news = found.Servers.Except(_discovery.Found.Servers).Select(pair =>
            $"{pair.Key} {(pair.Value.IsPresent ? "at" : "no longer at")} {pair.Value.Address}");
        _log.Finds(string.Join(", ", news));
        _discovery.Found = found;
        (_refusals, _nextReview) = (0, TimeSpan.Zero);
    }

    /// <summary>After a rejected change, backs off and tries another change.</summary>
    private void OnAnswers(Answers answers)
    {
        foreach (var answer in answers.Items)
        {
            if (answer is not FailureAnswer)
            {
                _refusals = 0;
                continue;
            }

            _turn++;
            _table.AskWaitingAgain();
            var wait = Interval * (1 << Math.Min(_refusals++, 10));
            _nextReview = Now + (wait < LongestWait ? wait : LongestWait);
        }
    }

    private void RefuseDouble(ServerNode other)
    {
        if (!other.IsOlder)
        {
            return;
        }

        Context.Parent.Tell(new ServerRefused(new RaftConfigurationException(
            "akka-raft.server-id",
            $"'{_settings.ServerId}'",
            $"the server at {other.Address} is already running with that id. Give each server its own id")));
        Context.Stop(Self);
    }

    private sealed class Look
    {
        public static readonly Look Instance = new();
    }
}

/// <summary>Asks the local server, if it is the leader, to log the discovered changes.</summary>
internal sealed record ReviewMembers(FoundServers Found, bool MayJoin, int Turn);
