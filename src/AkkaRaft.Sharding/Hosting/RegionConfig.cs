using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Settings;
using AkkaRaft.Sharding.Journal;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>Gives a region its own journal plugin and threads, and derives what the settings of its groups have in common.</summary>
internal sealed class RegionConfig(string name, RaftRegionOptions options)
{
    /// <summary>Enough to overlap the wait for one snapshot's sync with the work on another.</summary>
    private const int SnapshotThreads = 2;

    /// <summary>
    /// The node's actor gets messages from all its replicas, and waits for many between its turns. With Akka's 30 messages per turn,
    /// its beats would be seconds late whenever many groups wake, and the lost links would wake them again.
    /// </summary>
    private const int MessagesPerTurn = 10_000;

    /// <summary>The settings of a single group that <see cref="Read"/> overrides, and why.</summary>
    private static readonly (string Key, string Why)[] Ignored =
    [
        ("akka-raft.lease-reads", "A sleeping leader sends no heartbeats, so it has no lease"),
        ("akka-raft.priority", "The placement chooses the leaders"),
    ];

    private readonly string _section = $"akka-raft-regions.{name}";

    /// <summary>The user's journal under a plugin id of its own, so that no other actor shares its breaker or its order.</summary>
    public RaftJournal? Storage { get; } = options.Journal?.CopyFor($"region-{name}");

    /// <summary>One thread runs the node's actor, its servers and their journal. Their messages then need no thread switch.</summary>
    public string Dispatcher => $"{_section}.servers";

    public string SharedJournalId => $"{_section}.journal";

    /// <summary>The placement group reaches the same journal through this plugin.</summary>
    public string PlacementJournalId => $"{_section}.placement-journal";

    public Config ToHocon()
    {
        var lines = new HoconLines();
        AddDispatcher("servers", threads: 1);
        AddDispatcher("state-machines", Math.Max(1, options.StateMachineThreads));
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

    /// <summary>Reads <c>akka-raft</c> as if for a single server on this node, which also checks the journal and the network.</summary>
    /// <exception cref="RaftConfigurationException">A setting is invalid.</exception>
    public RaftSettings Read(ActorSystem system)
    {
        var self = new RaftMember(new ServerId(SharedJournal.PersistenceId), $"{((ExtendedActorSystem)system).Provider.DefaultAddress}");
        var own = new HoconLines()
            .Add("akka.actor.provider", system.Settings.ProviderClass)
            .Add("akka-raft.cluster-id", name)
            .Add("akka-raft.server-id", self.Id.Value)
            .Add("akka-raft.members", new[] { self })
            .Add("akka-raft.discovery", MemberDiscovery.Static)
            .Add("akka-raft.auto-join", false)
            .Add("akka-raft.disk-directory", options.DataDirectory)
            .Add("akka-raft.journal-plugin-id", Storage!.Plugin);
        var single = RaftSettings.From(own.ToConfig().WithFallback(system.Settings.Config));
        PluginChecks.CheckPackages(system, single);
        foreach (var (key, why) in Ignored.Where(setting => !HoconLines.HasDefault(system.Settings.Config, setting.Key)))
        {
            BoundedLog.For(system).Warning("The region '{Region}' ignores {Setting}. {Why}.", name, key, why);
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

                // Each group gets only a part of the commands. With the usual delay, most would be followed by a message of their own.
                CommitNoticeDelay = single.Protocol.HeartbeatInterval,
            },
        };
    }
}
