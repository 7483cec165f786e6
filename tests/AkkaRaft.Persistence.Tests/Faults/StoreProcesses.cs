using System.Text.Json;
using Akka.Actor;
using Akka.Remote.Hosting;
using AkkaRaft.Core;
using AkkaRaft.Persistence.Tests.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.Persistence.Tests.Faults;

/// <summary>Three servers in processes of their own, and an application in this one. It has only a client's certificate.</summary>
internal sealed class StoreProcesses : IAsyncDisposable
{
    public static readonly int[] Nodes = [0, 1, 2];

    /// <summary>The heap that .NET takes in a container of 540 MiB.</summary>
    private static readonly Dictionary<string, string?> SmallHeap = new() { ["DOTNET_GCHeapHardLimit"] = $"{(540L << 20) * 3 / 4:x}" };

    private readonly TestHosts _local = new();
    private readonly TestAuthority _authority = new("store");
    private readonly TestTls _tls;
    private readonly RunningProgram?[] _servers = new RunningProgram?[Nodes.Length];

    public StoreProcesses()
    {
        _tls = new TestTls(_authority).WithClientRole();
        Directory.CreateDirectory(PathOf("content"));
    }

    public ActorSystem System => _local[0].System;

    public RaftClient Client => RaftPersistence.Get(System).Client;

    public bool HasSmallHeaps { get; init; }

    public IEnumerable<int> ProcessIds => _servers.OfType<RunningProgram>().Select(server => server.Id);

    public string PathOf(string name) => _local.PathOf(name);

    public string ContactOf(int node) => $"akka.ssl.tcp://app@127.0.0.1:{_local.PortOf(node)}";

    /// <summary>Starts the servers and the application, and waits for a leader.</summary>
    public async Task StartAllAsync(string hocon = "")
    {
        Array.ForEach(Nodes, node => Start(node));
        await StartApplicationAsync(hocon);
        await Task.WhenAll(Nodes.Select(AwaitVoterAsync));
    }

    public Task<TestHost> StartApplicationAsync(string hocon = "", int number = 0, string certificate = TestTls.App) => _local.StartAsync(
        number,
        akka => akka
            .WithTestSettings(RaftPersistence.JournalId, hocon)
            .WithRemoting("127.0.0.1", 0)
            .WithTls(_tls.Folder, certificate)
            .WithRaftPersistenceClient(client => Array.ForEach(Nodes, node => client.ContactPoints.Add(ContactOf(node)))));

    public void Start(int node, Func<StoreHostOptions, StoreHostOptions>? adjust = null)
    {
        var members = string.Join(',', Nodes.Select(member => $"{IdOf(member)}=127.0.0.1:{_local.PortOf(member)}"));
        var options = new StoreHostOptions(IdOf(node), members, PathOf(IdOf(node)), _tls.Folder);
        var json = JsonSerializer.Serialize(adjust?.Invoke(options) ?? options);
        string[] command = ["dotnet", typeof(StoreHostOptions).Assembly.Location, json];
        _servers[node] = new RunningProgram(PathOf("content"), command, HasSmallHeaps ? SmallHeap : null);
    }

    /// <summary>Ends servers as <c>kill -9</c> does.</summary>
    public void Kill(params IEnumerable<int> nodes)
    {
        foreach (var node in nodes)
        {
            _servers[node]?.Dispose();
            _servers[node] = null;
        }
    }

    public async Task StopAsync(int node)
    {
        Assert.Equal(0, await _servers[node]!.TerminateAsync());
        Kill(node);
    }

    public void Wipe(int node) => Directory.Delete(PathOf(IdOf(node)), recursive: true);

    public async Task<int> LeaderAsync()
    {
        var running = Nodes.First(node => _servers[node] is not null);
        var status = await Eventually.GetAsync("a leader", async () => await StatusAsync(running) is { Leader: not null } led ? led : null);
        return Nodes.Single(node => IdOf(node) == status.Leader!.Value.Value);
    }

    /// <summary>Waits until a server votes, and has applied what was committed when it first answered.</summary>
    public async Task AwaitVoterAsync(int node)
    {
        long? target = null;
        await _servers[node]!.UntilAsync($"{IdOf(node)} to vote", async () =>
        {
            if (await StatusAsync(node) is not { Leader: not null, Membership: MembershipStatus.Voter } status)
            {
                return false;
            }

            target ??= status.CommitIndex.Value;
            return status.LastApplied.Value >= target;
        });
    }

    /// <summary>Returns a server's status, or null if it does not answer soon.</summary>
    public async Task<RaftStatus?> StatusAsync(int node)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(3));
        try
        {
            return await Client.StatusAsync(ContactOf(node), cancellationToken: timeout.Token);
        }
        catch (Exception failure) when (failure is OperationCanceledException or ContactUnreachableException)
        {
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        Kill(Nodes);
        await _local.DisposeAsync();
        _tls.Dispose();
        _authority.Dispose();
    }

    private static string IdOf(int node) => $"node{node + 1}";
}
