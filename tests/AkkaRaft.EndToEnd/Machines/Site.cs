using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Machines;

namespace AkkaRaft.EndToEnd.Machines;

/// <summary>Three machines, a workstation and a name server for <c>example.com</c>, all 150 ms apart.</summary>
internal sealed class Site : IAsyncDisposable
{
    private readonly MachineNetwork _network = new();
    private readonly List<RunningProgram> _programs = [];
    private RunningProgram? _dnsmasq;

    public Dictionary<string, TestMachine> Nodes { get; } = [];

    public TestMachine Workstation { get; private set; } = null!;

    public TestMachine NameServer { get; private set; } = null!;

    /// <summary>Returns the code blocks of a page of the guide, without the indentation of their list items.</summary>
    public static string[] BlocksIn(string page, string language) =>
    [
        .. Regex.Matches(ReadmeProgram.Read(page), $"^( *)```{language}\n(.*?)^ *```", RegexOptions.Multiline | RegexOptions.Singleline)
            .Select(block => Regex.Replace(block.Groups[2].Value, $"^{block.Groups[1]}", "", RegexOptions.Multiline)),
    ];

    public async Task CreateAsync(params string[] nodes)
    {
        NameServer = await _network.AddAsync("names");
        Workstation = await _network.AddAsync("workstation");
        foreach (var node in nodes)
        {
            Nodes[node] = await _network.AddAsync(node);

            // As Debian's installer writes it.
            Nodes[node].Write("hosts", $"127.0.0.1 localhost\n127.0.1.1 {node}.example.com {node}");
        }

        foreach (var machine in Nodes.Values.Append(Workstation))
        {
            machine.Write("resolv.conf", $"nameserver {NameServer.Ipv4}");
        }

        _network.SetRoundTrip(TimeSpan.FromMilliseconds(150));
        await PublishAsync(machine => [machine.Ipv4]);
    }

    public void SetRoundTrip(TimeSpan roundTrip) => _network.SetRoundTrip(roundTrip);

    /// <summary>Sets the addresses that the name server has for each node.</summary>
    public async Task PublishAsync(Func<TestMachine, string[]> addressesOf)
    {
        _dnsmasq?.Dispose();
        var records = Nodes.SelectMany(node => addressesOf(node.Value), (node, ip) => $"--host-record={node.Key}.example.com,{ip}");
        const string options = "--no-daemon --conf-file=/dev/null --no-hosts --no-resolv --local=/example.com/";
        _dnsmasq = Start(NameServer, $"exec dnsmasq {options} {string.Join(' ', records)}");
        await _dnsmasq.PrintsAsync("started");
    }

    /// <summary>Forwards a port of the workstation to a node, and takes away its routes to the others and its name server.</summary>
    public async Task<RunningProgram> LeaveOnlyTunnelAsync(TestMachine node, int port, int localPort = 15001)
    {
        Workstation.Write("resolv.conf", "nameserver 127.0.0.1");
        await Workstation.RunAsync("ip route flush type unreachable");
        foreach (var other in Nodes.Values.Where(other => other != node))
        {
            await Workstation.RunAsync($"ip route replace unreachable {other.Ipv4}");
        }

        var tunnel = Start(Workstation, $"socat -d -d TCP-LISTEN:{localPort},bind=127.0.0.1,reuseaddr,fork TCP:{node.Ipv4}:{port}");
        await tunnel.PrintsAsync("listening on");
        return tunnel;
    }

    public RunningProgram Start(TestMachine machine, string script)
    {
        _programs.Add(machine.Start(script));
        return _programs[^1];
    }

    public ValueTask DisposeAsync()
    {
        _programs.ForEach(program => program.Dispose());
        return _network.DisposeAsync();
    }
}
