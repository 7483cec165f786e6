using System.Collections.Concurrent;
using System.Net;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Etcd;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;
using Grpc.Core;

namespace AkkaRaft.EndToEnd;

/// <summary>A cluster has grown from one node to three. The file of node1 still lists only itself.</summary>
[Trait("Lane", "nightly-lost-disks")]
public sealed class GrownClusterTests : IAsyncLifetime
{
    private readonly ConcurrentQueue<string> _log = new();
    private readonly TestCluster _cluster;
    private int _httpPort;

    public GrownClusterTests() =>
        _cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1, WithEtcd = true, Output = (_, line) => _log.Enqueue(line) });

    private string CopyOfFounder => $"{_cluster.DataFolder(0)}.copy";

    public async Task InitializeAsync()
    {
        _httpPort = _cluster.ServeHttp()[0];
        _cluster.StartNode(0);
        await _cluster.SetAsync("k", "old");
        await _cluster.StopAsync(0);
        Folders.Copy(_cluster.DataFolder(0), CopyOfFounder);
        _cluster.StartNode(0);
        int[] added = [_cluster.StartJoiningNode(), _cluster.StartJoiningNode()];
        await _cluster.SetAsync("k", "kept");
        foreach (var node in added)
        {
            await _cluster.Client.StatusAsync(_cluster.Nodes[node].Contact);
            await _cluster.Client.AddMemberAsync(new ServerId(_cluster.Nodes[node].Name), _cluster.Nodes[node].Contact);
            await UntilVoterAsync(node);
            await _cluster.WaitForEtcdAsync(node);
        }

        await ClusterChecks.AssertNodesAgreeAsync(_cluster);
    }

    public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

    [Fact]
    public async Task The_founder_rejoins_after_it_has_lost_its_disk()
    {
        // The default is long enough for an idle machine. The test must pass on a busy one too.
        await File.AppendAllTextAsync(_cluster.Nodes[0].ConfigFile, "akka-raft.listen-before-forming = 1m\n");
        await _cluster.LoseDiskAsync(0);

        await UntilVoterAsync(0);
        await _cluster.WaitForEtcdAsync(0);
        Assert.Contains(_log, line => line.Contains("the members have changed: voters {node2, node3}, learners {node1}"));
        using var etcd = new Stubs(_cluster.EtcdUrls[0]);
        Assert.Equal("kept", Assert.Single((await etcd.ListAsync("k")).Kvs).Value.ToStringUtf8());
    }

    [Fact]
    public async Task A_second_cluster_stops_when_it_meets_the_first_and_takes_none_of_its_clients()
    {
        _cluster.Pause(1);
        _cluster.Pause(2);
        await _cluster.LoseDiskAsync(0);
        await _cluster.WaitForEtcdAsync(0);
        _cluster.Resume(1);
        _cluster.Resume(2);

        await _cluster.WaitForEtcdAsync(1);
        using var healthy = new Stubs(_cluster.EtcdUrls[1]);
        for (var i = 0; i < 16; i++)
        {
            await healthy.PutAsync($"new/{i}");
        }

        Assert.Equal(16, (await healthy.ListAsync("new/")).Count);
        await HealthChecks.AwaitAsync(_httpPort, "/readyz", HttpStatusCode.ServiceUnavailable, "node1 has stopped serving");
        using var second = new Stubs(_cluster.EtcdUrls[0]);
        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => second.PutAsync("lost"))).StatusCode);
        Assert.Equal("kept", (await _cluster.Session.KeyValue.GetAsync("k"))!.Value.Text);
    }

    [Fact]
    public async Task A_copy_from_when_the_founder_was_alone_waits_for_the_members_in_its_file_and_is_refused()
    {
        await _cluster.KillAllAsync();
        Directory.Delete(_cluster.DataFolder(0), recursive: true);
        Directory.Move(CopyOfFounder, _cluster.DataFolder(0));
        var members = _cluster.Nodes.Select(node => $"{{ id = {node.Name}, address = \"{ContactPoint.ShortName(node.Contact)}\" }}");
        await File.AppendAllTextAsync(_cluster.Nodes[0].ConfigFile, $"akka-raft.members = [{string.Join(", ", members)}]\n");
        _log.Clear();

        _cluster.StartNode(0);
        await Eventually.IsTrueAsync("the wait", () => _log.Any(line => line.Contains("for node2, node3 before the first election")));
        _cluster.StartNode(1);
        _cluster.StartNode(2);

        await Eventually.IsTrueAsync("the ban", () => File.Exists(Path.Combine(_cluster.DataFolder(0), "banned")));
        Assert.DoesNotContain(_log, line => line.Contains("leader node1"));
        Assert.Equal("kept", (await _cluster.Session.KeyValue.GetAsync("k"))!.Value.Text);
    }

    [Fact]
    public async Task A_damaged_founder_finds_the_other_members_in_its_log_and_repairs_itself()
    {
        await _cluster.Client.TakeSnapshotAsync(_cluster.Nodes[0].Contact);
        await _cluster.SetAsync("later", "too");
        await _cluster.StopAsync(0);
        Disks.NodeData.Execute(_cluster.DataFolder(0), "PRAGMA wal_checkpoint(TRUNCATE)");
        var bytes = await File.ReadAllBytesAsync(_cluster.JournalFile(0));
        bytes[bytes.AsSpan().IndexOf("later"u8)] ^= 4;
        await File.WriteAllBytesAsync(_cluster.JournalFile(0), bytes);

        _cluster.StartNode(0);

        await UntilVoterAsync(0);
        await ClusterChecks.AssertNodesAgreeAsync(_cluster);
        Assert.NotEmpty(Directory.GetFiles(_cluster.DataFolder(0), "raft.db.damaged-*"));
    }

    [Fact]
    public async Task TLS_can_be_turned_on_although_the_log_has_addresses_without_it()
    {
        using var authority = new TestAuthority("ours");
        using var tls = new TestTls(authority);
        authority.Issue(tls.Folder, "node1", daysLeft: 2);

        await RestartAllAsync(file => $"{file.Replace("akka.tcp:", "akka.ssl.tcp:")}\n{tls.Overrides}\n");

        string[] options = ["--timeout", "50", .. tls.Options(), "--contact", ContactPoint.ShortName(_cluster.Contacts[1])];
        Assert.Equal("kept", (await CommandLineRun.RunAsync(["get", "k", .. options])).AssertSucceeded().Trim());
        await HealthChecks.AwaitAsync(_httpPort, "/readyz", HttpStatusCode.OK, "the node's certificate expires on");
        await HealthChecks.AwaitAsync(_httpPort, "/metrics", HttpStatusCode.OK, "raft_certificate_remaining_seconds{");
    }

    [Fact]
    public async Task All_members_can_move_to_new_addresses_at_once()
    {
        var ports = Ports.Free(3);
        string[] moved = [.. ports.Select(port => $"127.0.0.1:{port}")];
        var members = string.Join(", ", moved.Select((address, node) => $"{{ id = node{node + 1}, address = \"{address}\" }}"));
        var next = 0;
        await RestartAllAsync(file => $"{file}\nakka.remote.dot-netty.tcp.port = {ports[next++]}\nakka-raft.members = [{members}]\n");
        await Eventually.IsTrueAsync("`status` to name the cause and the remedy", async () =>
            (await CommandLineRun.RunAsync(["status", "--contact", .. moved])).Output is var text
            && text.Contains("the log has outdated addresses", StringComparison.Ordinal)
            && text.Contains("akka-raft.use-configured-addresses = on", StringComparison.Ordinal));

        await RestartAllAsync(file => $"{file}\nakka-raft.use-configured-addresses = on\n");
        foreach (var (node, address) in moved.Index())
        {
            (await CommandLineRun.RunAsync(["member", "update", $"node{node + 1}", address, "--timeout", "50", "--contact", .. moved]))
                .AssertSucceeded();
        }

        await RestartAllAsync(file => file.Replace("use-configured-addresses = on", "use-configured-addresses = off"));
        Assert.Equal("kept", (await CommandLineRun.RunAsync(["get", "k", "--timeout", "50", "--contact", .. moved])).AssertSucceeded().Trim());
    }

    private async Task RestartAllAsync(Func<string, string> edit)
    {
        await _cluster.KillAllAsync();
        foreach (var (place, node) in _cluster.Nodes.Index())
        {
            await File.WriteAllTextAsync(node.ConfigFile, edit(await File.ReadAllTextAsync(node.ConfigFile)));
            _cluster.StartNode(place);
        }
    }

    private Task UntilVoterAsync(int node) => Eventually.IsTrueAsync($"node{node + 1} to vote", async () =>
        await ClusterChecks.TryStatusAsync(_cluster, _cluster.Nodes[node].Contact)
            is { DownReason: null, Membership: MembershipStatus.Voter, IsChangingMembers: false, Members.Count: > 1 });
}
