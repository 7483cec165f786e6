using AkkaRaft.Core;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Tables;

/// <summary>Three servers with a <see cref="Shelf"/>.</summary>
public abstract class ShelfKit(string config = "") : RaftTestKit(stateMachine: () => new Shelf(), config: config, snapshots: true)
{
    protected static readonly ServerId Node1 = new("node1");
    protected static readonly ServerId Node2 = new("node2");
    protected static readonly ServerId Node3 = new("node3");

    protected RaftClient Client => field ??= CreateClient(settings => settings with { Timeout = TimeSpan.FromSeconds(25) });

    protected Task<int> Put(int key, string text) => Await(Client.ProposeAsync(new Put(key, text)));

    protected Task Fill(int from, int count) => Await(Client.ProposeAsync(new Fill(from, count)));

    protected Task<T> QueryOn<T>(ServerId server, IReturns<T> query) =>
        Await(Client.QueryAsync(query, Consistency.LinearizableLocal, AddressOf(server)));

    protected async Task Snapshot(params IEnumerable<ServerId> servers)
    {
        await AwaitConvergence();
        await Await(Task.WhenAll(servers.Select(server => Client.TakeSnapshotAsync(AddressOf(server)))));
    }

    /// <summary>Takes two snapshots, so that the log before the first is gone.</summary>
    protected async Task CompactLogs(params IReadOnlyList<ServerId> servers)
    {
        for (var round = 0; round < 2; round++)
        {
            await Put(0, Shelf.TextOf(0));
            await Snapshot(servers);
        }
    }

    protected async Task RestartAll()
    {
        foreach (var server in Servers)
        {
            await Crash(server);
        }

        foreach (var server in Servers)
        {
            await Restart(server);
        }
    }

    protected async Task AssertRowsEverywhere(int count)
    {
        await AwaitConvergence();
        foreach (var server in Servers)
        {
            Assert.Equal(count, await QueryOn(server, new CountRows()));
        }
    }
}
