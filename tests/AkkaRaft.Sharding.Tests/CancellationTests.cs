namespace AkkaRaft.Sharding.Tests;

/// <summary>What the guide says about cancellations and order also holds for the commands of an entity.</summary>
[Trait("Lane", "ci")]
public sealed class CancellationTests
{
    private const int Commands = 500;

    [Fact]
    public async Task Queued_commands_keep_their_order_and_those_that_are_canceled_in_the_client_never_apply()
    {
        using var gate = new ManualResetEventSlim();
        using var leaving = new CancellationTokenSource();
        await using var cluster = new RegionCluster(groups: 1) { Entity = () => new Wallet { Gate = gate } };
        await cluster.StartAsync(1, 2, 3);

        // Nothing is answered while the state machine is blocked, so the first commands fill the window and the others wait.
        var blocked = cluster[1].ProposeAsync("slow", new Block());
        var staying = Deposit("ann", CancellationToken.None);
        var canceled = Deposit("bob", leaving.Token);
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(canceled));
        gate.Set();

        await blocked;
        Assert.Equal(Enumerable.Range(1, Commands).Select(number => (decimal)number), await Task.WhenAll(staying));
        Assert.Equal(1m, await cluster[1].ProposeAsync("bob", new Deposit(1m)));

        List<Task<decimal>> Deposit(string entity, CancellationToken token) =>
            [.. Enumerable.Range(0, Commands).Select(_ => cluster[1].ProposeAsync(entity, new Deposit(1m), token))];
    }
}
