using AkkaRaft.Core;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Applying;

/// <summary>Three servers with a <see cref="Ledger"/>, and a fourth that waits to be added.</summary>
public abstract class LedgerKit(string config = "", int latestVersion = 1)
    : RaftTestKit(stateMachine: () => new Ledger(latestVersion), config: config, joining: 1, snapshots: true)
{
    protected IReadOnlyList<ServerId> Members => [.. Servers.Take(3)];

    protected ServerId Newcomer => Servers[3];

    protected RaftClient Client => field ??= CreateClient([.. Members.Select(AddressOf)]);

    protected Task<decimal> Deposit(decimal amount) => Await(Client.ProposeAsync(new Deposit("a", amount)));

    protected Task<decimal> BalanceOn(ServerId server) =>
        Await(Client.QueryAsync(new Balance("a"), Consistency.LinearizableLocal, AddressOf(server)));

    protected Task AddNewcomer() => Await(Client.AddMemberAsync(Newcomer, AddressOf(Newcomer)));

    /// <summary>Takes two snapshots on each member, so that the log before the first is gone.</summary>
    protected async Task CompactLogs()
    {
        for (var round = 0; round < 2; round++)
        {
            await Await(Client.ProposeAsync(new Divide("a", 1)));
            await Advance(TimeSpan.FromMilliseconds(200));
            await Await(Task.WhenAll(Members.Select(server => Client.TakeSnapshotAsync(AddressOf(server)))));
        }
    }

    protected async Task RestartAll()
    {
        foreach (var server in Members)
        {
            await Crash(server);
        }

        foreach (var server in Members)
        {
            await Restart(server);
        }
    }
}
