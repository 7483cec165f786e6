// A bank on three hosts. Start each in its own terminal:    dotnet run -- --node 1 --version 1    (and --node 2, --node 3)
// Then restart one host at a time with --version 2. Fees begin when the last host is upgraded, at the same entry on all three.
// To see each command that has changed a balance, even with all hosts stopped:    dotnet run -- --audit bob
using Akka.Hosting;
using AkkaRaft;
using AkkaRaft.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

var host = Host.CreateApplicationBuilder(args);
int Option(string name, int fallback) => host.Configuration.GetValue(name, fallback);
if (host.Configuration["audit"] is { } account)
{
    await Audit.PrintAsync("backups", account);
    return;
}

host.Services.AddAkka("bank", akka => akka.WithRaftLogging().WithRaft(_ => new Bank(Option("version", 2)), raft =>
{
    raft.ServerId = $"node{Option("node", 1)}";
    raft.AddMembers(Enumerable.Range(0, 3).Select(i => $"node{i + 1}=127.0.0.1:{Option("port", 6111) + i}"));
    raft.UseSqlite($"data/{raft.ServerId}");
    raft.BackupDirectory = "backups";
    raft.ArchiveLog = true;

    // The command line can set any option. If all disks are lost, start one host with --raft:RestoreFrom backups, and the others as usual.
    // To go back to just before a mistake, add --raft:RestoreUpTo INDEX.
    host.Configuration.Bind("raft", raft);

    // With --tls DIRECTORY, the hosts use ca.pem, node1.pem, node1.key and so on from that directory. With --client-ca FILE,
    // a certificate from that CA can use the bank, but cannot join it or take a backup.
    if (host.Configuration["tls"] is { } tls)
    {
        var own = $"{tls}/{raft.ServerId}";
        akka.WithRaftTls($"{tls}/ca.pem", $"{own}.pem", $"{own}.key", clientCaFile: host.Configuration["client-ca"]);
    }
}).WithRaft("savings", _ => new Bank(), raft =>
{
    // A second state machine, with its own log and leader. It has the members of the first.
    raft.UseSqlite($"data/savings/node{Option("node", 1)}");
    raft.BackupDirectory = "backups/savings";
    host.Configuration.Bind("savings", raft);
}));
host.Services.AddRaftClient().AddHostedService<Customer>();
await host.Build().RunAsync();

internal sealed class Customer(RaftClient raft, ILogger<Customer> log) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync(stop))
        {
            try
            {
                await raft.WhenReadyAsync(stop);
                if (!await raft.ProposeAsync(new Transfer("ann", "bob", 10), stop))
                {
                    await raft.ProposeAsync(new Deposit("ann", 100), stop);
                }

                var (bob, fees) = (await raft.QueryAsync(new Balance("bob"), stop), await raft.QueryAsync(new Balance("fees"), stop));
                log.LogInformation("Bob has {Balance}. The bank has earned {Fees}.", bob, fees);
            }
            catch (RaftRequestException failure)
            {
                log.LogWarning("{Failure}", failure.Message);
            }
        }
    }
}
