using AkkaRaft;
using AkkaRaft.Sharding;

namespace Accounts;

/// <summary>Brings sent money to its receiver. After a failover, the next leader may run it again for the same event.</summary>
public sealed class TransferHandler(RaftRegion accounts) : IRaftEventHandler<MoneySent>
{
    public Task HandleAsync(Published<MoneySent> published, CancellationToken cancellationToken)
    {
        var (to, number, amount) = published.Event;
        return accounts.ProposeAsync(to, new Credit(published.Entity!, number, amount), cancellationToken);
    }
}
