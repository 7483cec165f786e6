using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Upgrades;
using AkkaRaft.Node.Connection;
using AkkaRaft.Settings;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Migrations;

/// <summary>samples/Carts: persistent actors with events, snapshots and a query by tag, on the plugin for Akka.Persistence.</summary>
internal sealed partial class MigratingCarts : MigratingGroup
{
    /// <summary>A cart saves a snapshot at every third item, so it recovers from both a snapshot and events.</summary>
    private const int ItemsPerRound = 4;

    private readonly int _firstPort = Ports.Row(All.Length);
    private readonly ClusterConnection _session;
    private readonly Cart[] _carts = [new("ann"), new("bob"), new("cy")];

    public MigratingCarts(ITestOutputHelper output)
        : base(output) => _session = ClusterConnection.Start([.. All.Select(ContactOf)], Eventually.Timeout);

    public override RaftClient Client => _session.Client;

    public override string DirectoryOf(int node) => Path.Combine(Folder, "data", "carts", $"node{node}");

    public override async Task WriteAsync()
    {
        for (var item = 0; item < ItemsPerRound; item++)
        {
            await AddToEachAsync();
        }
    }

    /// <summary>The sample shows a cart only when it adds an item, so this writes too.</summary>
    public override async Task AssertContentsAsync()
    {
        await AddToEachAsync();
        var items = _carts.Sum(cart => cart.Items);
        await this[0].UntilAsync("the projection to count all items", async () => await TryAddAsync(_carts[0]) >= items);
        await AssertAgreeAsync(All);
    }

    public override async ValueTask DisposeAsync()
    {
        await _session.DisposeAsync();
        await base.DisposeAsync();
    }

    protected override string ContactOf(int node) =>
        NamedSettings.WithPath($"akka.tcp://shop@127.0.0.1:{_firstPort + node}", "persistence");

    protected override RunningProgram Launch(ReleasedBuild? build, int node)
    {
        var program = build?.AssemblyOf(FormerBuilds.Carts) ?? ReadmeProgram.SampleAssembly("Carts");
        return new RunningProgram(Folder, ["dotnet", program, $"node{node}", "--port", $"{_firstPort}"]);
    }

    [GeneratedRegex(@"(\d+) items.* counted (\d+)")]
    private static partial Regex Answer();

    /// <summary>The sample gives up on an answer while Akka.Cluster is still forming.</summary>
    private async Task AddToEachAsync()
    {
        foreach (var cart in _carts)
        {
            await this[0].UntilAsync($"the cart of {cart.Owner}", async () => await TryAddAsync(cart) is not null);
        }
    }

    /// <summary>Adds an item, and checks the cart's count. Returns the count of the projection, or null if there is no answer.</summary>
    private async Task<int?> TryAddAsync(Cart cart)
    {
        var answers = this[0].Lines.Where(line => line.StartsWith($"{cart.Owner}: ", StringComparison.Ordinal));
        var before = answers.Count();
        this[0].Send(cart.Owner);
        await this[0].UntilAsync("an answer", () => Task.FromResult(answers.Count() > before));
        if (Answer().Match(answers.Last()) is not { Success: true, Groups: [_, var inCart, var sold] })
        {
            cart.InDoubt++;
            return null;
        }

        var items = int.Parse(inCart.Value);
        Assert.InRange(items, cart.Items + 1, cart.Items + 1 + cart.InDoubt);
        cart.InDoubt -= items - cart.Items - 1;
        cart.Items = items;

        // A projection that has lost its offset would count items twice.
        var counted = int.Parse(sold.Value);
        Assert.InRange(counted, 0, _carts.Sum(each => each.Items + each.InDoubt));
        return counted;
    }

    private sealed class Cart(string owner)
    {
        public string Owner => owner;

        public int Items { get; set; }

        /// <summary>The items that got no answer, and may still be added.</summary>
        public int InDoubt { get; set; }
    }
}
