using System.Globalization;
using System.Text.Json;
using AkkaRaft.Core;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>The application inside a host. It runs the callers and subscribers, follows the orders of the run, and reports to it.</summary>
internal sealed class HostWork(int node, Build build, ILedgerClient ledger, IHostApplicationLifetime lifetime) : IDisposable
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(250);

    private readonly CancellationTokenSource _rest = new();

    private static IEnumerable<int> AllCallers => Enumerable.Range(0, Variant.Callers);

    private IEnumerable<IGrouping<int, int>> CallersByGroup => AllCallers.GroupBy(ledger.GroupOf);

    public void Start()
    {
        // Reading blocks, so it must not take a thread of the pool.
        new Thread(ReadOrders) { IsBackground = true }.Start();
        _ = GuardAsync(CallAndReportAsync);
    }

    public void Dispose() => _rest.Dispose();

    private async Task GuardAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception failure)
        {
            // The callers go on during an orderly stop, until their client is gone.
            if (!lifetime.ApplicationStopping.IsCancellationRequested)
            {
                Console.WriteLine($"{HostLines.Violation}an unexpected exception: {failure}");
            }
        }
    }

    private void ReadOrders()
    {
        while (Console.ReadLine() is { } line)
        {
            _ = GuardAsync(() => FollowAsync(line));
        }

        // The run has died.
        Environment.Exit(1);
    }

    private Task FollowAsync(string order) => order.Split(' ') switch
    {
        [HostLines.Tick] => Task.WhenAll(CallersByGroup.Select(group => StartTickingAsync(group.First()))),
        [HostLines.Transfer, var group, var server] => TransferAsync(int.Parse(group, CultureInfo.InvariantCulture), server),
        [HostLines.Rest] => _rest.CancelAsync(),
        _ => throw new ArgumentException($"'{order}' is not an order.", nameof(order)),
    };

    private async Task StartTickingAsync(int caller)
    {
        while (true)
        {
            try
            {
                await ledger.ProposeAsync(new StartTicking(caller));
                return;
            }
            catch (RaftRequestException)
            {
                // Starting the timer twice only replaces it.
                await Task.Delay(ReportInterval);
            }
        }
    }

    private async Task TransferAsync(int group, string server)
    {
        try
        {
            await ledger.ClientOf(group).TransferLeadershipAsync(new ServerId(server));
            Console.WriteLine($"{HostLines.Transferred}group {group} to {server}");
        }
        catch (RaftRequestException failure)
        {
            Console.WriteLine($"Group {group} was not transferred to {server}: {failure.Message}");
        }
    }

    private async Task CallAndReportAsync()
    {
        var self = await ledger.ConnectAsync();
        foreach (var group in CallersByGroup.Select(group => group.Key))
        {
            _ = GuardAsync(new StatusWatcher(group, ledger.ClientOf(group), self).RunAsync);
            _ = GuardAsync(new Subscriber(node, group, ledger.ClientOf(group), self).RunAsync);
        }

        var callers = AllCallers.Where(id => id % Variant.Hosts == node).Select(id => new Caller(id, build, ledger));
        var calling = Task.WhenAll(callers.Select(caller => GuardAsync(() => caller.RunAsync(_rest.Token))));
        while (true)
        {
            try
            {
                await ReportAsync(self, isResting: calling.IsCompleted);
            }
            catch (RaftRequestException failure)
            {
                // A fault is in the way. The run fails if no report follows.
                Console.WriteLine($"No report: {failure.GetType().Name} ({failure.Facts})");
            }

            await Task.Delay(ReportInterval);
        }
    }

    private async Task ReportAsync(string self, bool isResting)
    {
        var begun = DateTimeOffset.UtcNow;
        var groups = await Task.WhenAll(CallersByGroup.Select(group => InspectAsync(self, group.Key, [.. group])));
        var accounts = await Task.WhenAll(AllCallers.Select(ReadAsync));
        Console.WriteLine(HostLines.Report + JsonSerializer.Serialize(new HostReport(begun, isResting, groups, accounts)));
    }

    private async Task<GroupReport> InspectAsync(string self, int group, int[] callers)
    {
        var status = await ledger.ClientOf(group).StatusAsync(self);
        var leads = status.Role == RaftRole.Leader;
        return new GroupReport(group, callers, status.Server.Value, leads, status.LastEventPosition, status.PendingTimers);
    }

    /// <summary>Checks each account that it reads, because the next restart could erase a trace before the run ends.</summary>
    private async Task<Account> ReadAsync(int caller)
    {
        var account = await ledger.ReadAsync(caller);
        if (account.Repeats > 0)
        {
            Console.WriteLine($"{HostLines.Violation}a command of caller {caller} was applied twice: {account}");
        }

        if (account.Traces > 0)
        {
            Console.WriteLine($"{HostLines.Violation}a failing command left a trace in the account of caller {caller}: {account}");
        }

        return account;
    }
}
