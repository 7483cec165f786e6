using AkkaRaft.Messages;

namespace AkkaRaft.Tests.Server.Applying;

/// <summary>Several clients download backups from one server.</summary>
public sealed class BackupTests : LedgerKit
{
    [Fact]
    public async Task Two_concurrent_backups_do_not_cancel_each_other()
    {
        await Deposit(1);
        var first = await Take(1);
        var second = await Take(2);

        Assert.Equal(first.SizeBytes, (await Query<BackupPart>(new ReadBackup(1, 0, int.MaxValue))).Data.Length);
        await Query<object?>(new DropBackup(1));
        Assert.Equal(second.SizeBytes, (await Query<BackupPart>(new ReadBackup(2, 0, int.MaxValue))).Data.Length);
    }

    [Fact]
    public async Task A_backup_over_the_limit_is_refused_until_another_ends()
    {
        await Deposit(1);
        for (var token = 1; token <= Raft.DefaultConfig.GetInt("akka-raft.max-backups"); token++)
        {
            await Take(token);
        }

        Assert.Contains("already serving", (await Assert.ThrowsAsync<QueryFailedException>(() => Take(100))).Message);
        await Query<object?>(new DropBackup(1));
        await Take(100);
    }

    /// <summary>The file is written in real time, so the query may time out in virtual time.</summary>
    private async Task<BackupTaken> Take(long token)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await Query<BackupTaken>(new TakeBackup(token));
            }
            catch (QueryFailedException failure) when (failure.TimedOut && attempt < 100)
            {
                // A retry with the same token continues the same backup.
            }
        }
    }

    private Task<T> Query<T>(object query) => Await(Client.QueryAsync<T>(query, Consistency.LinearizableLocal, AddressOf(Members[0])));
}
