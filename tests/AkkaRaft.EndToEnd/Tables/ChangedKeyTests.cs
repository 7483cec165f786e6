using AkkaRaft.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Tables;

/// <summary>A host restarts with a table whose key has another type (compare camunda #15804).</summary>
[Trait("Lane", "ci")]
public sealed class ChangedKeyTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_server_stays_down_until_the_key_is_an_integer_again_and_the_seat_stays_booked(bool isOnDisk)
    {
        await using var hosts = new TestHosts();
        var contact = $"akka.tcp://app@127.0.0.1:{hosts.PortOf(0)}";
        var host = await StartAsync<int>();
        Assert.Equal("booked", (await host.Client.ProposeAsync<string>("7")).Result);
        await host.Client.TakeSnapshotAsync(contact);

        host = await StartAsync<string>();
        var status = await Eventually.GetAsync(
            "a verdict", async () => await host.Client.StatusAsync(contact)
                is ({ DownReason: not null } or { LastApplied.Value: > 0 }) and var now ? now : null);
        Assert.Contains("The table 'seats' has keys of the kind (integer)", status.DownReason);

        host = await StartAsync<long>();
        Assert.Equal("taken", (await host.Client.ProposeAsync<string>("7")).Result);

        async Task<TestHost> StartAsync<TKey>()
            where TKey : IParsable<TKey>
        {
            await hosts.StopAsync(0);
            return await hosts.StartAsync(0, akka => akka
                .WithRaftLogging()
                .WithRaftClient(client => client.Timeout = Eventually.Timeout)
                .WithRaft<Hall<TKey>>(raft =>
                {
                    raft.ServerId = "a";
                    raft.AddMembers($"a=127.0.0.1:{hosts.PortOf(0)}").UseSqlite(hosts.PathOf("a"));
                    if (isOnDisk)
                    {
                        raft.UseStateOnDisk();
                    }
                }));
        }
    }

    private sealed class Hall<TKey>() : StateMachine<int, string, string>(0)
        where TKey : IParsable<TKey>
    {
        private static readonly Table<TKey, bool> Seats = new("seats");

        public override (int State, object? Result) Apply(int state, string command)
        {
            var seat = TKey.Parse(command, provider: null);
            var isTaken = Open(Seats).Get(seat);
            Open(Seats).Set(seat, true);
            return (state, isTaken ? "taken" : "booked");
        }

        public override object? Query(int state, string query) => state;
    }
}
