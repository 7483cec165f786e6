using System.CommandLine;
using Akka.Hosting;
using AkkaRaft.Hosting;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.EndToEnd.Effects;

/// <summary>The hidden command that runs one of three hosts of <see cref="Account"/> in the current folder, with default settings.</summary>
internal static class AccountHostCommand
{
    public const string Name = "account-host";
    public const string SystemName = "account";

    public static Command Create()
    {
        var node = new Argument<int>("NODE") { Description = "0, 1 or 2." };
        var port = new Argument<int>("PORT") { Description = "The first of the three ports." };
        var fee = new Argument<int>("FEE");
        var currency = new Argument<string>("CURRENCY");
        var command = new Command(Name) { node, port, fee, currency };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) => RunAsync(
            parsed.GetValue(node), parsed.GetValue(port), () => new Account(parsed.GetValue(fee), parsed.GetRequiredValue(currency)),
            cancellation));
        return command;
    }

    private static Task RunAsync(int node, int firstPort, Func<Account> create, CancellationToken cancellation)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddAkka(SystemName, akka => akka.WithRaftLogging().WithRaft(_ => create(), raft =>
        {
            raft.ServerId = $"node{node}";
            raft.AddMembers(Enumerable.Range(0, 3).Select(member => $"node{member}=127.0.0.1:{firstPort + member}"));
            raft.UseSqlite($"data/{raft.ServerId}");
        }));
        return builder.Build().RunAsync(cancellation);
    }
}
