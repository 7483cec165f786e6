using Akka.Actor;
using AkkaRaft.Testing;
using AkkaRaft.Tests.Transport;

namespace AkkaRaft.Tests.Dispatch;

/// <summary>
/// User code that blocks threads. Akka.Persistence confirms writes through an actor on the default dispatcher, whichever dispatcher the
/// journal uses. While it is blocked, only work that needs no write continues. That includes heartbeats, so the leader stays.
/// </summary>
[Trait("Lane", "nightly-hosts")]
public sealed class BlockedDispatcherTests
{
    /// <summary>Longer than the cluster's maximum election timeout, which is far longer than a heartbeat takes on a busy machine.</summary>
    private static readonly TimeSpan Time = TimeSpan.FromSeconds(8);

    private const string LongTimeouts =
        """
        akka-raft { election-timeout-min = 4 s, election-timeout-max = 6 s }

        """;

    /// <summary>The configuration that docs/internals/akka.md recommends for applications with blocking actors.</summary>
    private const string DefaultDispatcherOfItsOwn =
        """
        akka.actor.default-dispatcher {
          executor = fork-join-executor
          fork-join-executor { parallelism-min = 2, parallelism-max = 2 }
        }
        """;

    [Fact]
    public async Task Actors_that_block_the_default_dispatcher_hold_up_no_heartbeat() => await CostsNoElectionAsync(
        DefaultDispatcherOfItsOwn,
        (cluster, _) =>
        {
            foreach (var system in cluster.Systems)
            {
                for (var i = 0; i < 4; i++)
                {
                    system.ActorOf(Props.Create(() => new Sleeper())).Tell(Time / 2);
                }
            }

            return Task.Delay(Time);
        });

    /// <summary>After <c>max-apply-delay</c>, the leader hands over on purpose: it cannot tell a slow command from a hang.</summary>
    [Fact]
    public async Task A_state_machine_that_blocks_holds_up_no_heartbeat() =>
        await CostsNoElectionAsync("\nakka-raft.max-apply-delay = 20 s", async (_, client) => await client.ProposeAsync<long>($"{Time}"));

    private static async Task CostsNoElectionAsync(string overrides, Func<RemoteCluster, RaftClient, Task> block)
    {
        await using var cluster = await RemoteCluster.StartAsync(LongTimeouts + overrides);
        using var client = cluster.Client(0, cluster.Address(0), cluster.Address(1), cluster.Address(2));
        var first = await client.ProposeAsync<long>(1L);

        // If the block began after only a follower had written the command, the leader would rightly hand over.
        await Eventually.IsTrueAsync("all servers to write the command", async () =>
        {
            var statuses = await cluster.StatusesAsync(client);
            return statuses.All(status => status.LastLogIndex >= first.Index && status.PendingWrites == 0);
        });
        var before = (await cluster.StatusesAsync(client)).Max(status => status.Term);

        await block(cluster, client);

        Assert.Equal(2, (await client.ProposeAsync<long>(1L)).Result);
        Assert.Equal(before, (await cluster.StatusesAsync(client)).Max(status => status.Term));
    }

    private sealed class Sleeper : ReceiveActor
    {
        public Sleeper() => Receive<TimeSpan>(Thread.Sleep);
    }
}
