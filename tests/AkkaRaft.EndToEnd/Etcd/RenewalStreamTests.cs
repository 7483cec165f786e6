using AkkaRaft.EndToEnd.Harness;
using Grpc.Core;

namespace AkkaRaft.EndToEnd.Etcd;

[Trait("Lane", "nightly-etcd")]
public sealed class RenewalStreamTests
{
    /// <summary>
    /// Regression: each renewal was a command. On fresh nodes, the Go client's repeats then piled up until it gave up its leases.
    /// </summary>
    [Fact]
    public async Task Ten_thousand_renewals_on_a_stream_share_few_entries_and_are_answered_in_order()
    {
        const int count = 10_000;
        await using var cluster = await TestCluster.StartWithEtcdAsync();
        using var etcd = new Stubs(cluster.EtcdUrls[0]);

        // Every tenth lease does not exist, and the others have different times to live.
        var expected = Enumerable.Range(1, count).Select(id => (Id: (long)id, Seconds: id % 10 == 0 ? 0 : 600L + id)).ToList();
        await Parallel.ForEachAsync(
            expected.Where(lease => lease.Seconds > 0),
            new ParallelOptions { MaxDegreeOfParallelism = 64 },
            async (lease, stop) =>
                await etcd.Leases.LeaseGrantAsync(new() { ID = lease.Id, TTL = lease.Seconds }, cancellationToken: stop));
        var before = await etcd.Maintenance.StatusAsync(new());

        using var stream = etcd.Leases.LeaseKeepAlive();
        var responses = stream.ResponseStream.ReadAllAsync().Select(response => (response.ID, response.TTL)).ToListAsync();
        foreach (var lease in expected)
        {
            await stream.RequestStream.WriteAsync(new() { ID = lease.Id });
        }

        await stream.RequestStream.CompleteAsync();

        Assert.Equal(expected, await responses);
        var after = await etcd.Maintenance.StatusAsync(new());
        Assert.InRange(after.RaftIndex - before.RaftIndex, count / 100ul, count / 4ul);
    }

    /// <summary>Regression: clients that reconnected after a failover waited for such a burst, and lost their leases.</summary>
    [Fact]
    public async Task A_burst_of_logins_on_one_connection_does_not_hold_up_another_at_the_same_address()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync(nodes: 1);
        using var bursting = new Stubs(cluster.EtcdUrls[0]);
        using var other = new Stubs(cluster.EtcdUrls[0]);
        await bursting.EnableAuthAsync(loginAs: "root");
        await other.LoginAsync("root");
        var burst = Enumerable.Range(0, 40).Select(_ => bursting.LoginAsync("root")).ToList();
        await await Task.WhenAny(burst);

        await other.LoginAsync("root");

        Assert.InRange(burst.Count(login => login.IsCompleted), 1, burst.Count / 2);
        await Task.WhenAll(burst);
    }

    [Fact]
    public async Task The_renewals_of_two_users_are_judged_separately()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync(nodes: 1);
        using var etcd = new Stubs(cluster.EtcdUrls[0]);
        var lease = await etcd.GrantAsync();
        await etcd.Kv.PutAsync(new() { Key = Stubs.Bytes("of root"), Lease = lease });
        var guest = await etcd.EnableAuthAsync(loginAs: "guest");
        var root = await etcd.LoginAsync("root");
        await etcd.Auth.RoleAddAsync(new() { Name = "guest" }, root);
        await etcd.Auth.UserGrantRoleAsync(new() { User = "guest", Role = "guest" }, root);

        var ofRoot = RenewAsync(root, count: 1000);
        var ofGuest = RenewAsync(guest, count: 1);

        await Stubs.AssertFailsAsync(StatusCode.PermissionDenied, "etcdserver: permission denied", ofGuest);
        Assert.Equal(1000, await ofRoot);

        async Task<int> RenewAsync(Metadata login, int count)
        {
            using var stream = etcd.Leases.LeaseKeepAlive(login);
            var renewed = stream.ResponseStream.ReadAllAsync().CountAsync(response => response.TTL > 0);
            for (var sent = 0; sent < count; sent++)
            {
                await stream.RequestStream.WriteAsync(new() { ID = lease });
            }

            await stream.RequestStream.CompleteAsync();
            return await renewed;
        }
    }
}
