using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using Grpc.Core;
using V3Electionpb;
using V3Lockpb;
using static AkkaRaft.EndToEnd.Etcd.Stubs;

namespace AkkaRaft.EndToEnd.Etcd;

[Collection(nameof(LimitedNode))]
[Trait("Lane", "nightly-etcd")]
public sealed class LockServiceTests(LimitedNode node) : IDisposable
{
    private readonly Stubs _etcd = node.Connect();

    public void Dispose() => _etcd.Dispose();

    [Fact]
    public async Task A_waiter_that_disconnects_leaves_the_queue_and_the_next_one_still_waits_for_the_holder()
    {
        using var leaving = node.Connect();
        var holder = await LockAsync(_etcd, "queue");
        var second = LockAsync(leaving, "queue");
        await _etcd.WaitForKeysAsync("queue/", 2);
        var third = LockAsync(_etcd, "queue");
        await _etcd.WaitForKeysAsync("queue/", 3);

        leaving.Dispose();

        await Assert.ThrowsAsync<RpcException>(() => second);
        await AssertWaitsAsync(third, "queue/");
        await _etcd.Locks.UnlockAsync(new() { Key = holder.Key });
        Assert.Equal((await third).Key, Assert.Single((await _etcd.ListAsync("queue/")).Kvs).Key);
    }

    [Fact]
    public async Task A_retry_keeps_waiting_when_its_first_attempt_leaves_the_queue()
    {
        using var leaving = node.Connect();
        var holder = await LockAsync(_etcd, "retried");
        var lease = await _etcd.GrantAsync();
        var first = LockAsync(leaving, "retried", lease);
        await AssertWaitsAsync(first, "retried/");
        var retry = LockAsync(_etcd, "retried", lease);
        await AssertWaitsAsync(retry, "retried/");
        var before = (await _etcd.ListAsync("retried/")).Header.Revision;

        leaving.Dispose();

        await Eventually.IsTrueAsync("the retry to join the queue again", async () =>
            retry.IsCompleted || (await _etcd.ListAsync("retried/")).Kvs.Any(each => each.CreateRevision > before));
        await _etcd.Locks.UnlockAsync(new() { Key = holder.Key });
        Assert.Equal((await retry).Key, Assert.Single((await _etcd.ListAsync("retried/")).Kvs).Key);
    }

    [Fact]
    public async Task A_waiter_whose_lease_has_ended_never_gets_the_lock()
    {
        var holder = await LockAsync(_etcd, "revoked");
        var lease = await _etcd.GrantAsync();
        var waiter = LockAsync(_etcd, "revoked", lease);
        await AssertWaitsAsync(waiter, "revoked/");

        await _etcd.Leases.LeaseRevokeAsync(new() { ID = lease });
        await _etcd.Locks.UnlockAsync(new() { Key = holder.Key });

        await Assert.ThrowsAsync<RpcException>(() => waiter);
    }

    [Fact]
    public async Task The_lock_service_and_KeyValueClient_exclude_each_other()
    {
        // This id reads differently in hexadecimal and in decimal.
        var lease = await _etcd.Leases.LeaseGrantAsync(new() { ID = 0xabcdef, TTL = 600 });
        var first = await LockAsync(_etcd, "mixed", lease.ID);
        var second = node.Cluster.Session.KeyValue.LockAsync("mixed", TimeSpan.FromMinutes(10));
        await AssertWaitsAsync(second, "mixed/");
        Assert.Equal("mixed/abcdef", (await node.Cluster.Session.KeyValue.HolderAsync("mixed"))?.Key);

        await _etcd.Locks.UnlockAsync(new() { Key = first.Key });
        var held = await second.WaitAsync(CallTimeout);
        var third = LockAsync(_etcd, "mixed");
        await AssertWaitsAsync(third, "mixed/");

        await held.DisposeAsync();
        await third;
    }

    [Fact]
    public async Task An_observer_sees_each_leader_and_value_but_not_a_candidate_that_disconnected()
    {
        using var leaving = node.Connect();
        using var observer = _etcd.Elections.Observe(new() { Name = Bytes("office") });
        var first = await CampaignAsync(_etcd, "first");
        Assert.Equal("first", await ObserveAsync());
        await AssertWaitsAsync(CampaignAsync(leaving, "gone"), "office/");
        leaving.Dispose();
        await _etcd.WaitForKeysAsync("office/", 1);
        var second = CampaignAsync(_etcd, "second");
        await AssertWaitsAsync(second, "office/");

        await _etcd.Elections.ProclaimAsync(new() { Leader = first.Leader, Value = Bytes("changed") });
        Assert.Equal("changed", await ObserveAsync());
        await _etcd.Elections.ResignAsync(new() { Leader = first.Leader });

        Assert.Equal("second", await ObserveAsync());
        Assert.Equal((await second.WaitAsync(CallTimeout)).Leader.Key, observer.ResponseStream.Current.Kv.Key);

        static async Task<CampaignResponse> CampaignAsync(Stubs etcd, string value) =>
            await etcd.Elections.CampaignAsync(new() { Name = Bytes("office"), Lease = await etcd.GrantAsync(), Value = Bytes(value) });

        async Task<string?> ObserveAsync() =>
            await observer.ResponseStream.MoveNext().WaitAsync(CallTimeout)
                ? observer.ResponseStream.Current.Kv.Value.ToStringUtf8()
                : null;
    }

    private static async Task<LockResponse> LockAsync(Stubs etcd, string name, long? lease = null) => await etcd.Locks
        .LockAsync(new() { Name = Bytes(name), Lease = lease ?? await etcd.GrantAsync() }).ResponseAsync.WaitAsync(CallTimeout);

    /// <summary>Asserts that the second contender still waits after an unrelated lock, requested later, was granted.</summary>
    private async Task AssertWaitsAsync(Task contender, string queue)
    {
        await _etcd.WaitForKeysAsync(queue, 2);
        await _etcd.Locks.UnlockAsync(new() { Key = (await LockAsync(_etcd, "unrelated")).Key });
        Assert.False(contender.IsCompleted);
    }
}
