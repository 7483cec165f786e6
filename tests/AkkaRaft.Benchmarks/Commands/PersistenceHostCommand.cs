using System.CommandLine;
using System.Text.Json;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Sql;
using Akka.Remote.Hosting;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Persistence;
using AkkaRaft.Hosting;
using AkkaRaft.Persistence;
using AkkaRaft.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary>What a process of <c>persistence</c> is: a server, an application on Raft, or an application on a database.</summary>
internal sealed record PersistenceHostOptions
{
    public IReadOnlyList<int> Ports { get; init; } = [];

    public int? Server { get; init; }

    public string Folder { get; init; } = "";

    public string? Database { get; init; }

    public bool UsesEventLoop { get; init; }
}

/// <summary>
/// The hidden command that runs one process of <c>persistence</c>, with the default settings of its plugin. It answers each order on
/// standard input with a line of JSON, and ends when that input does.
/// </summary>
internal static class PersistenceHostCommand
{
    public const string Name = "persistence-host";

    public static Command Create()
    {
        var options = new Argument<string>("OPTIONS") { Description = "The options as JSON." };
        var command = new Command(Name) { options };
        command.Hidden = true;
        command.SetAction(parsed => RunAsync(JsonSerializer.Deserialize<PersistenceHostOptions>(parsed.GetRequiredValue(options))!));
        return command;
    }

    private static async Task RunAsync(PersistenceHostOptions options)
    {
        // Keep the host's log out of the messages to the parent.
        Console.SetOut(Console.Error);
        await using var output = new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true };
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddAkka("app", akka => Configure(akka.WithRaftLogging(), options));
        var host = builder.Build();
        await host.StartAsync();

        // Console.In would block a pool thread, which the host needs.
        var actors = new ActorLoad(host.Services.GetRequiredService<ActorSystem>(), options);
        while (await Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default) is { } line)
        {
            var result = await actors.RunAsync(JsonSerializer.Deserialize<ActorOrder>(line)!);
            await output.WriteLineAsync(JsonSerializer.Serialize(result));
        }
    }

    private static void Configure(AkkaConfigurationBuilder akka, PersistenceHostOptions options)
    {
        if (options.UsesEventLoop)
        {
            akka.AddHocon(Config.Empty.WithEventLoop(), HoconAddMode.Prepend);
        }

        var tls = new Certificates(options.Folder);
        if (options.Database is { } connection)
        {
            var database = $"provider-name = \"PostgreSQL.15\", connection-string = \"{connection}\"";
            var plugins = $$"""
                akka.persistence.journal { plugin = {{SqlPersistence.JournalConfigPath}}, sql { {{database}} } }
                akka.persistence.snapshot-store { plugin = {{SqlPersistence.SnapshotStoreConfigPath}}, sql { {{database}} } }
                """;
            akka.AddHocon(plugins, HoconAddMode.Prepend).AddHocon(SqlPersistence.DefaultConfiguration, HoconAddMode.Append);
        }
        else if (options.Server is { } server)
        {
            akka.WithRaftTls(tls.Ca, tls.CertificateOf($"node{server + 1}"), tls.KeyOf($"node{server + 1}"), clientCaFile: tls.ClientCa);
            akka.WithRaftPersistence(raft =>
            {
                raft.ServerId = $"{server}";
                raft.AddMembers(options.Ports.Select((port, member) => $"{member}=127.0.0.1:{port}"));
                raft.UseFileJournal(Path.Combine(options.Folder, raft.ServerId));
            });
        }
        else
        {
            akka.WithRaftTls(tls.Ca, tls.CertificateOf(Certificates.Client), tls.KeyOf(Certificates.Client));
            akka.WithRemoting("127.0.0.1", 0).WithRaftPersistenceClient(client =>
            {
                foreach (var port in options.Ports)
                {
                    client.ContactPoints.Add(StoreTrio.AddressOf(port));
                }
            });
        }
    }
}
