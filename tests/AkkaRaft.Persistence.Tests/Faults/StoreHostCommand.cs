using System.Reflection;
using Akka.Hosting;
using AkkaRaft.Hosting;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.Persistence.Tests.Faults;

/// <summary>How one server's process runs.</summary>
internal sealed record StoreHostOptions(string Id, string Members, string Directory, string Certificates)
{
    public string? RestoreFrom { get; init; }

    /// <summary>Whether the process counts as another build, as each release of an application does.</summary>
    public bool IsNextRelease { get; init; }
}

/// <summary>Runs a user's host with a server of the store, and with TLS.</summary>
internal static class StoreHostCommand
{
    public static AkkaConfigurationBuilder WithTls(this AkkaConfigurationBuilder akka, string folder, string name) => akka.WithRaftTls(
        Path.Combine(folder, "ca.pem"),
        Path.Combine(folder, $"{name}.pem"),
        Path.Combine(folder, $"{name}.key"),
        clientCaFile: Path.Combine(folder, "client-ca.pem"));

    public static async Task<int> RunAsync(StoreHostOptions options)
    {
        if (options.IsNextRelease)
        {
            // A build is identified by the program's assembly, and by all that it references.
            Assembly.SetEntryAssembly(typeof(Testing.TestHost).Assembly);
        }

        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddAkka("app", akka => akka
            .WithTls(options.Certificates, options.Id)
            .WithRaftGuards()
            .WithRaftLogging()

            // Frequent snapshots make restarts use the rows on disk, and lagging members get a transfer.
            .AddHocon("akka-raft { listen-before-forming = 1ms, snapshot-entries = 500 }", HoconAddMode.Prepend)
            .WithRaftPersistence(raft =>
            {
                raft.ServerId = options.Id;
                raft.AddMembers(options.Members).UseFileJournal(options.Directory);
                raft.RestoreFrom = options.RestoreFrom;
            }));
        await builder.Build().RunAsync();
        return Environment.ExitCode;
    }
}
