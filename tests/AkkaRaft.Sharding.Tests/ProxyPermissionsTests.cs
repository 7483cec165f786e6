using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Hosting;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Hosting;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire;
using AkkaRaft.Testing;
using AkkaRaft.Transport;
using AkkaRaft.Wire;
using Google.Protobuf;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A proxy with a client's certificate, next to nodes with TLS and the guards.</summary>
[Trait("Lane", "nightly-applications")]
public sealed class ProxyPermissionsTests : IAsyncLifetime, IDisposable
{
    private const int Proxy = 9;

    private readonly TestAuthority _authority = new("members");
    private readonly TestTls _tls;

    public ProxyPermissionsTests() => _tls = new TestTls(_authority).WithClientRole();

    private RegionCluster Cluster { get; } = new(groups: 2) { Protocol = "akka.ssl.tcp" };

    public async Task InitializeAsync()
    {
        Cluster.ConfigureAkka = akka => akka.WithRaftGuards().WithRaftTls(
            _tls.FileOf("ca.pem"), _tls.FileOf("node1.pem"), _tls.FileOf("node1.key"), clientCaFile: _tls.FileOf("client-ca.pem"));
        await Cluster.StartAsync(1, 2, 3);
        Cluster.ConfigureAkka = akka => akka.WithRaftTls(_tls.FileOf("ca.pem"), _tls.FileOf("app.pem"), _tls.FileOf("app.key"));
        await Cluster.LaunchProxyAsync(Proxy, 1);
        await Cluster[Proxy].WhenReadyAsync().WaitAsync(Eventually.Timeout);
    }

    public Task DisposeAsync() => Cluster.DisposeAsync().AsTask();

    public void Dispose()
    {
        _tls.Dispose();
        _authority.Dispose();
    }

    [Fact]
    public async Task It_can_propose_query_list_and_subscribe_but_not_administer()
    {
        var wallets = Cluster[Proxy];

        Assert.Equal(5m, await wallets.ProposeAsync("ann", new Deposit(5m)));
        Assert.Equal(5m, await wallets.QueryAsync("ann", new Balance()));
        Assert.Equal(["ann"], (await wallets.ListAsync()).Ids);
        Assert.Equal(new Deposited(5m), (await wallets.SubscribeAsync<Deposited>("ann", after: 0).FirstAsync()).Event);
        var node = (await wallets.StatusAsync()).Nodes[0].Id;

        var group = wallets.ClientOf(0);
        await AssertDeniedAsync(() => group.ActivateVersionAsync(2));
        await AssertDeniedAsync(() => group.SkipEntryAsync(new LogIndex(1)));
        await AssertDeniedAsync(() => group.BackupAsync(Stream.Null, node));
        await AssertDeniedAsync(() => wallets.CreateClient(RegionGroup.Placement).ProposeAsync(new MapMessage(new Proto.Map())));
        await Cluster.AwaitLogAsync("the certificate CN=app");

        await Cluster.KillAsync(1);
        Assert.Equal(6m, await wallets.ProposeAsync("ann", new Deposit(1m)));

        static async Task AssertDeniedAsync(Func<Task> call) =>
            Assert.Contains(ClientPermissions.Denied, (await Assert.ThrowsAnyAsync<RaftRequestException>(call)).Message);
    }

    [Fact]
    public async Task It_reports_a_certificate_that_it_cannot_load()
    {
        await Cluster.AwaitHealthAsync(Proxy, HealthStatus.Healthy);

        await File.WriteAllTextAsync(_tls.FileOf("app.pem"), "not a certificate");

        await Cluster.AwaitHealthAsync(Proxy, HealthStatus.Degraded, "certificate_not_loaded");
    }

    [Fact]
    public async Task Malformed_requests_and_unknown_groups_do_not_stop_a_node()
    {
        var view = await Cluster[1].ViewAsync(CancellationToken.None);
        var serializer = new RaftMessageSerializer((ExtendedActorSystem)Cluster.SystemOf(Proxy));
        var node = Cluster.SystemOf(Proxy).ActorSelection($"{Cluster.AddressOf(1)}/user/raft-region-wallets/node");
        object[] valid =
        [
            new GetStatus(WithDigest: true),
            new ClientMessage(new ProposeRequest(new OpenSession(TimeSpan.FromMinutes(1)))),
            new ClientMessage(new QueryRequest(Query: null, Consistency.AtIndex(new LogIndex(1))) { Waited = TimeSpan.FromSeconds(1) }),
        ];
        int[] groups = [0, 0, 1, RegionGroup.Placement, 2, int.MinValue, int.MaxValue];
        var random = new Random(1);

        for (var round = 0; round < 3000; round++)
        {
            var message = valid[round % valid.Length];
            var bytes = serializer.ToBinary(message);
            bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            var group = groups[random.Next(groups.Length)];
            var item = new Proto.Item { Group = group, Manifest = serializer.Manifest(message), Data = ByteString.CopyFrom(bytes) };
            node.Tell(Stamped(new Proto.Envelope { Items = new Proto.Items { All = { item } } }));
        }

        await node.Ask<LinkMessage>(Stamped(new Proto.Envelope { ReportRequest = new Proto.ReportRequest() }), Eventually.Timeout);
        await Cluster.DepositEverywhereAsync(1);
        await Cluster.AwaitAsync(1, "healthy groups", status => !status.GroupsWithProblems.Any());
        Assert.False(Cluster.ExitCode.Task.IsCompleted);

        LinkMessage Stamped(Proto.Envelope envelope)
        {
            envelope.Version = RegionSerializer.Format;
            envelope.To = view.Self.Value;
            envelope.History = view.Map!.History;
            return new LinkMessage(envelope);
        }
    }

    [Fact]
    public async Task A_flood_of_requests_for_the_status_is_refused_and_leaves_room_for_operators()
    {
        var path = $"{Cluster.AddressOf(1)}/user/raft-region-wallets";
        var region = Cluster.SystemOf(Proxy).ActorSelection(path);
        using var thawed = new ManualResetEventSlim();
        Cluster.Freeze(1, thawed);
        var asked = Enumerable.Range(0, 33).Select(_ => region.Ask<RegionAnswer>(new RegionRequest(), Eventually.Timeout)).ToList();

        var first = await await Task.WhenAny(asked);
        var ofOperator = Cluster.SystemOf(2).ActorSelection(path).Ask<RegionAnswer>(new RegionRequest(), Eventually.Timeout);
        thawed.Set();

        Assert.Contains("clients have 32 requests", first.Refusal);
        Assert.Equal(32, (await Task.WhenAll(asked)).Count(answer => answer.Refusal is null));
        Assert.Null((await ofOperator).Refusal);
        await Eventually.IsTrueAsync(
            "room again", async () => (await region.Ask<RegionAnswer>(new RegionRequest(), Eventually.Timeout)).Refusal is null);
    }

    [Fact]
    public async Task A_client_that_speaks_like_a_node_is_still_a_proxy()
    {
        var before = await Cluster[1].ViewAsync(CancellationToken.None);
        var map = before.Map!;
        var own = map[0].On(before.Self)!.Value;
        var other = map[0].Replicas.First(replica => replica != own);
        var term = new Term(1000);
        var reply = new RequestVoteReply(other.Name, own.Name, term, Granted: false);
        var vote = PeerMessage.Of("wallets-0", reply) with { History = map.History, Incarnation = MemberSteps.IncarnationOf(other.Node) };
        var serializer = new RaftMessageSerializer((ExtendedActorSystem)Cluster.SystemOf(Proxy));
        var item = new Proto.Item { Manifest = serializer.Manifest(vote), Data = ByteString.CopyFrom(serializer.ToBinary(vote)) };
        var path = $"{Cluster.AddressOf(1)}/user/raft-region-wallets/node";

        Send(Proxy, new Proto.Envelope { Heartbeat = new Proto.Heartbeat { OlderNode = "somewhere" } });
        var answer = await SendVoteMapAndPauseAsync(Proxy);

        Assert.False(answer.Envelope.Report.IsPaused);
        Assert.True(HostedRegions.Of(Cluster.SystemOf(1))["wallets"].Handlers.WaitAsync(CancellationToken.None).IsCompleted);
        await Cluster.DepositEverywhereAsync(1);
        var after = await Cluster[1].CollectReportsAsync(new Proto.ReportRequest(), CancellationToken.None);
        Assert.True(after.View.Map!.Version < map.Version + 100);
        Assert.All(after.Status.Groups, group => Assert.True(group.Term < term));

        // The same messages take effect if they come from the node that they name.
        var named = await Cluster.IdOfAsync(2) == $"{other.Node}" ? 2 : 3;
        answer = await SendVoteMapAndPauseAsync(named);
        Assert.True(answer.Envelope.Report.IsPaused);
        await Cluster.AwaitAsync(1, "the term of the vote", status => status.Groups.Any(group => group.Term >= term));
        await Eventually.IsTrueAsync(
            "the placement", async () => (await Cluster[1].ViewAsync(CancellationToken.None)).Map!.Version >= map.Version + 100);

        Task<LinkMessage> SendVoteMapAndPauseAsync(int from)
        {
            Send(from, new Proto.Envelope { Items = new Proto.Items { All = { item } } });
            Send(from, new Proto.Envelope { Map = MapFormat.Write(map with { Version = map.Version + 100 }) });
            var pause = new Proto.ReportRequest { Pause = Proto.PauseStep.Begin, Backup = 1 };
            var request = AsNode(new Proto.Envelope { ReportRequest = pause });
            return Cluster.SystemOf(from).ActorSelection(path).Ask<LinkMessage>(request, Eventually.Timeout);
        }

        // A node refuses an envelope whose sender does not have the address of the node that it names.
        void Send(int from, Proto.Envelope envelope) =>
            Cluster.SystemOf(from).ActorSelection(path).Tell(AsNode(envelope), Cluster[from].Actor);

        LinkMessage AsNode(Proto.Envelope envelope)
        {
            envelope.Version = RegionSerializer.Format;
            envelope.LatestFormat = ClusterFormat.Latest;
            envelope.From = other.Node.Value;
            envelope.To = before.Self.Value;
            envelope.History = map.History;
            envelope.HoldsData = true;
            return new LinkMessage(envelope);
        }
    }
}
