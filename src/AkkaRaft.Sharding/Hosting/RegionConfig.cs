using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Hosting;
using AkkaRaft.Settings;
using AkkaRaft.Sharding.Journal;
using AkkaRaft.Sharding.Replicas;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>Gives a region its own journal plugin and threads, and derives what the settings of its groups have in common.</summary>
internal sealed class RegionConfig(string name, RaftRegionOptions options)
{
    // Enough to overlap the wait for one snapshot's sync with the work on another.
    private const int SnapshotThreads = 2;

    // The node's actor gets messages from all its replicas, and waits for many between its turns. With Akka's 30 messages per turn, its
    // heartbeats would be seconds late whenever many groups wake, and the lost links would wake them again.
    private const int MessagesPerTurn = 10_000;

    /// <summary>The dispatcher that the event loop sets for single groups. That is not the user's mistake.</summary>
    private const string EventLoop = "akka.remote.default-remote-dispatcher";

    private const string OwnPlacement = "Its nodes find each other through Akka.Cluster, and the placement chooses the members";
    private const string OwnStorage = "It keeps all its data where UseSqlite or UseFileJournal says";
    private const string OwnThreads = "It has threads of its own. See RaftRegionOptions.StateMachineThreads";
    private const string OwnName = "Its groups are named after the region";
    private const string NoLease = "A sleeping leader sends no heartbeats, so it has no lease";

    /// <summary>The settings of a single group that have no effect on a region, and why.</summary>
    private static readonly (string Key, string Why)[] Ignored =
    [
        ("akka-raft.cluster-id", OwnName),
        ("akka-raft.client.cluster-id", OwnName),
        ("akka-raft.server-id", "A node's id is in its data directory"),
        ("akka-raft.members", OwnPlacement),
        ("akka-raft.use-configured-addresses", OwnPlacement),
        ("akka-raft.discovery", OwnPlacement),
        ("akka-raft.discovery-role", "Set RaftRegionOptions.Role instead"),
        ("akka-raft.join", "Set RaftRegionOptions.Join instead"),
        ("akka-raft.lease-reads", NoLease),
        ("akka-raft.max-clock-drift", NoLease),
        ("akka-raft.priority", "The placement chooses the leaders"),
        ("akka-raft.data-directory", OwnStorage),
        ("akka-raft.journal-plugin-id", OwnStorage),
        ("akka-raft.snapshot-directory", OwnStorage),
        ("akka-raft.disk-directory", OwnStorage),
        ("akka-raft.dispatcher", OwnThreads),
        ("akka-raft.state-machine-dispatcher", OwnThreads),
        ("akka-raft.client.dispatcher", OwnThreads),
    ];

    private readonly string _section = $"akka-raft-regions.{name}";

    /// <summary>The user's journal under a plugin id of its own, so that no other actor shares its breaker or its order.</summary>
    public RaftJournal? Storage { get; } = options.Journal?.CopyFor($"region-{name}");

    /// <summary>
    /// The dispatcher whose one thread runs the node's actor, its servers and their journal. Their messages then need no thread switch.
    /// </summary>
    public string Dispatcher => $"{_section}.servers";

    public string SharedJournalId => $"{_section}.journal";

    /// <summary>The id of the plugin through which the placement group reaches the same journal.</summary>
    public string PlacementJournalId => $"{_section}.placement-journal";

    public Config ToHocon()
    {
        var lines = new HoconLines();
        AddDispatcher("servers", threads: 1);
        AddDispatcher("state-machines", Math.Max(1, options.StateMachineThreads));

        // Akka's default is a turn of 30 messages. A flooded group would then keep its thread for seconds.
        lines.Add($"{_section}.state-machines.throughput-deadline-time", TimeSpan.FromMilliseconds(20));
        AddDispatcher("snapshots", SnapshotThreads);
        AddDispatcher("background", SnapshotThreads);
        return lines
            .Add($"{Dispatcher}.throughput", MessagesPerTurn)
            .Add($"{SharedJournalId}.class", $"{typeof(SharedJournal).FullName}, AkkaRaft.Sharding")
            .Add($"{SharedJournalId}.plugin-dispatcher", Dispatcher)
            .Add($"{SharedJournalId}.storage", Storage?.Plugin)
            .Add($"{PlacementJournalId}.class", $"{typeof(JournalAlias).FullName}, AkkaRaft.Sharding")
            .Add($"{PlacementJournalId}.plugin-dispatcher", Dispatcher)
            .Add($"{PlacementJournalId}.journal", SharedJournalId)
            .ToConfig();

        void AddDispatcher(string key, int threads) => lines
            .Add($"{_section}.{key}.type", $"{typeof(SharedThreadsDispatcher).FullName}, AkkaRaft")
            .Add($"{_section}.{key}.threads", threads);
    }

    public TaskScheduler BackgroundOf(ActorSystem system) => new DispatcherTasks(system.Dispatchers.Lookup($"{_section}.background"));

    /// <summary>Returns the settings of each group, and of this node's client of each group. It logs how they differ from HOCON.</summary>
    /// <exception cref="RaftConfigurationException">A setting is invalid.</exception>
    public (RaftSettings Server, RaftClientSettings Client) Read(ActorSystem system, bool isProxy)
    {
        var config = NamedSettings.OwnOf(system.Settings.Config, name).WithFallback(system.Settings.Config);
        var server = GroupSettings.Divide(ReadServer(system, config, isProxy), config, options);
        var client = GroupSettings.Divide(RaftClientSettings.From(config), config, options);

        // In a host that also runs a single group, these settings are meant for that group.
        var log = BoundedLog.For(system);
        var level = HostedServers.Of(system).All.Count > 0 ? LogLevel.InfoLevel : LogLevel.WarningLevel;
        var ignored = Ignored.Where(setting => !HoconLines.HasDefault(config, setting.Key))
            .Where(setting => config.GetValue(setting.Key).GetString() != EventLoop)
            .Select(setting => $"ignores {setting.Key}. {setting.Why}.")
            .ToList();
        if (ignored.Count > 0)
        {
            log.Log(level, cause: null, "The region '{Region}' {Settings}", name, string.Join(" It ", ignored));
        }

        if (!isProxy)
        {
            log.Info("{Region}: each group has {Limits}", name, GroupSettings.Describe(server, client));
        }

        return (server, client);
    }

    /// <summary>Reads <c>akka-raft</c> as if for a single server on this node, which also checks the journal and the network.</summary>
    private RaftSettings ReadServer(ActorSystem system, Config config, bool isProxy)
    {
        var self = new RaftMember(new ServerId(SharedJournal.PersistenceId), $"{((ExtendedActorSystem)system).Provider.DefaultAddress}");
        var own = new HoconLines()
            .Add("akka.actor.provider", system.Settings.ProviderClass)
            .Add("akka-raft.cluster-id", name)
            .Add("akka-raft.server-id", self.Id.Value)
            .Add("akka-raft.members", new[] { self })
            .Add("akka-raft.discovery", MemberDiscovery.Static)
            .Add("akka-raft.disk-directory", options.DataDirectory)
            .Add("akka-raft.journal-plugin-id", Storage?.Plugin);
        if (!isProxy && SettingsReader.WithDefaults(config).Switch("akka-raft.archive-log"))
        {
            throw new RaftConfigurationException(
                "akka-raft.archive-log", "on",
                "a region has no single log to archive. If that is meant for a state machine in this host, also set"
                + $" {NamedSettings.SectionOf(name)}.archive-log = off");
        }

        var single = RaftSettings.From(own.ToConfig().WithFallback(config), hasJournal: !isProxy);
        if (!isProxy)
        {
            PluginChecks.CheckPackages(system, single);
        }

        return single with
        {
            Join = true,
            JournalPluginId = SharedJournalId,
            Dispatcher = Dispatcher,
            StateMachineDispatcher = $"{_section}.state-machines",
            SnapshotDispatcher = $"{_section}.snapshots",
            Protocol = single.Protocol with
            {
                Sleeps = true,
                LeaseReads = false,

                // The node's client finds the leader itself, and the placement chooses that leader.
                ForwardToLeader = false,
                Priority = 0,

                // This leaves the commit index to the heartbeats. A group gets few commands, so most would need a notice of their own.
                CommitNoticeDelay = single.Protocol.HeartbeatInterval,
            },
        };
    }
}
