using AkkaRaft.Messages;
using AkkaRaft.Server;

namespace AkkaRaft.Tests.Server.Applying;

/// <summary>Several clients download backups from one server.</summary>
public sealed class BackupTests : LedgerKit
{
    [Fact]
    public async Task Two_concurrent_backups_do_not_cancel_each_other()
    {
        await Deposit(1);
        await Take(1);
        await Take(2);

        var first = await Query<BackupPart>(new ReadBackup(1, 0, int.MaxValue));
        await Query<object?>(new DropBackup(1));

        Assert.Equal(first.Data.ToArray(), (await Query<BackupPart>(new ReadBackup(2, 0, int.MaxValue))).Data.ToArray());
    }

    [Fact]
    public async Task A_backup_over_the_limit_is_refused_until_another_ends()
    {
        await Deposit(1);
        for (var token = 1; token <= BackupService.MaxBackups; token++)
        {
            await Take(token);
        }

        Assert.Contains("already serving", (await Assert.ThrowsAsync<QueryFailedException>(() => Take(100))).Message);
        await Query<object?>(new DropBackup(1));
        await Take(100);
    }

    [Fact]
    public async Task The_backup_of_a_killed_client_is_dropped_by_itself_and_the_state_machine_is_not_blamed()
    {
        await Deposit(1);
        await Take(1);

        await Advance(TimeSpan.FromSeconds(62));

        var failure = await Assert.ThrowsAsync<QueryFailedException>(() => Query<BackupPart>(new ReadBackup(1, 0, 1)));
        Assert.Contains("was discarded", failure.Message);
        Assert.DoesNotContain("state machine", failure.Message);
    }

    private Task<BackupTaken> Take(long token) => Query<BackupTaken>(new TakeBackup(token));

    private Task<T> Query<T>(object query) => Await(Client.QueryAsync<T>(query, Consistency.LinearizableLocal, AddressOf(Members[0])));
}
