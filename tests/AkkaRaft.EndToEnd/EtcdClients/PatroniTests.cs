using System.Text.Json.Nodes;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using Xunit.Abstractions;
using static AkkaRaft.EndToEnd.EtcdClients.PostgresClients;

namespace AkkaRaft.EndToEnd.EtcdClients;

[Trait("Lane", "nightly-postgresql")]
public sealed class PatroniTests(ITestOutputHelper output)
{
    /// <summary>The length of the injected outage. It spans several of Patroni's leases, and no member may take over meanwhile.</summary>
    private static readonly TimeSpan TimeWithoutQuorum = TimeSpan.FromMinutes(2);

    // Both variants run at once, so that they share the two minutes without quorum.
    [FactWith(SystemPackage.Patroni)]
    public Task Failovers_never_leave_two_writable_servers_or_lose_a_row_with_and_without_a_password() =>
        Task.WhenAll(RunAsync(password: null), RunAsync(password: "secret"));

    private async Task RunAsync(string? password)
    {
        // Patroni 3.0 lists the members before it logs in.
        var forPatroni = password is null ? "" : "akkaraft.etcd.allow-anonymous-status = on";
        await using var store = await TestCluster.StartWithEtcdAsync(nodes: 3, $"{TestCluster.NoElections}\n{forPatroni}");
        string[] setup =
        [
            "user add root:change-me", $"user add patroni:{password}", "role add patroni",
            "role grant-permission patroni readwrite /service/ --prefix", "user grant-role patroni patroni", "auth enable",
        ];
        foreach (var command in password is null ? [] : setup)
        {
            await EtcdTools.EtcdctlAsync(store.EtcdUrls[0], command.Split(' '));
        }

        await using PatroniMember first = new("pg1", store.EtcdUrls, password),
            second = new("pg2", store.EtcdUrls, password),
            third = new("pg3", store.EtcdUrls, password);
        PatroniMember[] members = [first, second, third];
        await Task.WhenAll(members.Select(member => member.StartAsync()));
        await using var clients = new PostgresClients(members);

        var failure = await Record.ExceptionAsync(new Scenario(store, members, clients).RunAsync);

        var summary = $"Password: {password ?? "none"}. {clients.Acknowledged.Count} rows.\n{string.Join('\n', clients.Periods)}";
        output.WriteLine(failure is null ? summary : string.Join('\n', [summary, failure, .. members.Select(member => member.LastLines)]));
        Assert.True(failure is null, $"{summary}\n{failure}");
    }

    private sealed class Scenario(TestCluster store, PatroniMember[] members, PostgresClients clients)
    {
        private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

        public async Task RunAsync()
        {
            var primary = await WritesAsync("the start", members);
            var standby = await SynchronousStandbyAsync(primary);
            await PatronictlAsync("switchover", "--leader", primary.Name, "--candidate", standby.Name, "--force");
            primary = await WritesAsync("the switchover", standby);
            await SynchronousStandbyAsync(primary);

            var storeLeader = await ClusterChecks.LeaderAsync(store);
            await store.KillAsync(storeLeader);
            await Eventually.IsTrueAsync("a new leader of the store", async () => await ClusterChecks.LeaderAsync(store) != storeLeader);
            primary = await WritesAsync("the death of the store's leader", members);
            await SynchronousStandbyAsync(primary);

            // The new leader of the store has to expire a lease that the old one granted.
            var killed = primary;
            await killed.KillAsync();
            primary = await WritesAsync("the death of the primary", [.. members.Except([killed])]);
            await killed.StartAsync();

            // Patroni exits if the store stops answering while it starts, and no service manager restarts it here.
            await SynchronousStandbyAsync(primary);
            await LoseQuorumAsync(storeLeader);
            await WritesAsync("the return of the quorum", members);
            await clients.StopAsync();
            await AssertSafeAsync();
        }

        // The leader survives: it must stop renewing leases.
        private async Task LoseQuorumAsync(int dead)
        {
            var follower = Enumerable.Range(0, 3).Except([dead, await ClusterChecks.LeaderAsync(store)]).Single();
            await store.KillAsync(follower);
            await Task.Delay(TimeWithoutQuorum);
            foreach (var member in members)
            {
                Assert.False(await TryQueryAsync(member, "SELECT pg_is_in_recovery()") is false, $"{member.Name} is still writable.");
            }

            store.StartNode(dead);
            store.StartNode(follower);
        }

        private async Task AssertSafeAsync()
        {
            var periods = clients.Periods;
            Assert.True(periods.Count >= 4, "The probes missed a primary.");
            Assert.Empty(
                from one in periods
                from other in periods
                where one.Server != other.Server && one.From < other.To && other.From < one.To
                select (one, other));
            foreach (var member in members)
            {
                await PollAsync($"every acknowledged row on {member.Name}", async () =>
                    await TryQueryAsync(member, "SELECT array_agg(id) FROM written") is long[] rows
                    && !clients.Acknowledged.ExceptBy(rows, write => write.Row).Any());
            }
        }

        /// <summary>Waits until some servers have acknowledged new rows.</summary>
        /// <returns>The server that acknowledged the last one.</returns>
        private async Task<PatroniMember> WritesAsync(string after, params PatroniMember[] servers)
        {
            var writes = clients.Acknowledged.Skip(clients.Acknowledged.Count).Select(write => write.Server).Where(servers.Contains);
            await PollAsync($"writes after {after}", () => Task.FromResult(writes.Count() >= 20));
            return writes.Last();
        }

        /// <summary>Waits until both standbys replicate, and the store names one that may take over.</summary>
        private async Task<PatroniMember> SynchronousStandbyAsync(PatroniMember primary)
        {
            const string Streaming = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND flush_lsn IS NOT NULL";
            await PollAsync($"two standbys of {primary.Name}", async () => await TryQueryAsync(primary, Streaming) is 2L);
            var standby = await Eventually.GetAsync(
                "a synchronous standby",
                async () => JsonNode.Parse(await PatronictlAsync("list", "--format", "json"))!.AsArray()
                    .FirstOrDefault(row => (string?)row!["Role"] == "Sync Standby" && (string?)row["State"] == "running"),
                Timeout);
            return members.Single(member => member.Name == (string?)standby["Member"]);
        }

        private async Task<string> PatronictlAsync(params string[] arguments) =>
            (await CommandLineRun.RunOtherAsync("/usr/bin/patronictl", ["-c", members[0].ConfigFile, .. arguments])).AssertSucceeded();

        // Each query starts a process in PostgreSQL, so this polls slowly.
        private static Task PollAsync(string what, Func<Task<bool>> condition) => Eventually.IsTrueAsync(
            what,
            async () =>
            {
                await Task.Delay(250);
                return await condition();
            },
            Timeout);
    }
}
