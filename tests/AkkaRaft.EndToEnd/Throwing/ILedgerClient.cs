namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>How code inside a host reaches the accounts, in a single group or in a region.</summary>
internal interface ILedgerClient
{
    /// <summary>Waits until the host can send commands, and returns the contact point of its own servers.</summary>
    Task<string> ConnectAsync();

    int GroupOf(int caller);

    RaftClient ClientOf(int group);

    Task ProposeAsync(LedgerCommand command);

    /// <summary>Reads from this host's replica, once that has caught up. A region asks the leader only if that fails.</summary>
    Task<Account> ReadAsync(int caller);
}
