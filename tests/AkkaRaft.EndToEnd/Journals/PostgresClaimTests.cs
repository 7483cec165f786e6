using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.EndToEnd.Journals;

/// <summary>Of two processes with one server id and one PostgreSQL database, only one runs.</summary>
[Trait("Lane", "nightly-postgresql")]
public sealed class PostgresClaimTests
{
    private const string Claimed = "another process has claimed";

    [FactWith(SystemPackage.PostgreSql)]
    public async Task A_second_host_with_a_directory_of_its_own_is_refused_and_the_first_is_not_disturbed()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await using var first = HostOn(server);
        await using var second = HostOn(server);
        await first.StartAsync();
        await first.AddAsync(100);
        var term = (await first.StatusAsync()).Term;

        Assert.Contains(Claimed, await second.RefusalAsync());

        Assert.Equal(101, await first.AddAsync(1));
        Assert.Equal(term, (await first.StatusAsync()).Term);
    }

    [FactWith(SystemPackage.PostgreSql)]
    public async Task A_copy_of_the_directory_from_before_the_last_start_is_refused_however_often_it_tries()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await using var first = HostOn(server);
        await using var second = HostOn(server);
        await first.StartAsync();
        await first.StopAsync();
        await CopyAsync(first.Directory, second.Directory);
        await first.StartAsync();

        Assert.Contains(Claimed, await second.RefusalAsync());
        Assert.Contains(Claimed, await second.RefusalAsync());

        Assert.Equal(1, await first.AddAsync(1));
    }

    [FactWith(SystemPackage.PostgreSql)]
    public async Task A_host_whose_directory_has_started_elsewhere_writes_nothing_more_and_cannot_take_the_journal_back()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await using var first = HostOn(server);
        await using var second = HostOn(server);
        await first.StartAsync();
        await first.AddAsync(100);
        await CopyAsync(first.Directory, second.Directory);
        await second.StartAsync();

        var adding = first.AddAsync(10);

        await first.AwaitHealthAsync(HealthStatus.Unhealthy, Claimed);
        Assert.False(adding.IsCompletedSuccessfully);
        Assert.Contains(Claimed, await first.RefusalAsync());
        Assert.Equal(101, await second.AddAsync(1));
    }

    [FactWith(SystemPackage.PostgreSql)]
    public async Task A_node_restarts_after_a_kill_and_on_another_machine_while_its_former_connection_is_open()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await server.ExecuteAsync("CREATE DATABASE akkaraft_node1");
        await using var first = TestCluster.Start(nodes: 1, server.Overrides);
        await first.SetAsync("k", "before the kill");
        await first.KillAsync(0);
        first.StartNode(0);
        await first.SetAsync("k", "after the kill");

        // To the database, a frozen process looks like a machine that has vanished.
        first.Pause(0);
        await using var second = TestCluster.Prepare(new TestClusterOptions { Nodes = 1, Overrides = server.Overrides });
        await CopyAsync(first.DataFolder(0), second.DataFolder(0));
        second.StartNode(0);
        Assert.Equal("after the kill", (await second.Session.KeyValue.GetAsync("k"))?.Value);

        first.Resume(0);
        var late = first.Session.KeyValue.SetAsync("k", "by the former process");
        await Eventually.IsTrueAsync(
            "the refusal", async () => $"{(await ClusterChecks.TryStatusAsync(first, first.Contacts[0]))?.DownReason}".Contains(Claimed));
        Assert.False(late.IsCompletedSuccessfully);
        await first.KillAsync(0);
        (await CommandLineRun.RunAsync("node", "--config", first.Nodes[0].ConfigFile)).AssertRefused(ExitCodes.WrongUse, Claimed);
        Assert.Equal("after the kill", (await second.Session.KeyValue.GetAsync("k"))?.Value);
    }

    [FactWith(SystemPackage.PostgreSql)]
    public async Task The_advised_statement_lets_a_directory_without_the_claim_start()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await using var host = HostOn(server);
        await host.StartAsync();
        await host.AddAsync(100);
        await host.StopAsync();
        File.Delete(Path.Combine(host.Directory, "claim"));

        await server.ExecuteAsync((await host.RefusalAsync()).Split('`')[1]);

        await host.StartAsync();
        Assert.Equal(101, await host.AddAsync(1));
    }

    [FactWith(SystemPackage.PostgreSql)]
    public async Task A_journal_that_was_never_claimed_opens_and_so_does_an_emptied_one_for_a_new_directory()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await using var first = HostOn(server);
        await first.StartAsync();
        await first.AddAsync(100);
        await first.StopAsync();
        File.Delete(Path.Combine(first.Directory, "claim"));
        await server.ExecuteAsync("DROP TABLE akkaraft_claims");

        await first.StartAsync();
        Assert.Equal(101, await first.AddAsync(1));

        await first.StopAsync();
        await server.ExecuteAsync("TRUNCATE journal");
        await using var second = HostOn(server);
        await second.StartAsync();
        Assert.Equal(1, await second.AddAsync(1));
    }

    private static CountingHost HostOn(PostgresServer server) =>
        new((raft, directory) => raft.UsePostgreSql($"{server.ConnectionString};Database=postgres", directory));

    /// <summary>Unlike .NET, cp reads a file that is locked.</summary>
    private static async Task CopyAsync(string from, string to) =>
        (await CommandLineRun.RunOtherAsync("cp", "-aT", from, to)).AssertSucceeded();
}
