using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd;

/// <summary>The guide's operations, one after another, on the sample bank: three processes with TLS and two state machines each.</summary>
[Trait("Lane", "nightly-hosts")]
public sealed class BankOperationsTests(ITestOutputHelper output) : IAsyncLifetime, IDisposable
{
    private const decimal Saved = 500;
    private static readonly string[] Names = ["bank", "savings"];

    private readonly BankHosts _hosts = new();
    private decimal _total;

    public Task InitializeAsync() => _hosts.StartClientAsync();

    public Task DisposeAsync() => _hosts.StopClientAsync();

    public void Dispose()
    {
        output.WriteLine(_hosts.Output);
        _hosts.Dispose();
    }

    [Fact]
    public async Task The_bank_keeps_its_money_through_every_operation_of_the_guide()
    {
        await FormWithoutTheThirdHostAsync();
        await LookAroundAsync();
        await BackUpUnderLoadAsync();
        await RestoreAsync();
        await RecoverFromOneSurvivorAsync();
        await RepairADamagedJournalAsync();
        await SkipAFailedEntryAsync();
        await ReplaceAMemberAsync();
    }

    private async Task FormWithoutTheThirdHostAsync()
    {
        Array.ForEach([1, 2], node => _hosts.Start(node));
        await Task.WhenAll(_hosts[1].PrintsAsync("Application started"), _hosts[2].PrintsAsync("Application started"));
        await AskBothAsync("form", "--without", "node3");
        await _hosts.Bank.ProposeAsync(new Deposit("ann", 1_000_000));
        await _hosts.Savings.ProposeAsync(new Deposit("ann", Saved));

        // A host deposits money only while Ann has none. Two reports later, it has seen hers.
        _hosts.Start(3);
        foreach (var host in new[] { _hosts[1], _hosts[2], _hosts[3] })
        {
            var seen = Reports(host);
            await host.UntilAsync("two reports", () => Task.FromResult(Reports(host) >= seen + 2));
        }

        _total = await _hosts.Bank.QueryAsync(new Total());

        static int Reports(RunningProgram host) => host.Output.Split("Bob has").Length;
    }

    private async Task LookAroundAsync()
    {
        var unnamed = await _hosts.TryAsync(["status", .. _hosts.Connection()]);
        Assert.Equal(2, unnamed.ExitCode);
        Assert.Contains("several state machines: bank, savings", unnamed.Output);

        await AssertMoneyAsync(1, 2, 3);
        Assert.Contains("leader", await _hosts.AskAsync("savings", "status"));
        await _hosts.AskAsync("bank", "endpoint", "health");
        await _hosts.AskAsync("bank", "transfer");
        await _hosts.AskAsync("bank", "activate", "1");
        Assert.Contains("""deposit {"Account":"ann","Amount":500}""", await _hosts.AskAsync("savings", "log", "--from", "1"));
        await _hosts.AskAsync("bank", "snapshot", "take");
    }

    private async Task BackUpUnderLoadAsync()
    {
        using var stop = new CancellationTokenSource();
        var load = Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            while (!stop.IsCancellationRequested)
            {
                await _hosts.Bank.ProposeAsync(new Transfer("ann", "dee", 0.01m));
            }
        }));
        await _hosts.AskAsync("bank", "backup", "bank.backup");
        await _hosts.AskAsync("savings", "backup", "savings.backup");
        await stop.CancelAsync();
        await load;

        Assert.Contains("of Bank", await _hosts.RunAsync("inspect", "bank.backup"));
    }

    private async Task RestoreAsync()
    {
        _hosts.LoseAllDisks(keptAs: "burnt");

        _hosts.Start(1, "--raft:RestoreFrom=bank.backup", "--savings:RestoreFrom=savings.backup");
        Array.ForEach([2, 3], node => _hosts.Start(node));

        await AssertMoneyAsync(1, 2, 3);
        Assert.True(await _hosts.Bank.QueryAsync(new Balance("dee")) > 0);
    }

    private async Task RecoverFromOneSurvivorAsync()
    {
        await _hosts.Bank.ProposeAsync(new Transfer("ann", "cy", 7));
        await AssertMoneyAsync(2);
        _hosts.LoseAllDisks(keptAs: "old");
        Assert.Contains("""transfer {"From":"ann","To":"cy","Amount":7}""", await _hosts.RunAsync("log", "old/node2", "--from", "1"));

        _hosts.Start(2, "--raft:RecoverFrom=old/node2", "--savings:RecoverFrom=old/savings/node2");
        Array.ForEach([1, 3], node => _hosts.Start(node));

        await AssertMoneyAsync(1, 2, 3);
        Assert.Equal(7, await _hosts.Bank.QueryAsync(new Balance("cy")));
    }

    private async Task RepairADamagedJournalAsync()
    {
        Assert.Equal(0, await _hosts[3].TerminateAsync());
        _hosts.Kill(3);
        using (var journal = File.OpenWrite(_hosts.PathOf("data/node3/raft.db")))
        {
            journal.SetLength(journal.Length / 2);
        }

        Assert.Equal(1, (await _hosts.TryAsync("inspect", "data/node3")).ExitCode);

        _hosts.Start(3);

        await AssertMoneyAsync(3);
        Assert.NotEmpty(Directory.GetFiles(_hosts.PathOf("data/node3"), "raft.db.damaged-*"));
        Assert.Empty(Directory.GetFiles(_hosts.PathOf("data/savings/node3"), "*.damaged-*"));
    }

    private async Task SkipAFailedEntryAsync()
    {
        await Assert.ThrowsAsync<CommandFailedException>(() => _hosts.Bank.ProposeAsync(new Deposit("ann", decimal.MaxValue)));
        await Assert.ThrowsAsync<ProposalIndeterminateException>(() => _hosts.Savings.ProposeAsync(new Deposit("ann", decimal.MaxValue)));
        var failure = await Eventually.GetAsync("all servers to fail", async () =>
            (await _hosts.Savings.StatusAsync(_hosts.ContactOf(1))).StateMachineFailure is { Servers.Count: 3 } all ? all : null);
        Assert.Equal(_total, await _hosts.Bank.QueryAsync(new Total()));

        var entry = await _hosts.AskAsync("savings", "log", "--from", $"{failure.Index}", "--to", $"{failure.Index}");
        Assert.Contains($"{decimal.MaxValue}", entry);
        Assert.Contains("FAILED", entry);
        await _hosts.AskAsync("savings", "skip", $"{failure.Index}", "--all");

        await AssertMoneyAsync(1, 2, 3);
    }

    private async Task ReplaceAMemberAsync()
    {
        _hosts.Start(4, "--raft:Join=true", $"--raft:Members:node4={_hosts.AddressOf(5)}");
        await _hosts[4].PrintsAsync("Application started");
        await AskBothAsync("member", "add", "node4", _hosts.AddressOf(5), "--learner");

        // The new host moves to its final address before it votes. Only a member that has data can move.
        await AssertMoneyAsync(5);
        _hosts.Kill(4);
        _hosts.Start(4, "--raft:Join=true", $"--raft:Members:node4={_hosts.AddressOf(4)}");
        await _hosts[4].PrintsAsync("Application started");
        await AskBothAsync("member", "update", "node4", _hosts.AddressOf(4));
        await AssertMoneyAsync(4);
        await AskBothAsync("member", "promote", "node4");
        await AskBothAsync("member", "remove", "node1");
        _hosts.Kill(1);
        Assert.DoesNotContain("node1", await _hosts.AskAsync("bank", "member", "list"));

        // Without the new member, there would be no majority now.
        _hosts.Kill(2);
        await AssertMoneyAsync(3, 4);
    }

    private Task<string[]> AskBothAsync(params string[] command) => Task.WhenAll(Names.Select(name => _hosts.AskAsync(name, command)));

    private async Task AssertMoneyAsync(params int[] nodes)
    {
        foreach (var contact in nodes.Select(_hosts.ContactOf))
        {
            Assert.Equal(_total, await _hosts.Bank.QueryAsync(new Total(), Consistency.LinearizableLocal, contact));
            Assert.Equal(Saved, await _hosts.Savings.QueryAsync(new Total(), Consistency.LinearizableLocal, contact));
        }
    }
}
