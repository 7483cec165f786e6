using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.Sharding;

namespace AkkaRaft.EndToEnd.Safeguards;

/// <summary>Users' hosts in this process, with a region of two groups. One of its entities is the <see cref="GuestList"/>.</summary>
internal sealed class RegionNodes : HostNodes
{
    public const string Entity = "party";

    public const string QuickCluster =
        """
        akka.cluster {
          gossip-interval = 200ms, leader-actions-interval = 200ms, periodic-tasks-initial-delay = 200ms, seed-node-timeout = 1s
          downing-provider-class = "", run-coordinated-shutdown-when-down = off
        }
        """;

    private static readonly HashCodeMessageExtractor Extractor = HashCodeMessageExtractor.Create(2, _ => null);

    public Func<IStateMachine> Rules { get; init; } = () => new GuestList();

    /// <summary>The seed nodes of the Akka.Cluster. Only the first one can form it.</summary>
    public IReadOnlyList<int> Seeds { get; init; } = All;

    /// <summary>Returns the journal of a node, in place of <see cref="ThreeNodes.Journal"/>.</summary>
    public Func<int, RaftJournal>? OwnJournal { get; init; }

    protected override string[] Target => ["--region", Name, "--group", Extractor.ShardId(Entity), .. base.Target];

    public RaftRegion this[int node] => RaftRegion.Get(Hosts[node].System);

    public override Task AddAsync(int node, string name) => this[node].ProposeAsync(Entity, new Invite(name));

    public override Task<string[]> ReadAsync(int node) => this[node].QueryAsync(Entity, new ListGuests());

    /// <summary>A region's node passes its checks before all its replicas vote. The tests may stop the next node only after that.</summary>
    public override async Task<(bool Passes, string Words)> ProbeAsync(int node, string kind)
    {
        var (passes, words) = await base.ProbeAsync(node, kind);
        return (passes && !words.Contains("group"), words);
    }

    protected override void AddServers(AkkaConfigurationBuilder akka, int node) => akka
        .WithRemoting("127.0.0.1", Hosts.PortOf(node))
        .WithClustering(new ClusterOptions { SeedNodes = [.. Seeds.Select(seed => $"akka.tcp://app@{AddressOf(seed)}")] })
        .AddHocon(QuickCluster, HoconAddMode.Prepend)
        .WithRaftRegion(Name, _ => Rules(), Extractor, region =>
        {
            region.Repair = Repairs;
            region.RestoreFrom = node == 0 ? RestoreFrom : null;
            WithJournal(region, node);
            if (OwnJournal is not null)
            {
                region.UseJournal(OwnJournal(node), DirectoryOf(node));
            }
        });
}
