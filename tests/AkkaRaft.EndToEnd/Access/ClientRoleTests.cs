using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Messages;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;
using AkkaRaft.Transport;
using AkkaRaft.Wire;

namespace AkkaRaft.EndToEnd.Access;

/// <summary>
/// What a client's certificate cannot do, apart from the requests in the <see cref="AccessTable"/>. The hosts have no guards.
/// </summary>
[Trait("Lane", "nightly-network")]
public sealed class ClientRoleTests
{
    [Theory]
    [InlineData(NodeKind.Program)]
    [InlineData(NodeKind.Host)]
    [InlineData(NodeKind.Region)]
    public async Task A_client_has_no_vote(NodeKind kind)
    {
        await using var nodes = new ClosedNodes(kind) { Count = 3, HasGuards = false };
        await nodes.StartAsync();
        await using var client = new AkkaCaller(nodes, TestTls.App);
        await client.ConnectAsync("");
        var status = await client.Client.StatusAsync(client.Contact);
        var peer = status.Members.First(each => each.Id != status.Server).Id;
        var term = new Term(status.Term.Value + 1000);
        var vote = PeerMessage.Of(status.ClusterId, new RequestVoteReply(peer, status.Server, term, Granted: false)) with
        {
            History = status.History,
        };

        client.Client.System.ActorSelection($"{client.Contact}/server").Tell(vote);

        await AssertRefusedAsync(nodes, "/server (serializer 120, manifest 'p')");
        Assert.True((await client.Client.StatusAsync(client.Contact)).Term < term);
    }

    [Theory]
    [InlineData(NodeKind.Program)]
    [InlineData(NodeKind.Host)]
    public async Task A_node_with_a_clients_certificate_does_not_start_and_is_not_added(NodeKind kind)
    {
        await using var nodes = new ClosedNodes(kind) { HasGuards = false };
        await nodes.StartAsync();
        var port = Ports.Row(1);
        using var folder = new TemporaryFolder();
        await using var server = AsClient(nodes, port, akka => akka.WithRaft<KeyValueStore>(raft =>
        {
            raft.ServerId = "node2";
            raft.AddMembers($"node2=127.0.0.1:{port}").UseSqlite(folder.Path);
        }));
        var refusal = await Assert.ThrowsAsync<RaftStartException>(server.StartAsync);
        Assert.Contains("peers refuse a node that presents a certificate", refusal.Message);

        // Custom code could skip that check. Even then, an operator cannot make it a member.
        port = Ports.Row(1);
        await using var listening = AsClient(nodes, port, _ => { });
        await listening.StartAsync();
        var add = await CommandLineRun.RunAsync(
        [
            "member", "add", "node2", $"127.0.0.1:{port}", "--contact", $"127.0.0.1:{nodes.AkkaPorts[0]}", "--timeout", "5",
            "--user", $"root:{ClosedNodes.Password}", .. nodes.Tls.Options(),
        ]);

        Assert.NotEqual(ExitCodes.Success, add.ExitCode);
        await LogsAsync(nodes, $"127.0.0.1:{port}: it presents a client's certificate (CN=app");
    }

    [Fact]
    public async Task A_client_cannot_join_a_region_nor_back_it_up_nor_change_its_nodes_or_its_placement()
    {
        await using var nodes = new ClosedNodes(NodeKind.Region) { HasGuards = false };
        await nodes.StartAsync();
        using var folder = new TemporaryFolder();
        await using var joining = AsClient(nodes, Ports.Row(1), akka => akka
            .WithClustering(new ClusterOptions { SeedNodes = [nodes.Address] })
            .AddHocon("akka-raft.allow-json-payloads = on", HoconAddMode.Prepend)
            .AddHocon(ClusterSharding.DefaultConfig(), HoconAddMode.Append));
        await joining.StartAsync();
        await AssertRefusedAsync(nodes, "a message for /system/cluster/core/daemon");
        Assert.Equal(3, Cluster.Get(nodes.System).State.Members.Count);

        string[] asClient = ["--contact", $"127.0.0.1:{nodes.AkkaPorts[0]}", "--timeout", "45", .. nodes.Tls.Options(TestTls.App)];
        (await CommandLineRun.RunAsync(["groups", ClosedNodes.Region, .. asClient])).AssertSucceeded();
        var file = Path.Combine(folder.Path, "backup");
        var backup = await CommandLineRun.RunAsync(["backup", file, "--region", ClosedNodes.Region, .. asClient]);
        backup.AssertRefused(ExitCodes.Failure, ClientPermissions.Denied[2..]);

        var region = joining.System.ActorSelection($"{nodes.Address}/user/{RegionRequest.ActorNameOf(ClosedNodes.Region)}");
        foreach (var change in (RegionRequest[])[new(nodes.Address), new() { LostNodes = [nodes.Address] }, new() { Forms = true }])
        {
            Assert.Equal(ClientPermissions.Denied, (await region.Ask<RegionAnswer>(change, Eventually.Timeout)).Refusal);
        }

        var placement = await region.Ask<RegionAnswer>(new RegionRequest { Group = RegionGroup.Placement }, Eventually.Timeout);
        await using var ofPlacement = ClusterConnection.Start(placement.Replicas, Eventually.Timeout, nodes.Tls.Identity(TestTls.App));
        var map = new ProposeRequest(new Command(JournalRecord.RegionSerializerId, "m", default));
        var refusal = await Assert.ThrowsAnyAsync<RaftRequestException>(() => ofPlacement.Client.CallAsync(map, CancellationToken.None));
        Assert.Contains(ClientPermissions.Denied, refusal.Message);

        // An envelope gets to the entity's checks, unless its content could be of any type.
        var plain = await region.Ask<Raft.Rejected>(new ShardingEnvelope(RegionNodes.Entity, "text"), Eventually.Timeout);
        Assert.Contains("System.String", plain.Message);
        var withJson = new ShardingEnvelope(RegionNodes.Entity, new Unbound("text"));
        var inAkkasFormat = new Command(ClientPayloads.ShardingSerializerId, "a", joining.System.Serialization.Serialize(withJson));
        foreach (var request in new object[] { new Raft.Propose(withJson), new AskMessage("", new ProposeRequest(inAkkasFormat), null) })
        {
            Assert.Contains("lets the sender choose the type", (await region.Ask<Raft.Rejected>(request, Eventually.Timeout)).Message);
        }
    }

    [Theory]
    [InlineData(NodeKind.Host)]
    [InlineData(NodeKind.Region)]
    public async Task A_client_cannot_reach_the_applications_actor_and_a_member_can(NodeKind kind)
    {
        await using var nodes = new ClosedNodes(kind) { HasGuards = false };
        await nodes.StartAsync();
        await using var client = new AkkaCaller(nodes, TestTls.App);
        await using var member = new AkkaCaller(nodes);

        OrdersOf(client).Tell("from a client");
        await AssertRefusedAsync(nodes, "a message for /user/orders");
        OrdersOf(member).Tell("from a member");

        await Eventually.IsTrueAsync("the member's order", () => !nodes.Orders.IsEmpty);
        Assert.Equal("from a member", Assert.Single(nodes.Orders));
        Assert.DoesNotContain(nodes.Log, line => line.Contains("Call WithRaftGuards"));

        IActorRef OrdersOf(AkkaCaller caller) =>
            ((ExtendedActorSystem)caller.Client.System).Provider.ResolveActorRef($"{nodes.Address}/user/orders");
    }

    [Theory]
    [InlineData(NodeKind.Program)]
    [InlineData(NodeKind.Host)]
    public async Task A_client_gets_no_more_on_the_etcd_port_even_as_root(NodeKind kind)
    {
        await using var nodes = new ClosedNodes(kind);
        await nodes.StartAsync();
        using var root = new WebCaller(nodes, Caller.Root, TestTls.App);
        await root.LoginAsync();

        List<string> refused = [];
        foreach (var (method, _, body) in AccessTable.Calls)
        {
            refused.AddRange(await root.TryCallAsync(method, body) ? [] : [method]);
        }

        Assert.Equal(AccessTable.CallsOfMembers, refused);
    }

    private static TestHost AsClient(ClosedNodes nodes, int port, Action<AkkaConfigurationBuilder> configure) => new(
        akka => configure(akka
            .WithRemoting("127.0.0.1", port)
            .AddHocon(Raft.DefaultConfig, HoconAddMode.Append)
            .WithRaftTls(nodes.Tls.FileOf("ca.pem"), nodes.Tls.FileOf("app.pem"), nodes.Tls.FileOf("app.key"))),
        name: "akkaraft");

    private static Task AssertRefusedAsync(ClosedNodes nodes, string what) =>
        LogsAsync(nodes, "port refused", what, "the certificate CN=app");

    private static Task LogsAsync(ClosedNodes nodes, params string[] words) => Eventually.IsTrueAsync(
        () => $"a line with '{string.Join("' and '", words)}' after: {string.Join('\n', nodes.Log.TakeLast(10))}",
        () => Task.FromResult(nodes.Log.Any(line => words.All(line.Contains))));

    /// <summary>Akka's JSON serializer writes this message, and reads it back unchanged.</summary>
    private sealed record Unbound(string Text);
}
