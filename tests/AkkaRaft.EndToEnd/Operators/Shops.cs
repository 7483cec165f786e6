using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Hosting;
using AkkaRaft.Sharding;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.EndToEnd.Operators;

/// <summary>The ways in which a user's host can run <see cref="Orders"/>. A command needs other options for each.</summary>
public enum ShopKind
{
    /// <summary>As the default state machine, next to a named one.</summary>
    Default,

    /// <summary>As a named state machine next to the default one, with TLS.</summary>
    NamedWithTls,
    Region,
}

/// <summary>Three users' hosts in this process, with <see cref="Orders"/> under the name <c>orders</c>.</summary>
internal sealed class Shops(ShopKind kind) : HostNodes
{
    public const string Order = "order-1";
    public const int Groups = 3;

    private static readonly HashCodeMessageExtractor Extractor = HashCodeMessageExtractor.Create(Groups, _ => null);

    public TestTls? Tls { get; init; }

    /// <summary>What <see cref="Explode"/> does on a node. The message is longer than a region's status has room for.</summary>
    public Action<int> OnExplode { get; set; } = _ => throw new InvalidOperationException($"boom{new string('!', 500)}");

    public Func<Action, Orders> Rules { get; init; } = explode => new Orders(explode);

    /// <summary>The <see cref="Orders.Bonus"/> of a node that starts.</summary>
    public Func<int, int> BonusOf { get; set; } = _ => 0;

    /// <summary>Whether the nodes that start have the handler <c>mail</c>, which always throws.</summary>
    public bool HasHandler { get; set; }

    /// <summary>Whether the nodes that start run a second region, <c>guests</c>.</summary>
    public bool HasSecondRegion { get; set; }

    /// <summary>The cluster id of the default state machine, if it is not the name of the actor system.</summary>
    public string? ClusterId { get; init; }

    /// <summary>Whether a restore asks for a hold.</summary>
    public bool Holds { get; init; }

    public static int GroupOf(string order) => int.Parse(Extractor.ShardId(order));

    public RaftRegion RegionOn(int node) => RaftRegion.Get(Hosts[node].System, "orders");

    public RaftClient ClientOn(int node) => kind switch
    {
        ShopKind.Default => Hosts[node].Client,
        ShopKind.NamedWithTls => Hosts[node].Services.GetRequiredKeyedService<RaftClient>("orders"),
        _ => RegionOn(node).ClientOf(GroupOf(Order)),
    };

    public Task ProposeAsync(OrderCommand command, string order = Order, CancellationToken cancellation = default) =>
        kind == ShopKind.Region ? RegionOn(0).ProposeAsync(order, command, cancellation) : ClientOn(0).ProposeAsync(command, cancellation);

    /// <summary>Counts the items, by default on the node itself.</summary>
    public Task<int> CountAsync(int node, Consistency? consistency = null) => kind == ShopKind.Region
        ? RegionOn(node).QueryAsync(Order, new CountItems(), consistency ?? Consistency.LinearizableLocal)
        : ClientOn(node).QueryAsync(new CountItems(), consistency ?? Consistency.LinearizableLocal);

    public async Task<RaftStatus> StatusAsync(int node)
    {
        var address = $"akka.{(Tls is null ? "tcp" : "ssl.tcp")}://app@{AddressOf(node)}";
        return await ClientOn(node).StatusAsync(kind == ShopKind.Region ? (await RegionOn(node).StatusAsync()).Node : address);
    }

    /// <summary>Waits until the operator would read some words: in the status of a server, or in that of the region.</summary>
    public Task<string> ProblemAsync(string words) =>
        Eventually.GetAsync($"a problem with '{words}'", async () => (await ProblemsAsync()).Find(problem => problem.Contains(words)));

    public Task UntilNoProblemAsync() => Eventually.IsTrueAsync("the end of all problems", async () => await ProblemsAsync() is []);

    /// <summary>Runs <c>akkaraft</c> with node 1 as the contact.</summary>
    public Task<CommandLineRun> AskAsync(params string[] command) =>
        CommandLineRun.RunAsync([.. command, "--contact", $"app@{AddressOf(1)}"]);

    protected override void AddServers(AkkaConfigurationBuilder akka, int node)
    {
        var bonus = BonusOf(node);
        akka.WithRemoting("127.0.0.1", Hosts.PortOf(node));
        if (Tls is { } tls)
        {
            akka.WithRaftTls(tls.FileOf("ca.pem"), tls.FileOf($"{IdOf(node)}.pem"), tls.FileOf($"{IdOf(node)}.key"));
        }

        if (HasHandler)
        {
            akka.WithRaftEventHandler<OrderEvent, BrokenMail>("mail", kind == ShopKind.Default ? null : "orders");
        }

        switch (kind)
        {
            case ShopKind.Default:
                akka.WithRaft(_ => Create(), ConfigureDefault).WithRaft<GuestList>("guests", ConfigureNamed);
                break;
            case ShopKind.NamedWithTls:
                akka.WithRaft<GuestList>(ConfigureDefault).WithRaft("orders", _ => Create(), ConfigureNamed);
                break;
            default:
                akka.WithClustering(new ClusterOptions { SeedNodes = [.. All.Select(seed => $"akka.tcp://app@{AddressOf(seed)}")] })
                    .AddHocon(RegionNodes.QuickCluster, HoconAddMode.Prepend)
                    .WithRaftRegion("orders", _ => Create(), Extractor, ConfigureRegion);
                break;
        }

        if (HasSecondRegion)
        {
            akka.WithRaftRegion<GuestList>("guests", Extractor, region => region.UseSqlite($"{DirectoryOf(node)}-guests"));
        }

        Orders Create()
        {
            var orders = Rules(() => OnExplode(node));
            orders.Bonus = bonus;
            return orders;
        }


        void ConfigureDefault(RaftServerOptions raft)
        {
            raft.ServerId = IdOf(node);
            raft.ClusterId = ClusterId;
            raft.RestoreFrom = node == 0 ? RestoreFrom : null;
            raft.HoldAfterRestore = Holds;
            raft.AddMembers(All.Select(member => $"{IdOf(member)}={AddressOf(member)}"));
            WithJournal(raft, node);
        }

        void ConfigureNamed(RaftServerOptions raft) => raft.UseSqlite($"{DirectoryOf(node)}-named");

        void ConfigureRegion(RaftRegionOptions region)
        {
            region.RestoreFrom = node == 0 ? RestoreFrom : null;
            region.HoldAfterRestore = Holds;
            region.Join = node != 0 && RestoreFrom is not null;
            WithJournal(region, node);
        }
    }

    private async Task<List<string>> ProblemsAsync()
    {
        if (kind == ShopKind.Region)
        {
            return [.. (await RegionOn(0).StatusAsync()).Groups.Select(group => group.Problem).OfType<string>()];
        }

        var statuses = await Task.WhenAll(Hosts.Running.Select(StatusAsync));
        return [.. statuses.SelectMany(status => status.Problems).Select(problem => problem.Description)];
    }

    private sealed class BrokenMail : IRaftEventHandler<OrderEvent>
    {
        public Task HandleAsync(Published<OrderEvent> published, CancellationToken cancellationToken) => throw new IOException("no mail");
    }
}
