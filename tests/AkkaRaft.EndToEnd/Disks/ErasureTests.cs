using System.Text;
using System.Text.Json.Serialization;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Disks;

/// <summary>The guide's steps remove a deleted value from each file of a node.</summary>
[Trait("Lane", "nightly-archive")]
public sealed class ErasureTests : IAsyncLifetime
{
    /// <summary>Nothing in it repeats, so compression leaves it as it is.</summary>
    private const string Secret = "Zq8xKv3Wm7Yp2Jf9Tg4Hb6Nc1Ld5Rs0E";

    private int[] _members = ThreeNodes.All;

    private TestHosts Hosts { get; } = new();

    private RaftClient Client => Hosts[0].Client;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Hosts.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_two_snapshots_only_the_journal_has_remains_and_a_replaced_node_has_none(bool usesSqlite)
    {
        await Task.WhenAll(_members.Select(node => StartAsync(node, Configure)));
        await StoreAndEraseAsync();
        await Hosts.StopAsync(2);
        Assert.DoesNotContain(FilesWithSecret(2), file => file.Contains("snapshots"));

        Directory.Delete(DirectoryOf(2), recursive: true);
        await StartAsync(2, Configure);

        await Hosts.StopAsync(2);
        Assert.NotEmpty(Directory.GetFiles(DirectoryOf(2), "*.snapshot", SearchOption.AllDirectories));
        Assert.Empty(FilesWithSecret(2));

        RaftServerOptions Configure(RaftServerOptions raft, string directory) =>
            usesSqlite ? raft.UseSqlite(directory) : raft.UseFileJournal(directory);
    }

    [Fact]
    public async Task State_on_disk_has_remains_that_a_backup_and_a_restore_leave_behind()
    {
        _members = [0];
        await StartAsync(0, (raft, directory) => raft.UseSqlite(directory).UseStateOnDisk());
        await StoreAndEraseAsync();
        var backup = Hosts.PathOf("backup");
        await using (var file = File.Create(backup))
        {
            await Client.BackupAsync(file, ContactOf(0));
        }

        await Hosts.StopAsync(0);
        Assert.Contains(FilesWithSecret(0), file => file.EndsWith(".sst", StringComparison.Ordinal));

        Directory.Delete(DirectoryOf(0), recursive: true);
        await StartAsync(0, (raft, directory) =>
        {
            raft.RestoreFrom = backup;
            return raft.UseSqlite(directory).UseStateOnDisk();
        });

        Assert.Equal(1, await Client.QueryAsync(new CountCustomers()));
        await Hosts.StopAsync(0);
        Assert.False(HasSecret(backup));
        Assert.Empty(FilesWithSecret(0));
    }

    private static bool HasSecret(string file) => File.ReadAllBytes(file).AsSpan().IndexOf(Encoding.UTF8.GetBytes(Secret)) >= 0;

    private IEnumerable<string> FilesWithSecret(int node) =>
        Directory.GetFiles(DirectoryOf(node), "*", SearchOption.AllDirectories).Where(HasSecret);

    private string DirectoryOf(int node) => Hosts.PathOf($"node{node}");

    private string ContactOf(int node) => $"akka.tcp://app@127.0.0.1:{Hosts.PortOf(node)}";

    /// <summary>One snapshot has the secret, and two follow its deletion.</summary>
    private async Task StoreAndEraseAsync()
    {
        SetAddress[] commands = [new("ann", Secret), new("ann", Address: null), new("bob", "Main Street")];
        foreach (var command in commands)
        {
            await Client.ProposeAsync(command);
            foreach (var node in _members)
            {
                await Hosts[node].Client.QueryAsync(new CountCustomers(), Consistency.LinearizableLocal);
                await Client.TakeSnapshotAsync(ContactOf(node));
            }
        }

        // A server deletes the third snapshot in the background.
        await Eventually.IsTrueAsync("two snapshots on each node", () => _members.All(node =>
            Directory.GetFiles(Path.Combine(DirectoryOf(node), "snapshots"), "*.snapshot").Length == 2));
    }

    private async Task StartAsync(int node, Func<RaftServerOptions, string, RaftServerOptions> configure)
    {
        var host = await Hosts.StartAsync(node, akka => akka.WithRaft<AddressBook>(raft =>
        {
            raft.ServerId = $"node{node}";
            configure(raft.AddMembers(_members.Select(member => $"node{member}=127.0.0.1:{Hosts.PortOf(member)}")), DirectoryOf(node));
        }));
        await Eventually.IsTrueAsync($"node{node} to get the data", async () =>
            await host.Client.StatusAsync(ContactOf(node)) is { LastApplied.Value: > 0, Leader: not null });
    }

    [JsonDerivedType(typeof(SetAddress), "set")]
    internal record SetAddress(string Name, string? Address);

    [JsonDerivedType(typeof(CountCustomers), "count")]
    internal record CountCustomers : IReturns<int>;

    internal sealed record Customer(string Address);

    internal sealed class AddressBook() : StateMachine<int, SetAddress, CountCustomers>(0)
    {
        private static readonly Table<string, Customer> Customers = new("customers");

        public override (int State, object? Result) Apply(int state, SetAddress command)
        {
            if (command.Address is { } address)
            {
                Open(Customers).Set(command.Name, new Customer(address));
            }
            else
            {
                Open(Customers).Remove(command.Name);
            }

            return (state, null);
        }

        public override object? Query(int state, CountCustomers query) => Open(Customers).Range(limit: 10).Count();
    }
}
