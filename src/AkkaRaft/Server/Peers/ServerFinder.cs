using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>
/// Asks each node which server it runs. Publishing the id as an Akka.Cluster role instead would force users to configure it twice.
/// </summary>
internal sealed class ServerFinder(RaftSettings settings, IServerNodes nodes, string path, ServerTable table, ClusterDiscovery discovery)
    : UntypedActor, IWithTimers
{
    /// <summary>How often to poll the list of nodes. For comparison, Akka.Cluster gossips once a second by default.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);

    private readonly RaftServerLogger _logger = new(BoundedLog.For(Context), settings, LogLevel.InfoLevel);
    private readonly Address _ownNode = ((ExtendedActorSystem)Context.System).Provider.DefaultAddress;
    private readonly Associations _associations = Associations.Of(Context.System, settings.LiftQuarantine);
    private int _turn;
    private int _refusals;
    private TimeSpan _nextReview;

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => Context.System.Scheduler.HighResMonotonicClock;

    protected override void PreStart() => Self.Tell(new PollNodes());

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case PollNodes:
                OnPoll();
                break;
            case StatusAnswer { Status: var answer }:
                OnProbeAnswer(answer);
                break;
            case Answers answers:
                OnAnswers(answers);
                break;
        }
    }

    private void OnPoll()
    {
        Timers.StartSingleTimer(nameof(PollNodes), new PollNodes(), Interval);
        table.Update(nodes.Current(), Now);
        foreach (var (id, sender) in discovery.Senders)
        {
            discovery.Senders.TryRemove(id, out _);
            table.OnSender(sender, Now);
        }

        foreach (var node in table.TakeDue(Now, Interval))
        {
            // Akka.Cluster quarantines a node that it removes, although its server may still run.
            _associations.LiftQuarantine(node);
            Context.ActorSelection(node + path).Tell(new GetStatus());
        }

        PublishFound();
        if (Now >= _nextReview)
        {
            Context.Parent.Tell(new ReviewMembers(discovery.Found, _turn));
        }
    }

    private void OnProbeAnswer(RaftStatus answer)
    {
        var address = Sender.Path.Address.HasGlobalScope ? Sender.Path.Address : _ownNode;
        if ($"{address}" != answer.Address)
        {
            // The name of that node now leads to another one.
            return;
        }

        table.OnAnswer(address, answer, RaftMember.AddressIn(address, path), Now);
        PublishFound();
        if (table.Double is { } other)
        {
            var why = $"the server at {other} is already running with that id. Give each server its own id";
            Context.Parent.Tell(new ServerRefused(new RaftConfigurationException("akka-raft.server-id", $"'{settings.ServerId}'", why)));
            Context.Stop(Self);
        }
    }

    private void PublishFound()
    {
        var found = table.Found(Now);
        if (found.Servers.SequenceEqual(discovery.Found.Servers))
        {
            return;
        }

        foreach (var (id, server) in found.Servers.Where(pair => pair.Value.Address != AddressKnownFor(pair.Key)))
        {
            _logger.Finds(id, server.Address);
        }

        discovery.Found = found;
        _refusals = 0;
        _nextReview = TimeSpan.Zero;
    }

    private string? AddressKnownFor(ServerId id) => discovery.Found.Servers.GetValueOrDefault(id)?.Address;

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
            _nextReview = Now + ExponentialBackoff.Double(Interval, LongestWait, times: _refusals);
            _refusals++;
        }
    }

    private sealed record PollNodes;
}

/// <summary>Asks the local server, if it is the leader, to propose the discovered membership changes.</summary>
internal sealed record ReviewMembers(FoundServers Found, int Turn) : IMembershipMessage;
