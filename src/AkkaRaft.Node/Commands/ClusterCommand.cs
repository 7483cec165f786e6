using System.CommandLine;
using Spectre.Console;

namespace AkkaRaft.Node.Commands;

internal static class ClusterCommand
{
    private const int UsualNodes = 3;
    private const int MostNodes = 9;
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ClientPatience = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(10);

    public static Command Create()
    {
        var nodes = Numbers.Option("--nodes", $"Number of nodes (default: {UsualNodes}).", 1, MostNodes, "-n");
        var port = Numbers.Option(
            "--port", $"The first node's port (default: {ClusterFiles.FirstPort}); the others use the next ports.", 1, 65535 - MostNodes);
        var data = new Option<string>("--data")
        {
            Description = "The folder for the nodes' data.", DefaultValueFactory = _ => "data",
        }.NotEmpty();
        var journal = new Option<string>("--journal")
        {
            Description = "The journal type. A node that already has data must keep its type.",
            DefaultValueFactory = _ => JournalKinds.Names[0],
        }.AcceptOnlyFromAmong([.. JournalKinds.Names]);
        var output = new Option<bool>("--output") { Description = "Show each node's output, prefixed with the node's name." };
        var dashboardPort = Numbers.Option(
            "--dashboard-port", $"The dashboard's port (default: {ClusterDashboard.UsualPort}, or a free port).", 1, 65535);
        var noDashboard = new Option<bool>("--no-dashboard") { Description = "Do not start the dashboard." };
        var command = new Command("cluster", "Runs a cluster of processes on this machine until Ctrl-C.")
        {
            nodes, port, data, journal, output, dashboardPort, noDashboard,
        };
        command.Excludes("a disabled dashboard has no port", dashboardPort, noDashboard);
        command.SetAction((parsed, _) => RunAsync(
            ClusterFiles.For(
                parsed.GetValue(nodes) ?? UsualNodes,
                parsed.GetValue(port) ?? ClusterFiles.FirstPort,
                parsed.GetRequiredValue(data),
                JournalKinds.Parse(parsed.GetRequiredValue(journal))),
            parsed.GetValue(output),
            !parsed.GetValue(noDashboard),
            parsed.GetValue(dashboardPort)));
        return command;
    }

    private static async Task<int> RunAsync(IReadOnlyList<LocalNode> nodes, bool passOutput, bool hasDashboard, int? dashboardPort)
    {
        using var stop = new Interrupts();
        await using var dashboard = hasDashboard ? await ClusterDashboard.StartAsync(nodes, dashboardPort) : null;
        using var cluster = LocalCluster.Start(
            dashboard?.Nodes ?? nodes, passOutput ? (name, line) => Console.WriteLine($"{name} | {line}") : (_, _) => { });
        var hint = $"{(dashboard is null ? "" : $"Dashboard: {dashboard.Address}\n")}Ctrl-C stops the nodes.";
        await using var session = ClusterConnection.Start([.. nodes.Select(node => node.Contact)], ClientPatience);
        try
        {
            dashboard?.Watch(cluster);
            if (passOutput || Console.IsOutputRedirected)
            {
                await ShowLinesAsync(cluster, session.Client, hint, stop.Token);
            }
            else
            {
                await ShowTableAsync(cluster, session.Client, hint, stop.Token);
            }
        }
        finally
        {
            await (dashboard?.ReleaseAsync() ?? Task.CompletedTask);
            await cluster.StopAsync(StopPatience);
        }

        return stop.Token.IsCancellationRequested ? ExitCodes.Success : throw AllEnded(cluster);
    }

    private static Task ShowTableAsync(LocalCluster cluster, RaftClient client, string hint, CancellationToken stop)
    {
        var rate = new CommitRate();
        return AnsiConsole.Live(View([.. cluster.Processes.Select(process => Report(process, null))])).StartAsync(live =>
            WatchAsync(cluster, client, reports => live.UpdateTarget(View(reports)), stop));

        Rows View(IReadOnlyList<NodeReport> reports) => new(
            new Text(ClusterSummary.Of(reports).ToText(rate.Next(reports))), StatusReport.ToTable(reports), new Text(hint));
    }

    private static Task ShowLinesAsync(LocalCluster cluster, RaftClient client, string hint, CancellationToken stop)
    {
        var shown = new string[cluster.Processes.Count + 1];
        Console.WriteLine(hint);
        return WatchAsync(cluster, client, reports =>
        {
            string[] lines = [.. reports.Select(StatusReport.ToLine), ClusterSummary.Of(reports).ToText()];
            for (var i = 0; i < lines.Length; i++)
            {
                if (lines[i] != shown[i])
                {
                    Console.WriteLine(lines[i]);
                    shown[i] = lines[i];
                }
            }
        }, stop);
    }

    private static async Task WatchAsync(
        LocalCluster cluster, RaftClient client, Action<IReadOnlyList<NodeReport>> show, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested && cluster.GoesOn)
        {
            show(await Task.WhenAll(cluster.Processes.Select(async process =>
                Report(process, await StatusReport.AskAsync(client, process.Node.Contact, stop)))));
            await Task.Delay(RefreshInterval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static NodeReport Report(NodeProcess process, RaftStatus? status) => process.IsRunning
        ? new NodeReport(process.Node.Contact, process.Node.Name, status, process.Id)
        : new NodeReport(process.Node.Contact, process.Node.Name, status, null, $"ended with {process.ExitCode}", ErrorOf(process));

    // A killed process prints no error, and its exit code comes from the signal.
    private static string? ErrorOf(NodeProcess process) =>
        process.ExitCode is > 0 and <= ExitCodes.Fault ? process.LastLines.LastOrDefault() : null;

    private static NodeException AllEnded(LocalCluster cluster)
    {
        var words = cluster.Processes
            .Select(process =>
                $"{process.Node.Name} ended with {process.ExitCode}: {process.LastLines.LastOrDefault() ?? "it printed nothing"}");
        return new NodeException(string.Join("; ", words), ExitCodes.Failure);
    }
}
