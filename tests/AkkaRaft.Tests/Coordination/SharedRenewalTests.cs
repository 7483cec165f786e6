using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;

namespace AkkaRaft.Tests.Coordination;

public sealed class SharedRenewalTests : LeaseTestKit
{
    [Fact]
    public async Task Renewals_that_arrive_together_share_commands_and_each_gets_its_own_answer()
    {
        var client = new KeyValueClient(CreateClient());
        var leases = await GrantAsync(client, count: 250);
        await Await(client.RevokeLeaseAsync(leases[7].Id));

        var renewals = leases.ConvertAll(lease => client.KeepLeaseAliveAsync(lease.Id));
        await Await(() => renewals.TrueForAll(renewal => renewal.IsCompleted), "all renewals to end");

        await Assert.ThrowsAsync<LeaseLostException>(() => renewals[7]);
        leases.RemoveAt(7);
        renewals.RemoveAt(7);
        Assert.Equal(leases.Select(lease => lease.TimeToLive), await Task.WhenAll(renewals));
        Assert.Equal([1, 100, 100, 49], await RenewedByEachCommandAsync());
    }

    [Fact]
    public async Task A_shared_renewal_survives_a_failover_and_the_other_leases_expire()
    {
        var client = new KeyValueClient(CreateClient());
        var leases = await GrantAsync(client, count: 4);
        await Advance(TimeSpan.FromSeconds(8));
        await Await(Task.WhenAll(leases.Take(3).Select(lease => client.KeepLeaseAliveAsync(lease.Id))));

        await Crash(await AwaitLeader());
        await AwaitLeader();
        await Advance(TimeSpan.FromSeconds(7));

        await Await(Task.WhenAll(leases.Take(3).Select(lease => client.GetLeaseAsync(lease.Id))));
        await Assert.ThrowsAsync<LeaseLostException>(() => Await(client.GetLeaseAsync(leases[3].Id)));
    }

    [Fact]
    public async Task A_renewal_does_not_wait_for_an_earlier_one_that_hangs()
    {
        var client = new KeyValueClient(CreateClient());
        var leases = await GrantAsync(client, count: 2);
        Network.DelayReplies(TimeSpan.FromSeconds(2), first: 1);
        var start = UtcNow;

        var hanging = client.KeepLeaseAliveAsync(leases[0].Id);
        await Await(client.KeepLeaseAliveAsync(leases[1].Id));

        Assert.InRange(UtcNow - start, SharedRenewals.MaxWait, 4 * SharedRenewals.MaxWait);
        Assert.False(hanging.IsCompleted);
        await Await(hanging);
    }

    [Fact]
    public async Task A_canceled_renewal_leaves_the_others_alone_and_is_not_sent_by_itself()
    {
        var client = new KeyValueClient(CreateClient());
        var leases = await GrantAsync(client, count: 3);

        await RenewAndCancelSecondAsync(leases[0], leases[1], leases[2]);
        await RenewAndCancelSecondAsync(leases[0], leases[1]);

        Assert.Equal([1, 2, 1], await RenewedByEachCommandAsync());

        async Task RenewAndCancelSecondAsync(params LeaseGranted[] renewed)
        {
            using var leaving = new CancellationTokenSource();
            var renewals = renewed.Select((lease, place) => client.KeepLeaseAliveAsync(lease.Id, place == 1 ? leaving.Token : default));
            var started = renewals.ToList();
            await leaving.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => started[1]);
            await Await(Task.WhenAll(started.Where((_, place) => place != 1)));
            await Advance(2 * SharedRenewals.MaxWait);
        }
    }

    [Fact]
    public async Task Renewals_of_different_flows_do_not_share_a_command()
    {
        var client = CreateClient();
        await Await(client.WhenReadyAsync());
        List<string> sent = [];
        var renewals = new SharedRenewals(client, async (command, renewer, stop) =>
        {
            sent.Add($"flow {renewer.Flow}: {(command as KeepLeasesAlive)?.Ids.Count ?? 1}");
            return (await client.ProposeAsync<StoreResponse>(new StoreRequest(command), stop).ConfigureAwait(false)).Result;
        });

        int[] flows = [1, 1, 2, 1, 2, 2];
        await Await(Task.WhenAll(flows.Select(flow => renewals.Add(lease: 7, new Renewer(default, flow)).Command.Ended)));

        Assert.Equal(["flow 1: 1", "flow 1: 2", "flow 2: 3"], sent.Order());
    }

    [Fact]
    public async Task A_command_with_too_many_leases_is_rejected()
    {
        var tooMany = new KeepLeasesAlive { Ids = { Enumerable.Repeat(1L, SharedRenewals.MaxLeases + 1) } };

        var rejection = await Assert.ThrowsAsync<ProposalRejectedException>(
            () => Await(CreateClient().ProposeAsync(new StoreRequest(tooMany))));

        Assert.Contains("at most 100 leases", rejection.Message);
    }

    /// <summary>Each lease lasts a little longer than the one before.</summary>
    private async Task<List<LeaseGranted>> GrantAsync(KeyValueClient client, int count)
    {
        var grants = Enumerable.Range(0, count).Select(number => client.GrantLeaseAsync(TimeSpan.FromMilliseconds(10_000 + number)));
        return [.. await Await(Task.WhenAll(grants))];
    }

    private async Task<List<int>> RenewedByEachCommandAsync() =>
    [
        .. from applied in Applied(await AwaitLeader())
           let body = ((StoreRequest)applied.Command).Body
           where body is KeepLeaseAlive or KeepLeasesAlive
           select (body as KeepLeasesAlive)?.Ids.Count ?? 1,
    ];
}
