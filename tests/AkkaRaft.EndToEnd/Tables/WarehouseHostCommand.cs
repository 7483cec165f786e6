using System.CommandLine;
using System.Text.Json;
using Akka.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Transport;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.EndToEnd.Tables;

/// <summary>How one host of a <see cref="Warehouse"/> runs.</summary>
internal sealed record WarehouseOptions(string Id, string Members, string Directory, string Certificates)
{
    public string Hocon { get; init; } = "";

    public string? SnapshotDirectory { get; init; }

    public string? RestoreFrom { get; init; }

    public bool IsInMemory { get; init; }

    public bool UsesFileJournal { get; init; }

    public WarehouseTls Tls { get; init; }
}

/// <summary>Who presents a certificate. Only Wine needs less than both sides.</summary>
internal enum WarehouseTls
{
    Mutual,

    /// <summary>The host's certificate is in a PFX file, and it asks for none.</summary>
    ServerOnly,

    Off,
}

/// <summary>The hidden command that runs a user's host with a <see cref="Warehouse"/> on disk, and with TLS.</summary>
internal static class WarehouseHostCommand
{
    public const string Name = "warehouse-host";

    public static Command Create()
    {
        var options = new Argument<string>("OPTIONS") { Description = "The options as JSON." };
        var command = new Command(Name) { options };
        command.Hidden = true;
        command.SetAction(parsed => RunAsync(JsonSerializer.Deserialize<WarehouseOptions>(parsed.GetRequiredValue(options))!));
        return command;
    }

    public static AkkaConfigurationBuilder WithTls(AkkaConfigurationBuilder akka, string folder, string name) =>
        akka.WithRaftTls(Path.Combine(folder, "ca.pem"), Path.Combine(folder, $"{name}.pem"), Path.Combine(folder, $"{name}.key"));

    private static AkkaConfigurationBuilder WithTlsOf(AkkaConfigurationBuilder akka, WarehouseOptions options)
    {
        if (options.Tls != WarehouseTls.ServerOnly)
        {
            return options.Tls == WarehouseTls.Off ? akka : WithTls(akka, options.Certificates, options.Id);
        }

        // WithRaftTls is always mutual, and akka-raft.tls takes no PFX file.
        var ca = new TlsFile("ca", Path.Combine(options.Certificates, "ca.pem"));
        var own = new TlsFile("certificate", Path.Combine(options.Certificates, $"{options.Id}.pfx"));
        var setup = new TlsTransportSetup(TlsIdentity.Load(new TlsFiles(ca, own, Key: null, ValidateHostName: true)), mutual: false);
        return akka.WithRaftDefaults(TlsTransportSetup.Settings).AddSetup(setup).AddSetup(setup.Certificates);
    }

    private static async Task<int> RunAsync(WarehouseOptions options)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddAkka("app", akka => WithTlsOf(akka, options)
            .AddHocon(options.Hocon, HoconAddMode.Prepend)
            .WithRaftLogging()
            .WithRaft<Warehouse>(raft =>
            {
                raft.ServerId = options.Id;
                raft.AddMembers(options.Members);
                if (options.UsesFileJournal)
                {
                    raft.UseFileJournal(options.Directory);
                }
                else
                {
                    raft.UseSqlite(options.Directory);
                }

                raft.SnapshotDirectory = options.SnapshotDirectory;
                raft.RestoreFrom = options.RestoreFrom;
                if (!options.IsInMemory)
                {
                    raft.UseStateOnDisk();
                }
            }));
        await builder.Build().RunAsync();
        return Environment.ExitCode;
    }
}
