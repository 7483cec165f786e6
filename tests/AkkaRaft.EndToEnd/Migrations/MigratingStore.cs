using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Upgrades;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Migrations;

/// <summary>The program's store. Each node includes the HOCON file that its build ships.</summary>
internal sealed class MigratingStore : MigratingGroup
{
    private const int KeysPerRound = 20;

    /// <summary>No lease expires during a test.</summary>
    private static readonly TimeSpan LeaseTime = TimeSpan.FromHours(1);

    private readonly int _firstPort = Ports.Row(All.Length);
    private readonly ClusterConnection _session;
    private readonly List<long> _leases = [];
    private List<KeyEntry> _entries = [];

    public MigratingStore(ITestOutputHelper output)
        : base(output) => _session = ClusterConnection.Start([.. All.Select(ContactOf)], Eventually.Timeout);

    /// <summary>The file in <c>hocon</c> that selects the journal.</summary>
    public string ShippedFile { get; init; } = "cluster.conf";

    public string Hocon { get; init; } = "";

    /// <summary>The servers' ids, without their numbers.</summary>
    public string IdPrefix { get; init; } = "node";

    public override RaftClient Client => _session.Client;

    public KeyValueClient Store => _session.KeyValue;

    public string IdOf(int node) => $"{IdPrefix}{node + 1}";

    public override string DirectoryOf(int node) => Path.Combine(Folder, "data", IdOf(node));

    /// <summary>Sets, overwrites and deletes keys, with and without leases and conditions. Then makes the servers compare states.</summary>
    public override async Task WriteAsync()
    {
        var round = _leases.Count;
        var kept = await Store.GrantLeaseAsync(LeaseTime);
        var revoked = await Store.GrantLeaseAsync(LeaseTime);
        _leases.Add(kept.Id);
        await Store.SetAsync($"{round}/leased", "kept", kept.Id);
        await Store.SetAsync($"{round}/revoked", "gone", revoked.Id);
        await Store.RevokeLeaseAsync(revoked.Id);
        for (var key = 0; key < KeysPerRound; key++)
        {
            await Store.SetAsync($"{round}/deleted/{key}", "gone");
            await Store.DeleteAsync($"{round}/deleted/{key}");
            await Store.SetAsync($"{round}/kept/{key}", $"{key}");
            await Store.SetAsync("overwritten", $"{round}/{key}".PadRight(1000));
        }

        Assert.True((await Store.CompareAndSetAsync($"{round}/kept/0", "0", "replaced")).Succeeded);
        Assert.False((await Store.CompareAndSetAsync($"{round}/kept/1", "0", "replaced")).Succeeded);
        await Client.CompareStatesAsync();
        _entries = await Store.ListAsync().ToListAsync();
        Assert.Equal(KeysPerRound + 1, _entries.Count(entry => entry.Key.StartsWith($"{round}/", StringComparison.Ordinal)));
    }

    public override async Task AssertContentsAsync()
    {
        await AssertKeysAsync();
        await AssertAgreeAsync(All);
    }

    /// <summary>Asserts that the keys have the values, revisions, versions and leases that they had after the last write.</summary>
    public async Task AssertKeysAsync()
    {
        Assert.Equal(_entries, await Store.ListAsync().ToListAsync());
        foreach (var id in _leases)
        {
            var lease = await Store.GetLeaseAsync(id);
            Assert.Equal((LeaseTime, 1), (lease.TimeToLive, lease.Keys));
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await _session.DisposeAsync();
        await base.DisposeAsync();
    }

    protected override string ContactOf(int node) => ContactPoint.Parse($"127.0.0.1:{_firstPort + node}", tls: false);

    protected override RunningProgram Launch(ReleasedBuild? build, int node)
    {
        var members = All.Select(member => $"{{ id = {IdOf(member)}, address = \"127.0.0.1:{_firstPort + member}\" }}");
        var file = Path.Combine(Folder, $"{IdOf(node)}.conf");
        File.WriteAllText(file, $$"""
            include {{HoconText.Quote(Path.Combine(build?.Root ?? Checkout.Root, "hocon", ShippedFile))}}

            akka.remote.dot-netty.tcp.port = {{_firstPort + node}}
            akka-raft.server-id = {{IdOf(node)}}
            akka-raft.members = [{{string.Join(", ", members)}}]
            {{Hocon}}

            """);
        return new RunningProgram(Folder, ["dotnet", build?.Program ?? CommandLineRun.Program, "node", "--config", file]);
    }
}
