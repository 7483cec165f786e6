using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>Processes of the sample bank with TLS, a client for each of their two state machines, and the command line.</summary>
internal sealed class BankHosts : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly TestAuthority _authority = new("Bank CA");
    private readonly Dictionary<int, RunningProgram> _running = [];
    private readonly int _firstPort = Ports.Row(5);
    private readonly TestTls _tls;
    private readonly TestHost _client;

    public BankHosts()
    {
        _tls = new TestTls(_authority);
        _authority.Issue(_tls.Folder, "node4");

        // The clients have a client's certificate. The command line has an operator's.
        using var clients = new TestAuthority("the bank's clients");
        clients.Issue(_tls.Folder, "teller");
        File.WriteAllText(_tls.FileOf("client-ca.pem"), clients.Pem);
        _client = new TestHost(akka => akka
            .AddHocon("akka.loglevel = off, akka-raft.client.timeout = 90s", HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", 0)
            .WithRaftTls(_tls.FileOf("ca.pem"), _tls.FileOf("teller.pem"), _tls.FileOf("teller.key"))
            .WithRaftClient(client => Array.ForEach([1, 2, 3], node => client.ContactPoints.Add(ContactOf(node))))
            .WithRaftClient("savings", _ => { }));
    }

    public RaftClient Bank => _client.Client;

    public RaftClient Savings => _client.Services.GetRequiredKeyedService<RaftClient>("savings");

    public string Output => string.Join('\n', _running.Select(host => $"node{host.Key}:\n{host.Value.Output}"));

    public RunningProgram this[int node] => _running[node];

    public Task StartClientAsync() => _client.StartAsync();

    public Task StopClientAsync() => _client.DisposeAsync().AsTask();

    public string AddressOf(int node) => $"127.0.0.1:{_firstPort + node - 1}";

    public string ContactOf(int node) => $"akka.ssl.tcp://bank@{AddressOf(node)}";

    public string PathOf(string name) => Path.Combine(_folder.Path, name);

    public void Start(int node, params string[] options)
    {
        string[] program = ["dotnet", ReadmeProgram.SampleAssembly("Bank")];
        string[] tls = [$"--tls={_tls.Folder}", $"--client-ca={_tls.FileOf("client-ca.pem")}"];
        string[] common = [$"--node={node}", "--version=1", $"--port={_firstPort}", .. tls];

        // One state machine halts at an exception, so that there is something to skip.
        _running.Add(node, new RunningProgram(_folder.Path, [.. program, .. common, "--savings:OnException=Halt", .. options]));
    }

    public void Kill(int node)
    {
        _running[node].Dispose();
        _running.Remove(node);
    }

    /// <summary>Kills all hosts, and renames the folder with their data.</summary>
    public void LoseAllDisks(string keptAs)
    {
        _running.Keys.ToList().ForEach(Kill);
        Directory.Move(PathOf("data"), PathOf(keptAs));
    }

    /// <summary>Runs <c>akkaraft</c> against one state machine of the running hosts, and expects success.</summary>
    public Task<string> AskAsync(string name, params string[] command) => RunAsync([.. command, .. Connection(), "--name", name]);

    /// <summary>Runs <c>akkaraft</c>, and expects success.</summary>
    public async Task<string> RunAsync(params string[] command)
    {
        var (exitCode, output) = await TryAsync(command);
        Assert.True(exitCode == 0, $"'{string.Join(' ', command)}' ended with {exitCode}:\n{output}");
        return output;
    }

    public async Task<(int ExitCode, string Output)> TryAsync(params string[] command)
    {
        var run = await CommandLineRun.RunInAsync(_folder.Path, "dotnet", [CommandLineRun.Program, .. command]);
        return (run.ExitCode, run.Output + run.Error);
    }

    /// <summary>The options with which <c>akkaraft</c> reaches the original hosts that are running.</summary>
    public string[] Connection()
    {
        var contacts = _running.Keys.Where(node => node <= 3).SelectMany(node => new[] { "--contact", $"bank@{AddressOf(node)}" });
        return [.. contacts, .. _tls.Options(), "--timeout", "60"];
    }

    public void Dispose()
    {
        _running.Keys.ToList().ForEach(Kill);
        _tls.Dispose();
        _authority.Dispose();
        _folder.Dispose();
    }
}
