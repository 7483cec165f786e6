using Akka.Hosting;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.EndToEnd.Safeguards;

/// <summary>Users' hosts in this process, with a <see cref="GuestList"/> in a single group.</summary>
internal class HostNodes : ThreeNodes
{
    private const string Common =
        """
        akka { stdout-loglevel = OFF, log-dead-letters = off, coordinated-shutdown.run-by-actor-system-terminate = off }
        akka-raft { client.timeout = 60s, listen-before-forming = 100ms }
        """;

    public TestHosts Hosts { get; } = new();

    /// <summary>The backup that node 0 gets at its next start.</summary>
    public string? RestoreFrom { get; set; }

    /// <summary>The survivor's directory that node 0 gets at its next start.</summary>
    public string? RecoverFrom { get; set; }

    /// <summary>The exception whose message <see cref="RefusalAsync"/> has returned last.</summary>
    public RaftStartException? LastRefusal { get; private set; }

    protected override IEnumerable<string> Log => Hosts.Running.Order().Reverse().SelectMany(node => Hosts[node].Printed);

    protected override string[] Target => ["--contact", .. All.Select(node => $"app@{AddressOf(node)}")];

    public override string PathOf(string name) => Hosts.PathOf(name);

    public override void Launch(int node) => Hosts.Launch(
        node,
        akka => AddServers(akka.AddHocon($"{Common}\n{Hocon}", HoconAddMode.Prepend), node),
        services => services.AddHealthChecks().AddRaft());

    public override async Task<string> RefusalAsync(int node)
    {
        Launch(node);
        LastRefusal = await Assert.ThrowsAsync<RaftStartException>(() => Hosts[node].Started.WaitAsync(Eventually.Timeout));
        await KillAsync(node);
        return LastRefusal.Message;
    }

    public override Task KillAsync(params int[] nodes) => Hosts.KillAsync(nodes);

    public override Task AddAsync(int node, string name) => Hosts[node].Client.ProposeAsync(new Invite(name));

    public override Task<string[]> ReadAsync(int node) => Hosts[node].Client.QueryAsync(new ListGuests());

    public override async Task<(bool Passes, string Words)> ProbeAsync(int node, string kind)
    {
        Assert.Null(Hosts[node].Started.Exception);
        if (!Hosts[node].Started.IsCompleted)
        {
            // A web server starts after the actor system, so nothing would answer a probe yet.
            return (false, "");
        }

        var (status, words) = await Hosts[node].HealthAsync(kind);
        return (status != HealthStatus.Unhealthy, words);
    }

    public TOptions WithJournal<TOptions>(TOptions options, int node)
        where TOptions : class, IJournalOptions =>
        Journal == HostCluster.Sqlite ? options.UseSqlite(DirectoryOf(node)) : options.UseFileJournal(DirectoryOf(node));

    public override ValueTask DisposeAsync() => Hosts.DisposeAsync();

    protected string AddressOf(int node) => $"127.0.0.1:{Hosts.PortOf(node)}";

    protected virtual void AddServers(AkkaConfigurationBuilder akka, int node)
    {
        akka.WithRaft<GuestList>(raft =>
        {
            raft.ClusterId = Name;
            raft.ServerId = IdOf(node);
            raft.Repair = Repairs;
            raft.RestoreFrom = node == 0 ? RestoreFrom : null;
            raft.RecoverFrom = node == 0 ? RecoverFrom : null;
            raft.AddMembers(All.Select(member => $"{IdOf(member)}={AddressOf(member)}"));
            WithJournal(raft, node);
        });

        // A copy of the shipped file has this line. It must not override the option.
        akka.AddHocon("akka-raft.repair = on", HoconAddMode.Prepend);
    }
}
