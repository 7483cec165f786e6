using System.CommandLine;
using System.Text.Json;
using Akka.Hosting;
using AkkaRaft.Hosting;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.EndToEnd.Tables;

/// <summary>How one host of a <see cref="Warehouse"/> runs.</summary>
internal sealed record WarehouseOptions(string Id, string Members, string Directory, string Certificates)
{
    public string Hocon { get; init; } = "";

    public string? SnapshotDirectory { get; init; }

    public string? RestoreFrom { get; init; }

    public bool IsInMemory { get; init; }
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

    private static async Task<int> RunAsync(WarehouseOptions options)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddAkka("app", akka => WithTls(akka, options.Certificates, options.Id)
            .AddHocon(options.Hocon, HoconAddMode.Prepend)
            .WithRaftLogging()
            .WithRaft<Warehouse>(raft =>
            {
                raft.ServerId = options.Id;
                raft.AddMembers(options.Members).UseSqlite(options.Directory);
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
