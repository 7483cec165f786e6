using System.Security.Cryptography;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.Messages;
using AkkaRaft.Server;

namespace AkkaRaft.Tests.Server.Snapshots;

public sealed class BackupStreamTests
{
    /// <summary>A state machine whose Apply waits for a lock of its capture can neither read a part nor drop the backup.</summary>
    [Fact]
    public async Task A_writer_whose_parts_nobody_reads_fails_by_itself()
    {
        var header = new SnapshotHeader("kv", new LogIndex(9), new Term(1), ClusterConfiguration.Empty);
        var content = new WriteSnapshot(header, new SessionsCapture<Answer>(TimeSpan.Zero, []), new LargeCapture());
        using var woken = new SemaphoreSlim(0);
        using var backup = new BackupStream(content, TaskScheduler.Default, () => woken.Release(), TimeSpan.FromMilliseconds(50));

        var failure = await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            do
            {
                backup.TryRead(0, 1);
            }
            while (await woken.WaitAsync(TimeSpan.FromMinutes(1)));
        });

        Assert.Contains("must not hold a lock that Apply takes", failure.ToString());
    }

    private sealed class LargeCapture : IStateCapture
    {
        public void WriteTo(Stream target) => target.Write(RandomNumberGenerator.GetBytes(8 << 20));
    }
}
