using System.Text.Json;
using Akka.Hosting;
using AkkaRaft.Core;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Tables;

/// <summary>Processes of the warehouse's host, and a client here. It remembers the steps, to compare with tables in memory.</summary>
internal sealed class WarehouseCluster : IAsyncDisposable
{
    public static readonly Warehouse.Step SmallStep = new(NewRows: 3);

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private readonly TestHosts _local = new();
    private readonly TestAuthority _authority = new("warehouse");
    private readonly TestTls _tls;
    private readonly WarehouseTls _tlsMode;
    private readonly RunningProgram?[] _hosts;
    private readonly string _hocon;
    private readonly List<Warehouse.Step> _steps = [];

    /// <param name="size">The number of members.</param>
    /// <param name="hocon">Settings under <c>akka-raft</c>.</param>
    /// <param name="tlsMode">Who presents a certificate.</param>
    public WarehouseCluster(int size, string hocon, WarehouseTls tlsMode = WarehouseTls.Mutual)
    {
        _tls = new TestTls(_authority);
        _tlsMode = tlsMode;
        if (tlsMode == WarehouseTls.ServerOnly)
        {
            _authority.IssuePfx(_tls.Folder, IdOf(0));
        }

        _hosts = new RunningProgram?[size];
        _hocon = hocon;
        Directory.CreateDirectory(_local.PathOf("content"));
    }

    public Dictionary<string, string?> Environment { get; } = [];

    public Func<WarehouseOptions, WarehouseOptions> Adjust { get; set; } = options => options;

    /// <summary>The assembly of another build of the host for the members that start from now on, or null for this one.</summary>
    public string? Program { get; set; }

    public RaftClient Client => _local[0].Client;

    public long Steps => _steps.Count;

    public RunningProgram this[int node] => _hosts[node]!;

    public string PathOf(string name) => _local.PathOf(name);

    public string DirectoryOf(int node) => PathOf(IdOf(node));

    public string SnapshotsOf(int node) => Path.Combine(DirectoryOf(node), "snapshots");

    public string ContactOf(int node) => $"{(_tlsMode == WarehouseTls.Off ? "akka.tcp" : "akka.ssl.tcp")}://app@127.0.0.1:{_local.PortOf(node)}";

    /// <summary>Starts all members, and waits until the first one leads.</summary>
    public async Task StartAllAsync()
    {
        var nodes = Enumerable.Range(0, _hosts.Length).ToList();
        nodes.FindAll(node => _hosts[node] is null).ForEach(node => Start(node));

        // The client of an earlier cluster would stay with its history.
        await _local.StopAsync(0);
        await _local.StartAsync(0, akka => WithClientTls(akka)
            .AddHocon(Raft.ClientConfig, HoconAddMode.Append)
            .AddHocon("akka.stdout-loglevel = OFF", HoconAddMode.Prepend)
            .WithRaftLogging()
            .WithRaftClient(client =>
            {
                nodes.ForEach(node => client.ContactPoints.Add(ContactOf(node)));
                client.Timeout = TimeSpan.FromMinutes(3);
            }));
        foreach (var node in nodes)
        {
            await UntilAsync(node, "to vote", status => status is { Leader: not null, Membership: MembershipStatus.Voter });
        }

        await UntilAsync(0, "to see all members", status => !status.IsChangingMembers && status.Learners.Count == 0);
        await Client.TransferLeadershipAsync(new ServerId(IdOf(0)));
    }

    /// <summary>Starts a member. The prefix is the command line of another program that runs it.</summary>
    public RunningProgram Start(int node, params string[] prefix)
    {
        Kill(node);
        var members = string.Join(',', _hosts.Select((_, member) => $"{IdOf(member)}=127.0.0.1:{_local.PortOf(member)}"));

        // With long election timeouts, the leader stays although the tests keep the machine busy.
        var hocon = $$"""
            akka-raft { listen-before-forming = 1ms, election-timeout-min = 2s, election-timeout-max = 3s, max-apply-delay = 1m }
            akka-raft { {{_hocon}} }
            """;
        var options = Adjust(new WarehouseOptions(IdOf(node), members, DirectoryOf(node), _tls.Folder) { Hocon = hocon, Tls = _tlsMode });
        var program = Program ?? typeof(Warehouse).Assembly.Location;
        string[] host = ["dotnet", program, WarehouseHostCommand.Name, JsonSerializer.Serialize(options)];
        _hosts[node] = new RunningProgram(PathOf("content"), [.. prefix, .. host], Environment);
        return this[node];
    }

    public void Kill(params IEnumerable<int> nodes)
    {
        foreach (var node in nodes)
        {
            _hosts[node]?.Dispose();
            _hosts[node] = null;
        }
    }

    /// <summary>Runs steps one after the other. Each must be applied exactly once.</summary>
    public async Task StepAsync(int count, Warehouse.Step? step = null)
    {
        for (var i = 0; i < count; i++)
        {
            var steps = await Client.ProposeAsync(step ?? SmallStep);
            _steps.Add(step ?? SmallStep);
            Assert.Equal(_steps.Count, steps);
        }
    }

    /// <summary>Runs steps until a condition holds.</summary>
    public Task StepUntilAsync(string what, Func<Task<bool>> condition) => Eventually.IsTrueAsync(
        what,
        async () =>
        {
            await StepAsync(5);
            return await condition();
        },
        Timeout);

    /// <summary>Returns a member's status, or null if it does not answer soon.</summary>
    public async Task<RaftStatus?> StatusAsync(int node)
    {
        using var maxWait = new CancellationTokenSource(TimeSpan.FromSeconds(3));
        try
        {
            return await Client.StatusAsync(ContactOf(node), cancellationToken: maxWait.Token);
        }
        catch (Exception failure) when (failure is OperationCanceledException or ContactUnreachableException)
        {
            return null;
        }
    }

    public Task UntilAsync(int node, string what, Func<RaftStatus, bool> condition) =>
        this[node].UntilAsync($"{IdOf(node)} {what}", async () => await StatusAsync(node) is { } status && condition(status), Timeout);

    /// <summary>Checks that each of these members has the rows that tables in memory have after all steps.</summary>
    public async Task AssertRowsAsync(params int[] nodes)
    {
        var expected = Warehouse.InMemoryAfter(_steps);
        var index = await Client.CompareStatesAsync();
        foreach (var node in nodes)
        {
            await UntilAsync(node, "to catch up", status => status.DownReason is null && status.LastApplied >= index);
            Assert.Equal(expected, await Warehouse.InventoryAsync(Client, ContactOf(node)));
        }
    }

    /// <summary>
    /// Checks that a directory is intact. Then recovers a cluster of one from it, and compares its rows with tables in memory. Returns the
    /// number of steps that it has.
    /// </summary>
    public async Task<long> AssertRecoversAsync(string directory)
    {
        Assert.Empty((await RaftData.InspectAsync(new RaftServerOptions().UseSqlite(directory))).Errors);
        await using var recovered = new TestHosts();
        var host = await recovered.StartAsync(0, akka => akka
            .AddHocon("akka.stdout-loglevel = OFF, akka-raft.listen-before-forming = 1ms", HoconAddMode.Prepend)
            .WithRaftLogging()
            .WithRaftClient(client => client.Timeout = Eventually.Timeout)
            .WithRaft<Warehouse>(raft =>
            {
                raft.ServerId = "recovered";
                raft.AddMembers($"recovered=127.0.0.1:{recovered.PortOf(0)}").UseSqlite(recovered.PathOf("data")).UseStateOnDisk();
                raft.RecoverFrom = directory;
            }));
        var found = await Warehouse.InventoryAsync(host.Client);
        Assert.InRange(found.Steps, 0, _steps.Count);
        Assert.Equal(Warehouse.InMemoryAfter(_steps.Take((int)found.Steps)), found);
        return found.Steps;
    }

    public async ValueTask DisposeAsync()
    {
        Kill(Enumerable.Range(0, _hosts.Length));
        await _local.DisposeAsync();
        _tls.Dispose();
        _authority.Dispose();
    }

    private static string IdOf(int node) => $"node{node + 1}";

    private AkkaConfigurationBuilder WithClientTls(AkkaConfigurationBuilder akka) =>
        _tlsMode == WarehouseTls.Off ? akka : WarehouseHostCommand.WithTls(akka, _tls.Folder, "client");
}
