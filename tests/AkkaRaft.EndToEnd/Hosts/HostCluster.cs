using Akka.Hosting;
using AkkaRaft.Core;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.EndToEnd.Hosts;

/// <summary>Users' hosts in this process, named a, b and c. They keep a list of names, in a typed state machine or in the store.</summary>
/// <param name="machine"><see cref="Typed"/> or <see cref="Store"/>.</param>
/// <param name="journal"><see cref="Sqlite"/> or <see cref="Files"/>.</param>
/// <param name="size">The number of members.</param>
internal sealed class HostCluster(string machine, string journal, int size) : IAsyncDisposable
{
    public const string Typed = "typed";
    public const string Store = "store";
    public const string Sqlite = "sqlite";
    public const string Files = "file-journal";

    private readonly TestHosts _hosts = new();

    /// <summary>Each state machine on each journal.</summary>
    public static TheoryData<string, string> Kinds =>
        new() { { Typed, Sqlite }, { Typed, Files }, { Store, Sqlite }, { Store, Files } };

    /// <summary>Overrides of the usual settings, for hosts that start later.</summary>
    public Func<int, string> Hocon { get; set; } = _ => "akka.loglevel = WARNING";

    /// <summary>Whether the hosts also run a guest list named <c>second</c>, whose directory has the suffix <c>-second</c>.</summary>
    public bool HasSecond { get; init; }

    public IReadOnlyList<int> MemberPorts => [.. Enumerable.Range(0, size).Select(_hosts.PortOf)];

    public string PathOf(string name) => _hosts.PathOf(name);

    public string DirectoryOf(int host) => PathOf(IdOf(host));

    public string ContactOf(int host) => $"akka.tcp://app@127.0.0.1:{_hosts.PortOf(host)}";

    public RaftClient ClientOf(int host) => _hosts[host].Client;

    public RaftClient SecondOf(int host) => _hosts[host].Services.GetRequiredKeyedService<RaftClient>("second");

    public ISnapshotStateMachine NewStateMachine() => machine == Store ? new KeyValueStore() : new GuestList();

    public RaftServerOptions UseJournal(RaftServerOptions raft, string directory) =>
        journal == Sqlite ? raft.UseSqlite(directory) : raft.UseFileJournal(directory);

    public Task<DataReport> InspectAsync(int host) => RaftData.InspectAsync(UseJournal(new RaftServerOptions(), DirectoryOf(host)));

    public async Task StartAllAsync(Action<RaftServerOptions>? configure = null)
    {
        await Task.WhenAll(Enumerable.Range(0, size).Select(host => StartAsync(host, configure)));
        await Task.WhenAll(Enumerable.Range(0, size).Select(UntilVoterAsync));
    }

    public Task StartAsync(int host, Action<RaftServerOptions>? configure = null) => _hosts.StartAsync(host, akka =>
    {
        akka.AddHocon(KeyValueConfiguration.DefaultConfig, HoconAddMode.Append)
            .AddHocon("akka.stdout-loglevel = OFF, akka-raft.listen-before-forming = 1ms", HoconAddMode.Prepend)
            .AddHocon(Hocon(host), HoconAddMode.Prepend)
            .WithRaftLogging()
            .WithRaftClient(client => client.Timeout = TimeSpan.FromMinutes(1))
            .WithRaft(_ => NewStateMachine(), raft =>
            {
                raft.ServerId = IdOf(host);
                raft.AddMembers(MemberPorts.Select((port, member) => $"{IdOf(member)}=127.0.0.1:{port}"));
                raft.StartTimeout = TimeSpan.FromMinutes(1);
                UseJournal(raft, DirectoryOf(host));
                configure?.Invoke(raft);
            });
        if (HasSecond)
        {
            akka.WithRaft<GuestList>("second", raft => UseJournal(raft, $"{DirectoryOf(host)}-second"));
        }
    });

    /// <summary>Starts a host that must fail, and returns the reason.</summary>
    public async Task<string> RefusalAsync(int host, Action<RaftServerOptions>? configure = null) =>
        (await Assert.ThrowsAsync<RaftStartException>(() => StartAsync(host, configure))).Message;

    public Task StopAsync(int host) => _hosts.StopAsync(host);

    public Task StopAllAsync() => _hosts.StopAsync(_hosts.Running);

    public Task<RaftStatus> StatusAsync(int host) => _hosts[host].StatusAsync();

    public Task UntilVoterAsync(int host) => Eventually.IsTrueAsync(
        $"{IdOf(host)} to vote",
        async () => await StatusAsync(host)
            is { DownReason: null, Leader: not null, Membership: MembershipStatus.Voter, IsChangingMembers: false });

    public KeyValueClient StoreOf(int host) => KeyValueClient.Create(ClientOf(host).System, ContactOf(host));

    public async Task AddAsync(int host, string name)
    {
        if (machine == Typed)
        {
            await ClientOf(host).ProposeAsync(new Invite(name));
            return;
        }

        using var store = StoreOf(host);
        await store.SetAsync(name, "invited");
    }

    /// <summary>Returns the names, sorted.</summary>
    public async Task<string[]> ReadAsync(int host)
    {
        if (machine == Typed)
        {
            return [.. (await ClientOf(host).QueryAsync(new ListGuests())).Order(StringComparer.Ordinal)];
        }

        using var store = StoreOf(host);
        return [.. (await store.ListAsync().ToListAsync()).Select(entry => entry.Key)];
    }

    public async Task UntilCaughtUpAsync(int host)
    {
        var committed = await ClientOf(host).CompareStatesAsync();
        await Eventually.IsTrueAsync($"{IdOf(host)} to catch up", async () => (await StatusAsync(host)).LastApplied >= committed);
    }

    /// <summary>Returns once the host has a snapshot of all that has been written.</summary>
    public async Task TakeSnapshotAsync(int host)
    {
        await UntilCaughtUpAsync(host);
        await ClientOf(host).TakeSnapshotAsync(ContactOf(host));
    }

    public async Task BackUpAsync(int host, string path)
    {
        await using var file = File.Create(path);
        await ClientOf(host).BackupAsync(file, ContactOf(host));
    }

    public ValueTask DisposeAsync() => _hosts.DisposeAsync();

    private static string IdOf(int host) => $"{(char)('a' + host)}";
}
