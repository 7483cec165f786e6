using System.Diagnostics;
using AkkaRaft.Benchmarks.Application;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Machine;

namespace AkkaRaft.Benchmarks.Features;

internal enum Interface
{
    ActorSelection,
    RaftClient,
    Host,
    Tables,
    Region,
    Plugin,
    KeyValueClient,
    Grpc,
    Json,
}

/// <summary>What <c>features</c> measures. <c>Hocon</c> is added to the files of AkkaRaft's nodes and callers.</summary>
internal sealed record FeaturePlan(
    IReadOnlyList<Interface> Interfaces, IReadOnlyList<Order> Orders, int Repeats, double SettleSeconds, string GoClient, string Hocon);

/// <summary>
/// Measures one cluster of AkkaRaft after another, because many idle nodes would take CPU time. Each takes turns with the same etcd.
/// </summary>
internal sealed class FeatureRun(FeaturePlan plan, BenchmarkCluster etcd, FeatureTable table, CancellationToken cancellation)
{
    private const double SettlePassSeconds = 6;
    private const double SettledJitCores = 0.1;

    public async Task MeasureAsync(SystemUnderTest program)
    {
        if (Chosen(Interface.ActorSelection, Interface.RaftClient) is [_, ..] ofPlainNodes)
        {
            await MeasurePlainNodesAsync(ofPlainNodes);
        }

        foreach (var ofHosts in Chosen(Interface.Host, Interface.Tables, Interface.Region, Interface.Plugin))
        {
            await MeasureHostsAsync(ofHosts);
        }

        if (Chosen(Interface.KeyValueClient, Interface.Grpc, Interface.Json) is [_, ..] ofProgram)
        {
            await MeasureProgramAsync(program with { ServesEtcd = true, Client = SystemKind.Grpc, Hocon = plan.Hocon }, ofProgram);
        }
    }

    private List<Interface> Chosen(params Interface[] interfaces) => [.. interfaces.Intersect(plan.Interfaces)];

    private async Task MeasurePlainNodesAsync(List<Interface> interfaces)
    {
        using var cluster = new ApplicationCluster(etcd.Certificates, plan.Hocon);
        var nodes = (await cluster.StartNodesAsync(Role.Node, cancellation)).Nodes;
        foreach (var measured in interfaces)
        {
            var role = measured == Interface.ActorSelection ? Role.SelectionCaller : Role.ClientCaller;
            await CompareAsync(measured, await cluster.StartCallersAsync(role, cluster.Contacts, nodes, cancellation));
        }
    }

    private async Task MeasureHostsAsync(Interface measured)
    {
        var role = measured switch
        {
            Interface.Tables => Role.TablesHost,
            Interface.Region => Role.RegionHost,
            Interface.Plugin => Role.PluginHost,
            _ => Role.Host,
        };
        using var cluster = new ApplicationCluster(etcd.Certificates, plan.Hocon);
        await CompareAsync(measured, await cluster.StartNodesAsync(role, cancellation));
    }

    private async Task MeasureProgramAsync(SystemUnderTest program, List<Interface> interfaces)
    {
        await using var cluster = await BenchmarkCluster.StartAsync(program, etcd.Settings, cancellation);
        foreach (var measured in interfaces)
        {
            if (measured == Interface.KeyValueClient)
            {
                using var application = new ApplicationCluster(cluster.Certificates, plan.Hocon);
                var leader = cluster.Contacts[await cluster.LeaderAsync(cancellation)];
                List<string> contacts = [.. cluster.Contacts.Prepend(leader).Distinct()];
                var callers = await application.StartCallersAsync(Role.StoreCaller, contacts, cluster.ProcessIds, cancellation);
                await CompareAsync(measured, callers);
            }
            else
            {
                using var client = await StartGoClientAsync(cluster, measured);
                await CompareAsync(measured, await Callers.OfAsync(client, cluster.ProcessIds, cancellation));
            }
        }
    }

    private async Task<Worker> StartGoClientAsync(BenchmarkCluster cluster, Interface measured)
    {
        var leader = (await cluster.LoadContactsAsync(cancellation))[0];
        var certificates = cluster.Certificates?.Folder ?? "";
        var usesJson = measured == Interface.Json;
        return new Worker("", [plan.GoClient, "--endpoint", leader, $"--json={usesJson}", "--certificates", certificates]);
    }

    private async Task CompareAsync(Interface measured, Callers ours)
    {
        using var client = await StartGoClientAsync(etcd, measured);
        var peer = await Callers.OfAsync(client, etcd.ProcessIds, cancellation);
        var orders = plan.Orders.Where(order => ours.Features.Contains(order.Feature)).ToList();
        await SettleAsync(ours, orders);
        for (var repeat = 0; repeat < plan.Repeats; repeat++)
        {
            foreach (var order in orders)
            {
                var sample = await ours.RunAsync(order, cancellation);
                await ours.AwaitQuietAsync(cancellation);
                table.Add(measured, order, sample, await peer.RunAsync(order, cancellation));
                await peer.AwaitQuietAsync(cancellation);
            }
        }
    }

    /// <summary>Runs all orders in turn until the JIT has little left to compile.</summary>
    private async Task SettleAsync(Callers ours, List<Order> orders)
    {
        var settling = Stopwatch.StartNew();
        while (settling.Elapsed.TotalSeconds < plan.SettleSeconds && orders.Count > 0)
        {
            var jit = JitTime.Of(ours.Processes);
            var pass = Stopwatch.StartNew();
            foreach (var order in orders)
            {
                await ours.RunAsync(order with { WarmUpSeconds = 0, Seconds = SettlePassSeconds / orders.Count }, cancellation);
            }

            if (JitTime.Of(ours.Processes).SecondsSince(jit) < SettledJitCores * pass.Elapsed.TotalSeconds)
            {
                return;
            }
        }
    }
}
