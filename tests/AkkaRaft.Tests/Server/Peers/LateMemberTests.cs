using AkkaRaft.Core;
using AkkaRaft.Tests.Server.Applying;

namespace AkkaRaft.Tests.Server.Peers;

public sealed class LateMemberTests : LedgerKit
{
    [Fact]
    public async Task A_member_that_was_added_after_the_others_restarted_wins_its_first_election()
    {
        await Deposit(1);
        await RestartAll();
        await AddNewcomer();
        await Await(() => Status(Newcomer).Membership == MembershipStatus.Voter, "the newcomer to vote");
        await AwaitConvergence();
        var term = Status(Newcomer).Term;

        await Await(Client.TransferLeadershipAsync(Newcomer));

        Assert.Equal((RaftRole.Leader, term.Next), (Status(Newcomer).Role, Status(Newcomer).Term));
    }
}
