using AkkaRaft.Sharding;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>Reaches a region that has an entity for each caller. Several entities share a group.</summary>
internal sealed class RegionLedgerClient(RaftRegion region) : ILedgerClient
{
    public async Task<string> ConnectAsync()
    {
        await region.WhenReadyAsync();
        var status = await region.StatusAsync();
        return status.Node;
    }

    public int GroupOf(int caller) => region.GroupOf($"{caller}");

    public RaftClient ClientOf(int group) => region.ClientOf(group);

    public Task ProposeAsync(LedgerCommand command) => region.ProposeAsync($"{command.Caller}", command);

    public Task<Account> ReadAsync(int caller) => region.QueryAsync($"{caller}", new ReadAccount(caller), Consistency.LinearizableLocal);
}
