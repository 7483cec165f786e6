using System.CommandLine;
using System.Diagnostics;
using Akka.Actor;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Overload;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>slow-request</c>: what one slow or hanging call of the state machine costs the other callers.</summary>
internal static class SlowRequestCommand
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    /// <summary>Longer than an election timeout, so that a late election is counted too.</summary>
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(2);

    private static readonly SlowRequest[] Requests =
    [
        new("A command of 4 s", (client, _) => client.ProposeAsync(new Sleep(4000))),
        new("A command of 9 s", (client, _) => client.ProposeAsync(new Sleep(9000))) { Timeout = LongTimeout },
        new("A query of 4 s", (client, _) => client.QueryAsync(new Sleep(4000))),
        new("A query of 4 s", (client, _) => client.QueryAsync(new Sleep(4000))) { Timeout = LongTimeout },
        new("A command that hangs on the leader", (client, leader) => client.ProposeAsync(new Hang(leader))) { Hangs = true },
    ];

    public static Command Create()
    {
        int[] all = [.. Enumerable.Range(1, Requests.Length)];
        var rows = Measures.Many("--rows", "The numbers of the rows to measure.", all);
        rows.AcceptOnlyFromAmong([.. all.Select(row => $"{row}")]);
        var command = new Command("slow-request", "Sends typed hosts one slow request among quick commands.") { rows };
        command.SetAction((parsed, cancellation) => RunAsync(parsed.GetRequiredValue(rows), cancellation));
        return command;
    }

    private static async Task RunAsync(int[] rows, CancellationToken cancellation)
    {
        Console.WriteLine("| The slow request | Its client's timeout | No command succeeds for | Elections | Its outcome |");
        Console.WriteLine("| --- | ---: | ---: | ---: | --- |");
        foreach (var row in rows)
        {
            await PrintRowAsync(Requests[row - 1], cancellation);
        }
    }

    /// <summary>Each row gets new hosts, because a server remembers for a while that its state machine was slow.</summary>
    private static async Task PrintRowAsync(SlowRequest request, CancellationToken cancellation)
    {
        await using var cluster = new SleeperCluster();
        cluster.StartNodes();
        using var application = await cluster.StartApplicationAsync(cancellation);
        var system = application.Services.GetRequiredService<ActorSystem>();
        var defaults = RaftClientSettings.From(system.Settings.Config);
        var timeout = request.Timeout ?? defaults.Timeout;
        using var quick = RaftClient.Create(system, defaults, cluster.Contacts);
        using var slow = RaftClient.Create(system, defaults with { Timeout = timeout }, cluster.Contacts);
        await slow.WhenReadyAsync(cancellation).WaitAsync(Limit, cancellation);

        // Opening a session must not count toward the slow request's time.
        await slow.ProposeAsync(new Sleep(0), cancellation);
        await using var commands = new SteadyRequests(Interval, token => quick.ProposeAsync(new Sleep(0), token));
        await cluster.WaitUntilAppliedAsync(cancellation);
        await AwaitCalmAsync(commands, cancellation);

        var leader = await cluster.LeaderAsync(cancellation);
        var termBefore = await cluster.TermAsync(cancellation);
        var outageBefore = commands.Outage;
        var outcome = await OutcomeOfAsync(() => request.SendAsync(slow, cluster.ProcessIds[leader]));

        // The caller can give up while the leader is still busy, and the followers run a command after the leader.
        await AwaitSuccessAsync(commands, cancellation);
        if (!request.Hangs)
        {
            await cluster.WaitUntilAppliedAsync(cancellation);
        }

        await AwaitCalmAsync(commands, cancellation);
        var outage = commands.Outage - outageBefore;
        var elections = await cluster.TermAsync(cancellation) - termBefore;
        Console.WriteLine($"| {request.Name} | {timeout.TotalSeconds} s | {outage.TotalSeconds:0.0} s | {elections} | {outcome} |");
    }

    private static async Task<string> OutcomeOfAsync(Func<Task> send)
    {
        var clock = Stopwatch.StartNew();
        var outcome = "succeeds";
        try
        {
            await send();
        }
        catch (RaftRequestException failure)
        {
            outcome = failure.GetType().Name;
        }

        return $"{outcome} after {clock.Elapsed.TotalSeconds:0.0} s";
    }

    private static async Task AwaitCalmAsync(SteadyRequests commands, CancellationToken cancellation)
    {
        await Task.Delay(Calm, cancellation);

        // An outage counts only once a success has ended it.
        await AwaitSuccessAsync(commands, cancellation);
    }

    private static async Task AwaitSuccessAsync(SteadyRequests commands, CancellationToken cancellation)
    {
        try
        {
            await commands.FirstSuccessAsync(Stopwatch.GetTimestamp(), cancellation).WaitAsync(Limit, cancellation);
        }
        catch (TimeoutException failure)
        {
            throw new BenchmarkException($"No quick command has succeeded for {Limit.TotalSeconds} s.", failure);
        }
    }

    /// <summary>A row of the table.</summary>
    /// <param name="Name">Its first column.</param>
    /// <param name="SendAsync">Sends the request. The number is the leader's process id.</param>
    private sealed record SlowRequest(string Name, Func<RaftClient, int, Task> SendAsync)
    {
        /// <summary>How long its client waits; null for the default.</summary>
        public TimeSpan? Timeout { get; init; }

        /// <summary>Whether one host never finishes it.</summary>
        public bool Hangs { get; init; }
    }
}
