using AkkaRaft.Core;
using AkkaRaft.Tests.Server.Applying;

namespace AkkaRaft.Tests.Client;

public sealed class EmptyServerTests : LedgerKit
{
    [Fact]
    public async Task A_server_without_data_answers_no_local_read_of_a_client_that_has_a_history()
    {
        await Deposit(100);

        var read = Client.QueryAsync(new Balance("a"), Consistency.Local, AddressOf(Newcomer));

        var failure = await Assert.ThrowsAsync<QueryFailedException>(() => Await(read));
        Assert.Equal(RejectionReason.NotAMember, failure.Reason);
    }
}
