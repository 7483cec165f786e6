using System.Text;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Deployment;

/// <summary>Checks the alert rules and the metrics of the etcd port with Prometheus's own tool.</summary>
[Trait("Lane", "nightly-alerts")]
public sealed class AlertRulesTests
{
    [FactWith(SystemPackage.Promtool)]
    public async Task The_rules_pass_their_tests()
    {
        var run = await CommandLineRun.RunInAsync(Path.Combine(Checkout.Root, "deploy"), "promtool", "test", "rules", "alerts.test.yml");

        run.AssertSucceeded();
    }

    [FactWith(SystemPackage.Promtool)]
    public async Task The_metrics_of_the_etcd_port_pass_the_linter()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync(nodes: 1);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var metrics = await http.GetByteArrayAsync($"{cluster.EtcdUrls[0]}/metrics");

        var run = await FinishedProgram.RunAsync(new("promtool", ["check", "metrics"]), TimeSpan.FromMinutes(1), metrics);

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Contains("\netcd_server_has_leader ", Encoding.UTF8.GetString(metrics));
    }
}
