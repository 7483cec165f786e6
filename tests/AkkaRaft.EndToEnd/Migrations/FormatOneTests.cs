extern alias SeatsSample;

using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using AkkaRaft.EndToEnd.Commands;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Operators;
using AkkaRaft.EndToEnd.Upgrades;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using Xunit.Abstractions;
using static AkkaRaft.EndToEnd.Migrations.MigratingCluster;

namespace AkkaRaft.EndToEnd.Migrations;

/// <summary>Today's build refuses a directory of format 1 and leaves it unchanged. The backup that it advises restores.</summary>
[Collection(FormerBuilds.Collection)]
[Trait("Lane", "nightly-migration")]
public sealed class FormatOneTests(ITestOutputHelper output) : IDisposable
{
    private const long LeaseId = 77;
    private const int LeaseSeconds = 3600;

    /// <summary>Long enough to take a backup on a busy machine before the hold expires.</summary>
    private const int ShortHoldSeconds = 20;

    private readonly TemporaryFolder _folder = new();
    private readonly HttpClient _http = new(new HttpClientHandler { UseProxy = false });

    private string Backup => Path.Combine(_folder.Path, "backup");

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    [Fact]
    [RunsAdvice("FormatOne: backup", "FormatOne: restore")]
    public async Task A_backup_of_the_store_restores_its_keys_leases_and_users()
    {
        var former = await FormerBuilds.OfFormatOneAsync();
        await using var old = new ClusterProcess(nodes: 3) { Program = former.Program };
        await old.StartAsync();
        await old.EnableAuthAsync();
        await old.PostAsync("lease/grant", new Dictionary<string, long> { ["ID"] = LeaseId, ["TTL"] = LeaseSeconds });
        await old.PostAsync("kv/put", new { key = Bytes("apple"), value = Bytes("green") });
        await old.PostAsync("kv/put", new { key = Bytes("apple"), value = Bytes("red") });
        await old.PostAsync("kv/put", new { key = Bytes("binary"), value = new byte[] { 0, 255, 128 } });
        await old.PostAsync("kv/put", new { key = Bytes("deleted"), value = Bytes("gone") });
        await old.PostAsync("kv/deleterange", new { key = Bytes("deleted") });
        await old.PostAsync("kv/put", new { key = Bytes("leased"), value = Bytes("held"), lease = LeaseId });
        var range = await old.PostAsync("kv/range", new { key = Bytes("\0"), range_end = Bytes("\0") });
        List<KeyEntry> written = [.. range.GetProperty("kvs").EnumerateArray().Select(EntryOf)];
        Assert.Equal(["apple", "binary", "leased"], written.Select(entry => entry.Key));
        (await former.RunAsync(["backup", Backup, "--user", ClusterProcess.LoginOf("root"), .. old.Contact])).AssertSucceeded();
        await old.StopAsync();

        await AssertRefusedUnchangedAsync(Path.Combine(old.Folder, "node1"), () => new RunningProgram(old.Folder,
        [
            "dotnet", CommandLineRun.Program, "node", "--config", Path.Combine(Checkout.Root, "hocon", "cluster.conf"), "--id", "node1",
            "--port", $"{old.Port}", "--set", "akka-raft.data-directory=node1", "--set", $"akka-raft.cluster-id=local-{old.Port}",
            "--set", $"akka-raft.members=[{{ id = node1, address = \"127.0.0.1:{old.Port}\" }}]",
        ]));

        await using var cluster = TestCluster.Prepare(new TestClusterOptions());
        (await CommandLineRun.RunAsync("restore", Backup, "--config", cluster.Nodes[0].ConfigFile)).AssertSucceeded();
        Array.ForEach(All, node => cluster.StartNode(node));
        using var root = cluster.Session.KeyValue.WithUser("root", "root:ä");
        using var ann = cluster.Session.KeyValue.WithUser("ann", "ann:ä");
        Assert.Equal(written, await root.ListAsync().ToListAsync());
        var lease = await root.GetLeaseAsync(LeaseId);
        Assert.Equal((TimeSpan.FromSeconds(LeaseSeconds), 1), (lease.TimeToLive, lease.Keys));
        await ann.SetAsync("apricot", "orange");
        var refusal = await Assert.ThrowsAsync<KeyValueRefusedException>(() => ann.GetAsync("binary"));
        Assert.Equal(KeyValueError.PermissionDenied, refusal.Error);
        await Assert.ThrowsAsync<KeyValueRefusedException>(() => cluster.Session.KeyValue.GetAsync("apple"));
        Assert.Equal(1, (await root.RevokeLeaseAsync(LeaseId)).RemovedKeys);
    }

    [Fact]
    public async Task A_backup_of_a_typed_host_restores_its_state_timers_and_events()
    {
        var former = await FormerBuilds.OfFormatOneAsync();
        var port = Ports.Row(All.Length);
        var httpPort = Ports.Row(All.Length);
        await BackUpSeatsAsync(former, port, httpPort);

        await AssertRefusedUnchangedAsync(
            Path.Combine(_folder.Path, "data", "node1"), () => StartSeats(ReadmeProgram.SampleAssembly("Seats"), 0, port, httpPort));

        await using var host = new TestHost(akka => akka.WithRaft<SeatsSample::Seats>(raft =>
        {
            raft.ClusterId = "seats";
            raft.ServerId = "restored";
            raft.AddMembers($"restored=127.0.0.1:{port}").UseSqlite(Path.Combine(_folder.Path, "restored"));
            raft.RestoreFrom = Backup;
        }));
        await host.StartAsync();
        using var deadline = new CancellationTokenSource(Eventually.Timeout);
        var events = host.Client.SubscribeAsync<SeatsSample::SeatEvent>(after: 0, cancellationToken: deadline.Token);
        var feed = await events.Take(5).ToListAsync();

        // The timer of the short hold has fired in the restored cluster.
        Assert.Equal(
            ["SeatHeld A1", "SeatBooked A1", "SeatHeld B1", "SeatHeld C1", "SeatReleased C1"],
            feed.Select(published => $"{published.Event.GetType().Name} {published.Event.Seat}"));
        var seats = await host.Client.QueryAsync(new SeatsSample::Reservations());
        Assert.Equal(
            [("A1", "ann@example.com", true), ("B1", "bob@example.com", false)],
            seats.Select(seat => (seat.Key, seat.Value.Guest, seat.Value.IsBooked)).Order());

        // A booking cancels the other timer by its key.
        var contact = $"akka.tcp://app@127.0.0.1:{port}";
        Assert.Equal(1, (await host.Client.StatusAsync(contact)).PendingTimers);
        Assert.True(await host.Client.ProposeAsync(new SeatsSample::Book("B1", "bob@example.com")));
        await Eventually.IsTrueAsync("the timer to be canceled", async () => (await host.Client.StatusAsync(contact)).PendingTimers == 0);
    }

    [Fact]
    public async Task A_backup_of_a_region_restores_its_entities()
    {
        var former = await FormerBuilds.OfFormatOneAsync();
        await using var region = new MigratingRegion(output);
        await region.StartAsync(former, All);
        await region.WriteAsync();
        await region.WriteAsync();
        (await former.RunAsync(["backup", Backup, .. region.ContactOf(0)])).AssertSucceeded();
        region.Kill(All);

        await AssertRefusedUnchangedAsync(region.DirectoryOf(0), () =>
        {
            region.Start(build: null, 0);
            return region[0];
        });

        Array.ForEach(All, node => Directory.Delete(region.DirectoryOf(node), recursive: true));
        region.Options = new() { ["RestoreFrom"] = Backup };
        region.Start(build: null, 0);
        region.Options = new() { ["Join"] = "true" };
        region.Start(build: null, 1, 2);
        await region.WhenReadyAsync(All);
        await region.AssertContentsAsync();
        await region.WriteAsync();
    }

    private static async Task AssertRefusedUnchangedAsync(string directory, Func<RunningProgram> start)
    {
        var before = HashesOf(directory);

        using var refused = start();

        Assert.NotEqual(0, await refused.ExitCodeAsync());
        Assert.Matches("(?i)format 1.*backup.*restore", refused.Output);
        Assert.Equal(before, HashesOf(directory));
    }

    private static Dictionary<string, string> HashesOf(string directory) => Directory.GetFiles(directory, "*", SearchOption.AllDirectories)
        .ToDictionary(file => file, file => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file))));

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>Reads a key as etcd's JSON has it. Its numbers are strings, and absent if they are 0.</summary>
    private static KeyEntry EntryOf(JsonElement json)
    {
        return new KeyEntry(
            json.GetProperty("key").GetBytesFromBase64(), json.GetProperty("value").GetBytesFromBase64(),
            Number("mod_revision"), Number("create_revision"), Number("version"), Number("lease"));

        long Number(string name) => json.TryGetProperty(name, out var field) ? long.Parse(field.GetString()!) : 0;
    }

    /// <summary>Backs up one booking and two holds, whose timers are pending. Then kills the hosts.</summary>
    private async Task BackUpSeatsAsync(ReleasedBuild former, int port, int httpPort)
    {
        using var first = StartSeats(former.AssemblyOf(FormerBuilds.Seats), 0, port, httpPort);
        using var second = StartSeats(former.AssemblyOf(FormerBuilds.Seats), 1, port, httpPort);
        using var third = StartSeats(former.AssemblyOf(FormerBuilds.Seats), 2, port, httpPort);
        await HealthChecks.AwaitAsync(httpPort, "/seats", HttpStatusCode.OK, "{}");
        string[] requests =
        [
            "A1/hold?guest=ann@example.com", "A1/book?guest=ann@example.com", "B1/hold?guest=bob@example.com",
            $"C1/hold?guest=cy@example.com&seconds={ShortHoldSeconds}",
        ];
        foreach (var request in requests)
        {
            using var response = await _http.PostAsync($"http://127.0.0.1:{httpPort}/seats/{request}", content: null);
            Assert.Equal(HttpStatusCode.NoContent, response.StatusCode);
        }

        (await former.RunAsync("backup", Backup, "--contact", $"seats@127.0.0.1:{port}", "--timeout", "40")).AssertSucceeded();
        Assert.Contains("C1", await _http.GetStringAsync($"http://127.0.0.1:{httpPort}/seats"));
    }

    private RunningProgram StartSeats(string program, int node, int port, int httpPort) =>
        new(_folder.Path, ["dotnet", program, $"--node={node + 1}", $"--port={port}", $"--urls=http://127.0.0.1:{httpPort + node}"]);
}
