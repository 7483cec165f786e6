using System.CommandLine;
using System.Net;
using AkkaRaft.Diagnostics;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Commands.Monitoring;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Dashboard;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Node.Terminal;
using Spectre.Console;

namespace AkkaRaft.Node.Commands;

/// <summary>The command <c>cluster</c>, which runs several nodes on this machine and shows their status.</summary>
internal static class ClusterCommand
{
    private const int UsualNodes = 3;
    private const int MostNodes = 9;
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    public static Command Create()
    {
        var nodes = Parameters.NumberOption("--nodes", $"Number of nodes (default: {UsualNodes}).", 1, MostNodes, "-n");
        var port = Parameters.NumberOption(
            "--port", $"The first node's port (default: {ClusterFiles.FirstPort}); the others use the next ports.",
            1, IPEndPoint.MaxPort - MostNodes);
        var etcdPort = Parameters.NumberOption(
            "--etcd-port", $"The first node's etcd port (default: {ClusterFiles.FirstEtcdPort}; 0 for none). Ports increase by 2 per node.",
            0, IPEndPoint.MaxPort - (2 * MostNodes));
        var data = Parameters.TextOption("--data", "The folder for the nodes' data (default: data).");
        var journal = new Option<string>("--journal")
        {
            Description = "The journal type. A node that already has data must keep its type.",
            DefaultValueFactory = _ => JournalKinds.Names[0],
        }.AcceptOnlyFromAmong([.. JournalKinds.Names]);
        var tls = new Option<bool>("--tls") { Description = "Use TLS, with throwaway certificates for members and clients." };
        var output = new Option<bool>("--output") { Description = "Show each node's output, prefixed with the node's name." };
        var dashboardPort = Parameters.NumberOption(
            "--dashboard-port", $"The dashboard's port (default: {ClusterDashboard.UsualPort}, or a free port).", 1, IPEndPoint.MaxPort);
        var noDashboard = new Option<bool>("--no-dashboard") { Description = "Do not start the dashboard." };
        var command = new Command("cluster", "Runs a cluster of processes on this machine until Ctrl-C.")
        {
            nodes, port, etcdPort, data, journal, tls, output, dashboardPort, noDashboard,
        };
        command.Excludes("a disabled dashboard has no port", dashboardPort, noDashboard);
        command.SetAction((parsed, _) =>
        {
            var folder = parsed.GetValue(data) ?? "data";
            var certificates = parsed.GetValue(tls) ? new LocalCertificates(folder) : null;
            var members = ClusterFiles.For(
                parsed.GetValue(nodes) ?? UsualNodes,
                parsed.GetValue(port) ?? ClusterFiles.FirstPort,
                folder,
                JournalKinds.Parse(parsed.GetRequiredValue(journal)),
                parsed.GetValue(etcdPort) ?? ClusterFiles.FirstEtcdPort,
                certificates);
            return RunAsync(members, certificates, parsed.GetValue(output), !parsed.GetValue(noDashboard), parsed.GetValue(dashboardPort));
        });
        return command;
    }

    private static async Task<int> RunAsync(
        IReadOnlyList<LocalNode> nodes, LocalCertificates? certificates, bool passOutput, bool hasDashboard, int? dashboardPort)
    {
        using var stop = new Interrupts();
        await using var dashboard = hasDashboard ? await ClusterDashboard.StartAsync(nodes, dashboardPort) : null;
        certificates?.Create(nodes.Select(node => node.Name));
        using var cluster = LocalCluster.Start(dashboard?.Nodes ?? nodes, OnOutput);
        var address = dashboard is null ? "" : $"Dashboard: {dashboard.Address}\n";
        var hints = new LocalHints(nodes, certificates);
        await using var session = ClusterConnection.Start(
            [.. nodes.Select(node => node.Contact)], ClientTimeout, certificates?.LoadOperator());
        try
        {
            dashboard?.Watch(cluster);
            Console.WriteLine($"{address}{hints.Roles}Ctrl-C stops the nodes.");
            await ShowAsync(cluster, session.Client, hints, redraws: !passOutput && !Console.IsOutputRedirected, stop.Token);
        }
        finally
        {
            await (dashboard?.StopClusterAsync(StopTimeout) ?? cluster.StopAsync(StopTimeout));
        }

        if (!stop.Token.IsCancellationRequested)
        {
            // All nodes have ended by themselves.
            throw new NodeException(string.Join("; ", cluster.Processes.Select(EndOf)), ExitCodes.Failure);
        }

        return ExitCodes.Success;

        void OnOutput(string node, string line)
        {
            if (passOutput)
            {
                Console.WriteLine($"{node} | {line}");
            }
        }
    }

    /// <summary>Shows the same table as <c>akkaraft status</c>. Without a live display, prints a new table on each change.</summary>
    private static Task ShowAsync(LocalCluster cluster, RaftClient client, LocalHints hints, bool redraws, CancellationToken stop)
    {
        return redraws ? AnsiConsole.Live(new Text("Starting the nodes.")).StartAsync(live => WatchAsync(live)) : WatchAsync(null);

        async Task WatchAsync(LiveDisplayContext? live)
        {
            var rate = new CommitRate();
            var printed = "";
            while (!stop.IsCancellationRequested && cluster.IsAlive)
            {
                var reports = await Task.WhenAll(cluster.Processes.Select(async process =>
                    Report(process, await StatusReport.AskAsync(client, process.Node.Contact, withDigest: false, stop))));
                var summary = ClusterSummary.Of(reports);
                var etcd = hints.Etcd(reports.Select(report => report.Etcd).OfType<Uri>());
                live?.UpdateTarget(new Rows(new Text(etcd + summary.ToText(rate.Next(reports))), StatusReport.ToTable(reports)));
                var state = etcd + summary.ToText() + string.Concat(reports.Select(StateOf));
                if (live is null && state != printed && !stop.IsCancellationRequested)
                {
                    Console.Write(etcd);
                    StatusReport.Write(reports);
                    printed = state;
                }

                await Task.Delay(RefreshInterval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>The parts of a report that trigger a reprint. Log indexes are left out, because they change with every write.</summary>
    private static string StateOf(NodeReport report) => $"{StatusReport.RoleOf(report)} {report.ProcessId} {report.Status?.IsDiskFull}"
        + (report.Status is { Formation: { } formation } status ? FormationText.Of(status.Server, formation, status.Members) : "");

    private static NodeReport Report(NodeProcess process, RaftStatus? status) => process.End is { } end
        ? new NodeReport(process.Node.Contact, process.Node.Name, status, null, end.How, end.Error)
        : new NodeReport(process.Node.Contact, process.Node.Name, status, process.Id, Etcd: process.EtcdUrl);

    private static string EndOf(NodeProcess process) => $"{process.Node.Name} {process.End?.ToString() ?? "has ended"}";
}
