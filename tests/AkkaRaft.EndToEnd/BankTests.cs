using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd;

/// <summary>The sample bank as three processes. AKKARAFT_LONG=1 repeats the upgrade 20 times and sends wrong commands for a minute.</summary>
[Trait("Lane", "nightly-hosts")]
public sealed class BankTests(ITestOutputHelper output) : IAsyncLifetime, IDisposable
{
    private const decimal Capital = 1_000_000;
    private static readonly bool IsLong = Environment.GetEnvironmentVariable("AKKARAFT_LONG") == "1";

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = Ports.Row(3);
    private readonly RunningProgram[] _hosts = new RunningProgram[3];
    private readonly ConcurrentQueue<string> _log = new();
    private readonly ActorSystem _system = ActorSystem.Create("client", ConfigurationFactory.ParseString(
        """
        akka { loglevel = off, actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
        akka-raft.client.timeout = 90s
        """).WithFallback(Raft.DefaultConfig));

    private long _deposited;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, IsLong ? 20 : 1)];

    private string[] Contacts => [.. Enumerable.Range(_port, 3).Select(port => $"akka.tcp://bank@127.0.0.1:{port}")];

    private RaftClient Client => field ??= RaftClient.Create(_system, Contacts);

    public async Task InitializeAsync()
    {
        Array.ForEach([0, 1, 2], node => Start(node, version: 1));
        await Client.ProposeAsync(new Deposit("ann", Capital));
    }

    public Task DisposeAsync() => _system.Terminate();

    public void Dispose()
    {
        Array.ForEach([0, 1, 2], Kill);
        output.WriteLine(string.Join('\n', _log.TakeLast(300)));
        _folder.Dispose();
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task A_rolling_upgrade_under_load_with_a_killed_leader_ends_with_equal_states_and_the_right_sum(int seed)
    {
        // A host deposits money only if Ann has none. After its second report, it has seen the capital.
        _log.Clear();
        await Eventually.IsTrueAsync("two reports of each host", () =>
            Task.FromResult(_log.Where(line => line.Contains("Bob has")).CountBy(line => line[0]).Count(host => host.Value >= 2) == 3));
        var before = await Client.QueryAsync(new Total());
        using var stop = new CancellationTokenSource();
        var load = Task.WhenAll(Enumerable.Range(0, 8).Select(worker => TransferAsync(new Random((seed * 8) + worker), stop.Token)));
        for (var step = 0; step < 3; step++)
        {
            var node = (seed + step) % 3;
            Assert.Equal(0, await Client.QueryAsync(new Balance("fees")));
            Assert.Equal(0, await _hosts[node].TerminateAsync());
            Start(node, version: 2);
            await ReadOnAsync(node);
            if (step == seed / 3 % 3)
            {
                var status = await Client.TakeSnapshotAsync(Contacts[node]);
                var leader = (status.Leader ?? status.Server).Value[^1] - '1';
                Kill(leader);
                Start(leader, version: (leader + 3 - (seed % 3)) % 3 <= step ? 2 : 1);
                await ReadOnAsync(leader);
            }
        }

        await Eventually.IsTrueAsync("fees", async () => await Client.QueryAsync(new Balance("fees")) > 1);
        await stop.CancelAsync();
        await load;

        Assert.Equal(before + _deposited, await Client.QueryAsync(new Total()));
        await AssertEqualStatesAsync(version: 2);
        Assert.DoesNotContain(_log, line => line.Contains("requests or replies do not arrive"));

        Kill(0);
        Start(0, version: 1);
        Assert.NotEqual(0, await _hosts[0].ExitCodeAsync());
        Assert.Contains(_log, line => line.Contains("Deploy a program that supports version 2"));
    }

    [Fact]
    public async Task Sixteen_clients_that_send_wrong_commands_stop_no_server()
    {
        var clock = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, 16).Select(async seed =>
        {
            using var client = RaftClient.Create(_system, Contacts);
            var (random, sent) = (new Random(seed), 0);
            for (; sent < 30 || (IsLong && clock.Elapsed < TimeSpan.FromMinutes(1)); sent++)
            {
                object[] wrong = [random.Next(), 5L, "text", new byte[random.Next(99)], 1.5, new Total(), new Deposit("a", -1), new Other(1)];
                var error = await Record.ExceptionAsync(() => client.ProposeAsync(wrong[random.Next(wrong.Length)]));
                Assert.True(error is ProposalRejectedException or SerializationException, $"{error}");
            }

            return sent;
        }));

        _log.Enqueue($"{counts.Sum()} wrong commands were refused in {clock.Elapsed}.");
        await AssertEqualStatesAsync(version: 1);
        var reply = await Eventually.GetAsync("a typed reply to an Ask", async () => await _system.ActorSelection($"{Contacts[0]}/user/raft")
            .Ask<Raft.Reply>(new Raft.Propose(new Transfer("nobody", "bob", 1)), TimeSpan.FromMinutes(1)) as Raft.Committed);
        Assert.Equal(false, reply.Result);
    }

    [Fact]
    public async Task A_skipped_entry_stays_skipped_after_recover()
    {
        var error = await Assert.ThrowsAsync<ProposalIndeterminateException>(() => Client.ProposeAsync(new Deposit("ann", decimal.MaxValue)));
        Assert.Contains("OverflowException", error.Message);
        var failure = await Eventually.GetAsync("all servers to fail", async () =>
            (await Client.StatusAsync(Contacts[0])).StateMachineFailure is { Servers.Count: 3 } all ? all : null);

        await RunAsync("skip", $"{failure.Index}", "--contact", $"bank@127.0.0.1:{_port}", "--name", "bank", "--timeout", "60");
        await Client.ProposeAsync(new Deposit("cy", 7));
        await ReadOnAsync(0);
        LoseAllDisks(keptAs: "old");
        await RunAsync("recover", "old/node1", "--config", FileOfFirstNode(), "--i-accept-data-loss");
        Array.ForEach([0, 1, 2], node => Start(node, version: 1));

        Assert.Equal(7, await Client.QueryAsync(new Balance("cy")));
        await AssertEqualStatesAsync(version: 1);
    }

    [Fact]
    public async Task The_program_restores_and_recovers_the_data_of_a_host()
    {
        await Client.ProposeAsync(new Deposit("cy", 7));
        await RunAsync("backup", "bank.backup", "--contact", $"bank@127.0.0.1:{_port}", "--name", "bank", "--timeout", "60");
        var total = await Client.QueryAsync(new Total());

        // Recover from a directory that has a snapshot.
        await Client.ProposeAsync(new Transfer("ann", "cy", 1));
        await ReadOnAsync(1);
        await Client.TakeSnapshotAsync(Contacts[1]);
        LoseAllDisks(keptAs: "first");
        Assert.Contains("All checksums are valid.", await RunAsync("inspect", "first/node2"));
        await RunAsync("recover", "first/node2", "--config", FileOfFirstNode(), "--i-accept-data-loss");
        Array.ForEach([0, 1, 2], node => Start(node, version: 1));
        await AssertBankAsync(total, cy: 8);

        LoseAllDisks(keptAs: "second");
        await RunAsync("restore", "bank.backup", "--config", FileOfFirstNode());
        Array.ForEach([0, 1, 2], node => Start(node, version: 1));
        await AssertBankAsync(total, cy: 7);
    }

    private void LoseAllDisks(string keptAs)
    {
        Array.ForEach([0, 1, 2], Kill);
        Directory.Move(Path.Combine(_folder.Path, "data"), Path.Combine(_folder.Path, keptAs));
    }

    private async Task AssertBankAsync(decimal total, decimal cy)
    {
        Assert.Equal(total, await Client.QueryAsync(new Total()));
        Assert.Equal(cy, await Client.QueryAsync(new Balance("cy")));
        await AssertEqualStatesAsync(version: 1);
    }

    private string FileOfFirstNode() => _folder.File("first.conf", $$"""
        include "cluster.conf"
        akka.remote.dot-netty.tcp.port = {{_port}}
        akka-raft { cluster-id = bank, server-id = node1 }
        akka-raft.members = [{{string.Join(", ", Contacts.Select((contact, i) => $"{{ id = node{i + 1}, address = \"{contact}\" }}"))}}]
        """);

    private async Task TransferAsync(Random random, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var amount = random.Next(1, 50);
            await Client.ProposeAsync(new Deposit($"a{random.Next(20)}", amount), CancellationToken.None);
            Interlocked.Add(ref _deposited, amount);
            await Client.ProposeAsync(new Transfer($"a{random.Next(20)}", $"a{random.Next(20)}", amount), CancellationToken.None);
        }
    }

    private Task<decimal> ReadOnAsync(int node) => Client.QueryAsync(new Total(), Consistency.LinearizableLocal, Contacts[node]);

    private async Task AssertEqualStatesAsync(int version)
    {
        var statuses = await ClusterChecks.CompareStatesAsync(Client, Contacts);
        Assert.All(statuses, status => Assert.Equal(
            (statuses[0].Digest, version, null, null, null),
            (status.Digest, status.StateMachineVersion, status.Divergence, status.StateMachineFailure, status.LastFailure)));
    }

    private async Task<string> RunAsync(params string[] arguments) =>
        (await CommandLineRun.RunInAsync(_folder.Path, "dotnet", [CommandLineRun.Program, .. arguments])).AssertSucceeded();

    private void Start(int node, int version)
    {
        _hosts[node]?.Dispose();
        string[] options = [$"--node={node + 1}", $"--version={version}", $"--port={_port}", $"--raft:OnException={OnException.Halt}"];
        _hosts[node] = new RunningProgram(
            _folder.Path, ["dotnet", ReadmeProgram.SampleAssembly("Bank"), .. options], onOutput: Log, onError: Log);

        void Log(string? line) => _log.Enqueue($"{node + 1}: {line}");
    }

    private void Kill(int node) => _hosts[node].Dispose();

    /// <summary>Another application's command, with the name of one of the bank's.</summary>
    [System.Text.Json.Serialization.JsonDerivedType(typeof(Other), "deposit")]
    private abstract record OtherCommand;

    private sealed record Other(int Amount) : OtherCommand;
}
