namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>Reaches a single group, whose state has all accounts.</summary>
internal sealed class GroupLedgerClient(RaftClient client, string ownAddress) : ILedgerClient
{
    public Task<string> ConnectAsync() => Task.FromResult(ownAddress);

    public int GroupOf(int caller) => 0;

    public RaftClient ClientOf(int group) => client;

    public Task ProposeAsync(LedgerCommand command) => client.ProposeAsync(command);

    public Task<Account> ReadAsync(int caller) => client.QueryAsync(new ReadAccount(caller), Consistency.LinearizableLocal, ownAddress);
}
