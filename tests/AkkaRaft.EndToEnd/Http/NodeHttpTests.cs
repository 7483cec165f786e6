using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;
using static AkkaRaft.EndToEnd.Harness.HealthChecks;

namespace AkkaRaft.EndToEnd.Http;

/// <summary>The HTTP endpoints of nodes.</summary>
[Trait("Lane", "nightly-dashboard")]
public sealed partial class NodeHttpTests : IDisposable
{
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(20) };

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task A_node_is_live_at_once_and_ready_with_a_leader_and_its_metrics_show_a_failover()
    {
        await using var cluster = Prepare(out var ports);
        cluster.StartNode(0);
        await AwaitAsync(ports[0], "/livez", HttpStatusCode.OK, "ok\n");
        await AwaitAsync(ports[0], "/readyz", HttpStatusCode.ServiceUnavailable, "[-]leader failed: node1 has no leader");
        Assert.Contains("[+]server ok", await TextAsync(ports[0], "/readyz?verbose"));

        cluster.StartNode(1);
        cluster.StartNode(2);
        foreach (var port in ports)
        {
            await AwaitAsync(port, "/readyz", HttpStatusCode.OK, "ok\n");
        }

        Assert.Equal(
            "[+]server ok\n[+]member ok\n[+]health ok\n[+]leader ok\n[+]applied ok\nok\n", await TextAsync(ports[0], "/readyz?verbose"));
        await cluster.SetAsync("a", "b");
        foreach (var contact in cluster.Contacts)
        {
            await cluster.Client.TakeSnapshotAsync(contact);
        }

        var (leader, changes) = await LeaderAsync(ports);
        await AssertNamesAreServedAsync(ports);

        await cluster.KillAsync(leader);
        int[] others = [.. ports.Where((_, node) => node != leader)];
        await Eventually.IsTrueAsync("another leader in the metrics", async () =>
        {
            var scrapes = await Task.WhenAll(others.Select(port => Scrape.OfAsync(_http, port)));
            return scrapes.Sum(scrape => scrape.Sum("raft_server_role", "raft_role", "leader")) == 1
                && scrapes.Max(scrape => scrape.Sum("raft_leader_changes_total")) > changes
                && scrapes.Sum(scrape => scrape.Sum("raft_elections_won_total")) >= 1;
        });
    }

    [Fact]
    public async Task A_port_in_use_is_reported_in_one_line()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1, Overrides = $"akkaraft.http.port = {port}" });

        var run = await CommandLineRun.RunAsync("node", "--config", cluster.Nodes[0].ConfigFile);

        run.AssertRefused(ExitCodes.Failure, $"127.0.0.1:{port} is in use by another process", "akkaraft.http.port");
    }

    private static TestCluster Prepare(out int[] ports)
    {
        var cluster = TestCluster.Prepare(new TestClusterOptions());
        ports = cluster.ServeHttp();
        return cluster;
    }

    /// <summary>Each metric and label that the dashboard and the alerts use is in the scrape of a running node.</summary>
    private async Task AssertNamesAreServedAsync(int[] ports)
    {
        var scrapes = await Task.WhenAll(ports.Select(port => Scrape.OfAsync(_http, port)));
        var served = scrapes.SelectMany(scrape => scrape.Names).ToHashSet();
        foreach (var file in (string[])["alerts.yml", "grafana-dashboard.json"])
        {
            var text = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, file));
            var named = MetricPattern().Matches(text).Select(match => match.Value).Distinct().ToList();
            Assert.NotEmpty(named);

            // The program runs no region. RegionSettingsTests checks those names.
            var missing = named.Except(served).Where(name => !name.StartsWith("raft_region_", StringComparison.Ordinal)).ToList();
            Assert.True(
                missing.Count == 0,
                $"{file} names what no node serves: {string.Join(", ", missing)}. Served: {string.Join(", ", served.Order())}");
        }
    }

    private async Task<(int Node, double Changes)> LeaderAsync(int[] ports)
    {
        var node = -1;
        var scrapes = Array.Empty<Scrape>();
        await Eventually.IsTrueAsync("one leader in the metrics", async () =>
        {
            scrapes = await Task.WhenAll(ports.Select(port => Scrape.OfAsync(_http, port)));
            node = Array.FindIndex(scrapes, scrape => scrape.Sum("raft_server_role", "raft_role", "leader") == 1);
            return node >= 0 && scrapes.All(scrape => scrape.Sum("raft_leader_known") == 1);
        });
        return (node, scrapes.Max(scrape => scrape.Sum("raft_leader_changes_total")));
    }

    private async Task<string> TextAsync(int port, string path)
    {
        using var answer = await _http.GetAsync($"http://127.0.0.1:{port}{path}");
        return await answer.Content.ReadAsStringAsync();
    }

    [GeneratedRegex(@"\b(raft|dotnet)_[a-z0-9_]+")]
    private static partial Regex MetricPattern();
}
