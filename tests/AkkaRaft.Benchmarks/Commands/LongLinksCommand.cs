using System.CommandLine;
using System.Net.NetworkInformation;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.LongLinks;
using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.Testing.Machines;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>long-links</c>: transfers, large writes and failovers between machines that are far apart.</summary>
internal static class LongLinksCommand
{
    private const string Name = "long-links";

    private static readonly string[] AllParts = ["transfers", "disk", "writes", "failover", "narrow", "large"];

    public static Command Create()
    {
        var roundTrip = Measures.Number("--round-trip", "The round trip between any two machines, in milliseconds.", 150, 1);
        var parts = new Option<string[]>("--only") { Description = "The parts to run.", DefaultValueFactory = _ => AllParts };
        parts.AllowMultipleArgumentsPerToken = true;
        parts.AcceptOnlyFromAmong(AllParts);
        var command = new Command(Name, "Measures with delayed packets. Run it as root, under `unshare --net`.") { roundTrip, parts };
        var options = new SystemOptions().AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            if (NetworkInterface.GetAllNetworkInterfaces().Any(each => each.GetIPProperties().UnicastAddresses.Count > 0))
            {
                throw new BenchmarkException($"{Name} needs a network namespace of its own. Run it as root, under `unshare --net`.");
            }

            await using var network = new MachineNetwork();
            TestMachine[] nodes = [await network.AddAsync("node1"), await network.AddAsync("node2"), await network.AddAsync("node3")];
            var client = await network.AddThisProcessAsync();
            var settings = options.Settings(parsed) with { Tls = true, Machines = nodes };
            var run = new LongLinkRun(network, client, settings, TimeSpan.FromMilliseconds(parsed.GetValue(roundTrip)), cancellation);
            var systems = options.Systems(parsed);
            await run.MeasureStreamAsync();
            foreach (var part in parsed.GetRequiredValue(parts))
            {
                foreach (var system in systems)
                {
                    await run.MeasureAsync(part, system);
                }
            }

            Print($"At a round trip of {parsed.GetValue(roundTrip)} ms, with TLS", run.Figures);
            Console.WriteLine($"Written to {options.Output(parsed).Write(Name, new { Machine = MachineFacts.Of(systems), run.Figures })}");
        });
        return command;
    }

    private static void Print(string title, List<LinkFigure> figures)
    {
        var ofEtcd = figures.FindAll(figure => figure.System == SystemUnderTest.EtcdLabel);
        Layout.Print(title, ["measure", "system", "figure", "etcd", "x etcd"], figures.Except(ofEtcd).Select(RowOf));

        IReadOnlyList<string> RowOf(LinkFigure own)
        {
            var peer = ofEtcd.Find(figure => figure.Measure == own.Measure);
            var ratio = peer is { Value: > 0 } ? Layout.Fine(own.Value / peer.Value) : "";
            return [own.Measure, own.System, Layout.Fine(own.Value), peer is null ? "" : Layout.Fine(peer.Value), ratio];
        }
    }
}
