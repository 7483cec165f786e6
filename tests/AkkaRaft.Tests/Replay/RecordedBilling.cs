using AkkaRaft.Core;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Replay;

/// <summary>The files that one short life of a <see cref="BillingHost"/> has left, and what its client was told.</summary>
public sealed class RecordedBilling : IAsyncLifetime, IDisposable
{
    public BillingHost Host { get; } = new();

    /// <summary>Ann 10, Bob 20 with a reminder, then a failure and a backup, then Ann 500 and Ann 1.</summary>
    public List<Committed<int>> Charges { get; } = [];

    public string Backup => Path.Combine(Host.Backups, "by-hand.backup");

    public LogIndex BackupIndex { get; private set; }

    /// <summary>A copy of the data directory from before the graceful shutdown, so without a snapshot.</summary>
    public string Copy => Host.PathOf("copy");

    public async Task InitializeAsync()
    {
        await using var host = await Host.StartAsync("data");
        await ChargeAsync(new Charge("ann", 10));
        await ChargeAsync(new Charge("bob", 20, WithReminder: true));

        await Eventually.IsTrueAsync("the reminder", async () => (await host.StatusAsync()).PendingTimers == 0
            && (await host.StatusAsync()).LastApplied > Charges[^1].Index);
        await Assert.ThrowsAsync<CommandFailedException>(() => host.Client.ProposeAsync(new Charge("ann", -1)));
        Directory.CreateDirectory(Host.Backups);
        await using (var file = File.Create(Backup))
        {
            BackupIndex = (await host.Client.BackupAsync(file, Host.Contact)).Index;
        }

        await ChargeAsync(new Charge("ann", 500));
        await ChargeAsync(new Charge("ann", 1));
        Folders.Copy(Host.PathOf("data"), Copy, CopyUnlessLocked);

        async Task ChargeAsync(object charge) => Charges.Add(await host.Client.ProposeAsync<int>(charge));
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => Host.Dispose();

    private static void CopyUnlessLocked(string source, string target)
    {
        if (Path.GetFileName(source) != "lock")
        {
            using var from = new FileStream(source, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            using var to = File.Create(target);
            from.CopyTo(to);
        }
    }
}
