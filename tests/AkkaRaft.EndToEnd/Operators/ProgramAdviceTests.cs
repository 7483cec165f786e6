using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Operators;

/// <summary>The commands that <c>akkaraft</c> and its nodes advise work as printed, on non-default ports.</summary>
[Trait("Lane", "nightly-operators")]
public sealed class ProgramAdviceTests
{
    private readonly ConcurrentQueue<string> _log = new();

    [Fact]
    [RunsAdvice("ProblemMonitor: member update", "StatusReport: member remove", "FormationText: member add")]
    public async Task The_advised_commands_move_remove_and_add_members()
    {
        await using var cluster = Prepare(new TestClusterOptions());
        cluster.StartNode(0);
        await Eventually.IsTrueAsync("node1 to answer", async () => (await RunAsync(cluster, "status")).ExitCode == 0);
        var unformed = await RunAsync(cluster, "form", "--without", "node3", "--timeout", "3");
        unformed.AssertRefused(1, "is not formed", "waiting for node2 to start");
        cluster.StartNode(1);
        cluster.StartNode(2);
        await cluster.SetAsync("k", "v");

        // Its file names no other member. From this addition on, the log has the addresses.
        cluster.StartJoiningNode();
        var add = Advice.In(await LineAsync("member add node4"), "member add").Replace("MEMBER", ContactOf(cluster));
        Assert.Contains("node4", (await Advice.RunAsync(add)).AssertSucceeded());
        await ClusterChecks.AssertNodesAgreeAsync(cluster);

        await cluster.KillAsync(2);
        var address = cluster.MoveNode(2);
        Assert.Contains(address, await Advice.FollowAsync(await LineAsync("member update"), "member update"));

        await cluster.KillAsync(2);
        Assert.DoesNotContain("node3", await Advice.FollowAsync(await AdviceAfterAMinuteAsync(cluster, "node3"), "member remove"));

        // A newcomer without join = on learns from a member that the cluster exists.
        var fifth = cluster.StartJoiningNode();
        await cluster.KillAsync(fifth);
        var members = new[] { 0, fifth }.Select(node => cluster.Nodes[node])
            .Select(node => $$"""{ id = {{node.Name}}, address = "{{node.Contact}}" }""");
        File.AppendAllText(cluster.Nodes[fifth].ConfigFile, $"\nakka-raft {{ join = off, members = [{string.Join(", ", members)}] }}");
        cluster.StartNode(fifth);
        Assert.Contains("node5", await Advice.FollowAsync(await LineAsync("without this server"), "member add"));
    }

    [Fact]
    [RunsAdvice("StatusReport: recover", "RecoveryCommands: form")]
    public async Task The_advised_commands_recover_a_cluster_and_form_it_without_a_member()
    {
        await using var cluster = TestCluster.Start();
        await cluster.SetAsync("k", "kept");
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        await cluster.KillAllAsync();
        Directory.Delete(cluster.DataFolder(1), recursive: true);
        Directory.Delete(cluster.DataFolder(2), recursive: true);
        Array.ForEach([0, 1, 2], node => cluster.StartNode(node));
        var status = await Eventually.GetAsync(
            "the advice", async () => (await RunAsync(cluster, "status")).Output is var text && text.Contains("recover") ? text : null);
        await cluster.KillAllAsync();
        var survivor = Path.Combine(cluster.Folder, "survivor");
        Directory.Move(cluster.DataFolder(0), survivor);

        var recover = Advice.In(status, "recover").Replace("DATA_DIR", survivor).Replace("NODE.conf", cluster.Nodes[0].ConfigFile);
        (await Advice.RunAsync(recover)).AssertRefused(ExitCodes.WrongUse, "To proceed, pass --i-accept-data-loss");
        var nextSteps = (await Advice.RunAsync($"{recover} --i-accept-data-loss")).AssertSucceeded();
        cluster.StartNode(0);
        cluster.StartNode(1);
        (await Advice.RunAsync(Advice.In(nextSteps, "form").Replace("MEMBER", "node3"))).AssertSucceeded();

        Assert.Equal("kept", (await cluster.Session.KeyValue.GetAsync("k"))!.Value.Text);
    }

    [Fact]
    [RunsAdvice("KeyValueStore: limits", "ConfiguredLimits: limits")]
    public async Task A_store_over_its_quota_says_so_everywhere_and_the_advised_commands_end_that()
    {
        const string quota = "akka-raft.store-limits.quota = 1KiB";
        await using var cluster = Prepare(new TestClusterOptions { Nodes = 1, WithEtcd = true, Overrides = quota });
        var http = cluster.ServeHttp()[0];
        var etcd = new Uri(cluster.EtcdUrls[0]).Port;
        cluster.StartNode(0);
        await cluster.WaitForEtcdAsync(0);
        await Eventually.IsTrueAsync("the quota", async () => (await RunAsync(cluster, "limits")).Output.Contains("Quota: 1024 "));
        (await RunAsync(cluster, "set", "k", new string('v', 2000))).AssertRefused(ExitCodes.Failure, "space exceeded");

        await HealthChecks.AwaitAsync(etcd, "/health", HttpStatusCode.ServiceUnavailable, "NOSPACE");
        Assert.Equal(HttpStatusCode.OK, (await HealthChecks.GetAsync(etcd, "/health?exclude=CORRUPT&exclude=NOSPACE"))?.Status);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await HealthChecks.GetAsync(etcd, "/health?exclude=CORRUPT"))?.Status);
        Assert.Contains("Error: NOSPACE", (await RunAsync(cluster, "status")).AssertUnhealthy());
        await LineAsync("NOSPACE");
        await Eventually.IsTrueAsync("the metric", async () => (await HealthChecks.GetAsync(http, "/metrics"))!.Value.Text
            .Split('\n').Any(line => line.Contains("raft_problem_kind=\"alarm\"") && line.Contains("} 1")));

        // The alarm is part of the state, so it outlasts a restart. A larger quota in the file changes nothing by itself.
        await cluster.KillAsync(0);
        File.AppendAllText(cluster.Nodes[0].ConfigFile, "\nakka-raft.store-limits { quota = 1MiB, history-age = 90s, history-size = unlimited }");
        _log.Clear();
        cluster.StartNode(0);
        var limits = await Advice.FollowAsync(await LineAsync("applies only when"), "limits");
        await Advice.FollowAsync(await LineAsync("NOSPACE"), "limits");

        Assert.Contains("History size: unlimited. History age: 90 s. Quota: 1048576 bytes.", limits);
        Assert.DoesNotContain("NOSPACE", (await RunAsync(cluster, "status")).AssertSucceeded());
        await cluster.SetAsync("k", new string('v', 2000));
    }

    /// <summary>A leader reports a member as lost only after a minute, so this adds that to its real status.</summary>
    private static async Task<string> AdviceAfterAMinuteAsync(TestCluster cluster, string member)
    {
        var leader = await Eventually.GetAsync(
            "a leader", async () => (await StatusReport.AskAllAsync(cluster.Client, cluster.Contacts, default)).LatestLeader());
        var later = leader with { Status = leader.Status! with { LostMembers = [new ServerId(member)] } };
        return JsonElement.Parse(StatusReport.ToJson([later])).GetProperty("advice")[0].GetString()!;
    }

    private static string ContactOf(TestCluster cluster) => ContactPoint.ShortName(cluster.Nodes[0].Contact);

    private static Task<CommandLineRun> RunAsync(TestCluster cluster, params string[] command) =>
        CommandLineRun.RunAsync([.. command, "--contact", ContactOf(cluster)]);

    private TestCluster Prepare(TestClusterOptions options) =>
        TestCluster.Prepare(options with { Output = (_, line) => _log.Enqueue(line) });

    private Task<string> LineAsync(string words) =>
        Eventually.GetAsync($"'{words}' in the log", () => Task.FromResult(_log.FirstOrDefault(line => line.Contains(words))));
}
