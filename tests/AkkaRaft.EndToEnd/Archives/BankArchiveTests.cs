using System.Collections.Concurrent;
using AkkaRaft.Core;
using AkkaRaft.Data;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Archives;

/// <summary>The sample bank archives its log: three processes with TLS, which share the directory of their backups.</summary>
[Trait("Lane", "nightly-archive")]
public sealed class BankArchiveTests(ITestOutputHelper output) : IAsyncLifetime, IDisposable
{
    private static readonly int[] Nodes = [1, 2, 3];

    private readonly BankHosts _hosts = new();
    private readonly ConcurrentDictionary<LogIndex, (Deposit Command, decimal Result)> _told = [];

    public Task InitializeAsync() => _hosts.StartClientAsync();

    public Task DisposeAsync() => _hosts.StopClientAsync();

    public void Dispose()
    {
        output.WriteLine(_hosts.Output);
        _hosts.Dispose();
    }

    [Fact]
    public async Task Under_kills_transfers_and_snapshots_the_archive_has_each_entry_once_and_replays_what_clients_got()
    {
        Array.ForEach(Nodes, node => _hosts.Start(node));
        using (var stop = new CancellationTokenSource())
        {
            var load = Task.WhenAll(Enumerable.Range(0, 8).Select(caller => DepositAsync($"caller{caller % 3}", stop.Token)));
            for (var round = 0; round < 9 && !load.IsCompleted; round++)
            {
                await DisturbAsync(round);
            }

            await stop.CancelAsync();
            await load;
        }

        foreach (var node in Nodes)
        {
            Assert.Equal(0, await _hosts[node].TerminateAsync());
        }

        AssertEachEntryOnce();
        await using var replay = await RaftReplay.OpenAsync(_hosts.PathOf("backups"), () => new Bank(1));
        var deposits = replay.Steps().Where(step => step is { Command: Deposit { Account: not "ann" }, Error: null }).ToList();
        Assert.Equal(
            _told.OrderBy(each => each.Key).Select(each => (each.Key, each.Value)),
            deposits.Select(step => (step.Index, ((Deposit)step.Command!, (decimal)step.Result!))));
        foreach (var index in Random.Shared.GetItems([.. _told.Keys], 100))
        {
            replay.MoveTo(index.Previous);
            var step = replay.Steps().First();
            var (command, result) = _told[index];
            Assert.Equal((index, result, result), (step.Index, (decimal)step.Result!, replay.Query(new Balance(command.Account))));
        }

        replay.MoveTo(LogIndex.Zero);
        output.WriteLine($"{_told.Count} deposits; verified up to entry {replay.Verify()} of {replay.LastIndex}.");
    }

    [Fact]
    public async Task The_sample_finds_a_mistake_and_is_restored_to_just_before_it()
    {
        Array.ForEach(Nodes, node => _hosts.Start(node));
        await _hosts.Bank.ProposeAsync(new Deposit("cy", 5));
        var mistake = (await _hosts.Bank.ProposeAsync<decimal>((object)new Deposit("cy", 7000))).Index;
        await _hosts.Bank.ProposeAsync(new Deposit("cy", 1));
        await Eventually.IsTrueAsync("the archive", () => Folders().Count == 3 && ArchiveOf(Folders()[0]).Last > mistake);

        var audit = await CommandLineRun.RunInAsync(_hosts.PathOf(""), "dotnet", ReadmeProgram.SampleAssembly("Bank"), "--audit", "cy");
        Assert.Matches($@"(?m)^{mistake} .*Amount = 7000.* 7005", audit.AssertSucceeded());
        Assert.Contains("has no archive of 'shop'", (await _hosts.TryAsync("log", "backups", "--cluster-id", "shop")).Output);
        Assert.Contains("is not a data directory. A backup", (await _hosts.TryAsync("inspect", "backups")).Output);
        Assert.Contains("7000", await _hosts.RunAsync("log", "backups", "--from", $"{mistake}", "--to", $"{mistake}"));
        _hosts.LoseAllDisks(keptAs: "wrong");

        _hosts.Start(1, "--raft:RestoreFrom=backups", $"--raft:RestoreUpTo={mistake.Previous}", "--savings:RestoreFrom=backups/savings");
        Array.ForEach([2, 3], node => _hosts.Start(node));

        Assert.Equal(6, await _hosts.Bank.ProposeAsync(new Deposit("cy", 1)));
    }

    private async Task DepositAsync(string account, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var deposit = new Deposit(account, Random.Shared.Next(1, 1000));
            var (index, result) = await _hosts.Bank.ProposeAsync<decimal>((object)deposit, CancellationToken.None);
            _told[index] = (deposit, result);
            if (index.Value % 500 == 0)
            {
                var overflow = new Deposit(account, decimal.MaxValue);
                await Assert.ThrowsAsync<CommandFailedException>(() => _hosts.Bank.ProposeAsync(overflow, CancellationToken.None));
            }
        }
    }

    /// <summary>Snapshots trim the journal just before a kill. In each third round, the victim then needs the leader's snapshot.</summary>
    private async Task DisturbAsync(int round)
    {
        var victim = Random.Shared.Next(1, 4);
        await SnapshotTwiceAsync();
        await _hosts.AskAsync("bank", "transfer");
        _hosts.Kill(victim);
        if (round % 3 == 0)
        {
            await SnapshotTwiceAsync();
        }

        _hosts.Start(victim);
        await _hosts[victim].PrintsAsync("Application started");
        var target = _told.Keys.Max();
        await Eventually.IsTrueAsync(
            $"node{victim} to catch up", async () => (await _hosts.Bank.StatusAsync(_hosts.ContactOf(victim))).LastApplied >= target);
    }

    private async Task SnapshotTwiceAsync()
    {
        for (var count = 0; count < 2; count++)
        {
            var wanted = _told.Count + 200;
            await Eventually.IsTrueAsync("more deposits", () => _told.Count >= wanted);
            await _hosts.AskAsync("bank", "snapshot", "take");
        }
    }

    private void AssertEachEntryOnce()
    {
        var folders = Folders();
        var archive = ArchiveOf(folders[0]);
        var entries = archive.After(LogIndex.Zero).Select(each => each.Entry).ToList();
        Assert.Equal(Enumerable.Range(1, (int)archive.Last.Value), entries.Select(entry => (int)entry.Index.Value));
        Assert.True(archive.Last >= _told.Keys.Max());
        Assert.Equal(3, folders.Count);
        foreach (var folder in folders)
        {
            var own = folder.Files().SelectMany(file => file.ReadEntries()).ToList();
            output.WriteLine($"{folder.Path} has {own.Count} of {entries.Count} entries.");
            Assert.Equal(own.Count, own.DistinctBy(entry => entry.Index).Count());
            Assert.All(own, entry => Assert.Equal(entries[(int)entry.Index.Value - 1], entry));
        }
    }

    private List<ArchiveFolder> Folders() => ArchiveFolder.AllIn(_hosts.PathOf("backups"));

    private LogArchive ArchiveOf(ArchiveFolder folder) => new(_hosts.PathOf("backups"), folder.Cluster, folder.History);
}
