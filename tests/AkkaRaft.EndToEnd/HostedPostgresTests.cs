using Akka.Hosting;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Hosting;
using AkkaRaft.Journal.PostgreSql;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.EndToEnd;

/// <summary>A server in a generic host, with its journal in PostgreSQL.</summary>
[Trait("Lane", "process")]
public sealed class HostedPostgresTests
{
    private readonly TaskCompletionSource<int> _exitCode = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [FactWith(SystemPackage.PostgreSql)]
    public async Task A_host_has_its_journal_for_itself_and_stops_its_server_when_writes_would_be_lost()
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
        var journal = new PostgresJournal("journal", database.JournalOf("only"), "only");
        var inUse = await Assert.ThrowsAsync<RaftJournalException>(
            () => PostgresDatabase.OpenAsync(journal, waits: false, _ => { }, CancellationToken.None));
        Assert.Contains("is in use", inUse.Message);

        await database.ExecuteAsync("ALTER SYSTEM SET synchronous_commit = off");
        await database.ExecuteAsync("SELECT pg_reload_conf()");
        await Eventually.IsTrueAsync("the server to be unhealthy", async () =>
        {
            var health = await second.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
            return health.Entries["raft-live"] is { Status: HealthStatus.Unhealthy, Description: { } words }
                && words.Contains("would lose writes", StringComparison.Ordinal);
        });
        Assert.Equal(1, await _exitCode.Task.WaitAsync(TimeSpan.FromMinutes(1)));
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
        builder.Services.AddRaftClient().AddHealthChecks().AddRaft();
        builder.Services.AddSingleton<SetExitCode>(_exitCode.SetResult);
        return builder.Build();
    }

    private sealed class Sum : IStateMachine
    {
        private long _sum;

        public object? Apply(LogIndex index, object command) => _sum += (long)command;

        public object? Query(object query) => _sum;
    }
}
