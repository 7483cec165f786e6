using Akka.Hosting;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.EndToEnd;

/// <summary>A server in a generic host, with its journal in PostgreSQL.</summary>
[Trait("Lane", "process")]
public sealed class HostedPostgresTests
{
    [FactWith(SystemPackage.PostgreSql)]
    public async Task A_host_keeps_its_state_across_a_restart()
    {
        await using var database = await PostgresServer.StartNewAsync();
        await database.ExecuteAsync("CREATE DATABASE akkaraft_only");
        using var folder = new TemporaryFolder();
        using (var first = HostOf(database, folder))
        {
            await first.StartAsync();
            Assert.Equal(5, (await first.Services.GetRequiredService<RaftClient>().ProposeAsync<long>(5L)).Result);
            await first.StopAsync();
        }

        using var second = HostOf(database, folder);
        await second.StartAsync();
        Assert.Equal(5, await second.Services.GetRequiredService<RaftClient>().QueryAsync<long>("sum"));
        await second.StopAsync();
    }

    private IHost HostOf(PostgresServer database, TemporaryFolder folder)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("app", akka => akka.WithRaftLogging().WithRaft<Sum>(raft =>
        {
            (raft.ClusterId, raft.ServerId) = ("hosted", "only");
            raft.Members["only"] = "akka://app";
            raft.UsePostgreSql(database.JournalOf("only"), folder.Path);
            raft.KeepWholeLog = true;
        }));
        builder.Services.AddRaftClient();
        return builder.Build();
    }

    private sealed class Sum : IStateMachine
    {
        private long _sum;

        public object? Apply(LogIndex index, object command) => _sum += (long)command;

        public object? Query(object query) => _sum;
    }
}
