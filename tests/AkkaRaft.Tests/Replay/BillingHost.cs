using Akka.Hosting;
using AkkaRaft.Data;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Replay;

/// <summary>Starts the only host of a cluster with <see cref="Billing"/>, which archives its log.</summary>
public sealed class BillingHost : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly int _port = Ports.Free(1)[0];

    public string Backups => PathOf("backups");

    public string Contact => $"akka.tcp://app@127.0.0.1:{_port}";

    /// <summary>The latest history's archive.</summary>
    internal LogArchive Archive => new(Backups, "app", ArchiveFolder.AllIn(Backups).Select(each => each.History).DefaultIfEmpty().Max());

    public string PathOf(string name) => Path.Combine(_folder.Path, name);

    public TestHost Create(
        string directory, Action<RaftServerOptions>? configure = null, string hocon = "", Func<Billing>? create = null) =>
        new(akka => akka
            .AddHocon($"akka-raft.listen-before-forming = 1ms\n{hocon}", HoconAddMode.Prepend)
            .AddHocon("akka.coordinated-shutdown.run-by-actor-system-terminate = off", HoconAddMode.Prepend)
            .WithRaftClient(client => client.Timeout = TimeSpan.FromMinutes(1))
            .WithRaft(_ => create?.Invoke() ?? new Billing(), raft =>
            {
                raft.ServerId = "a";
                raft.AddMembers($"a=127.0.0.1:{_port}").UseFileJournal(PathOf(directory));
                raft.BackupDirectory = Backups;
                raft.ArchiveLog = true;
                configure?.Invoke(raft);
            }));

    public async Task<TestHost> StartAsync(string directory, Action<RaftServerOptions>? configure = null, string hocon = "")
    {
        var host = Create(directory, configure, hocon);
        await host.StartAsync();
        await host.Client.WhenReadyAsync();
        return host;
    }

    public void Dispose() => _folder.Dispose();
}
