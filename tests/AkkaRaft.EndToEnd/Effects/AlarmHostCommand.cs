using System.CommandLine;
using Akka.Hosting;
using AkkaRaft.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.EndToEnd.Effects;

/// <summary>The hidden command that runs one of three hosts of <see cref="Alarms"/> in the current folder, with default settings.</summary>
internal static class AlarmHostCommand
{
    public const string Name = "alarm-host";
    public const string SystemName = "alarms";

    public static Command Create()
    {
        var node = new Argument<int>("NODE") { Description = "0, 1 or 2." };
        var port = new Argument<int>("PORT") { Description = "The first of the three ports." };
        var command = new Command(Name) { node, port };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) => RunAsync(parsed.GetValue(node), parsed.GetValue(port), cancellation));
        return command;
    }

    private static Task RunAsync(int node, int firstPort, CancellationToken cancellation)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddSingleton<AlarmRecorder>();
        builder.Services.AddAkka(SystemName, akka => akka.WithRaftLogging().WithRaft<Alarms>(raft =>
        {
            raft.ServerId = $"node{node}";
            raft.AddMembers(Enumerable.Range(0, 3).Select(member => $"node{member}=127.0.0.1:{firstPort + member}"));
            raft.UseSqlite($"data/{raft.ServerId}");
        }).WithRaftEventHandler<Rang, AlarmRecorder>("recorder"));
        return builder.Build().RunAsync(cancellation);
    }
}
