using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;

namespace AkkaRaft.Tests.Server;

/// <summary>Watches whose wait ends at a bad moment, in real time.</summary>
[Trait("Lane", "ci")]
public sealed class WatchTimeoutTests : IAsyncLifetime
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(300);

    private readonly ActorSystem _system = ActorSystem.Create("app", ConfigurationFactory.ParseString(
        """
        akka.loglevel = WARNING
        akka.persistence.journal-plugin-fallback.replay-filter.mode = fail
        akka-raft {
          cluster-id = watched
          server-id = only
          members { only = "akka://app" }
          allow-volatile-journal = on
          client.timeout = 30s
        }
        """).WithKeyValue().WithFallback(Raft.DefaultConfig));

    public Task InitializeAsync() =>
        Raft.WhenStarted(Raft.Start(_system, () => new SlowStore(), RaftSettings.Of(_system) with { QueryWaitMax = WaitMax }))
            .WaitAsync(TimeSpan.FromSeconds(30));

    public Task DisposeAsync() => _system.Terminate();

    [Fact]
    public async Task An_event_is_not_lost_if_the_wait_ends_while_it_is_applied()
    {
        using var client = KeyValueClient.Create(_system);
        await client.SetAsync("other", "value");
        using var maxWait = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var watching = KeysOfThreeEvents(client, maxWait.Token);
        for (var i = 0; i < 3; i++)
        {
            await Task.Delay(WaitMax / 3);
            await client.SetAsync($"slow/{i}", "value");
        }

        Assert.Equal(["slow/0", "slow/1", "slow/2"], await watching);
    }

    private static async Task<List<string>> KeysOfThreeEvents(KeyValueClient client, CancellationToken cancellationToken)
    {
        var keys = new List<string>();
        await foreach (var happened in client.WatchAsync("slow/", cancellationToken: cancellationToken))
        {
            keys.Add(happened.Key);
            if (keys.Count == 3)
            {
                break;
            }
        }

        return keys;
    }

    /// <summary>Takes longer to apply some commands than a watch waits.</summary>
    private sealed class SlowStore : IStateMachine
    {
        private readonly KeyValueStore _store = new();

        public object? Apply(LogIndex index, object command)
        {
            var result = _store.Apply(index, command);
            if (command is StoreRequest { Body: PutRequest put } && put.Key.Span.StartsWith("slow/"u8))
            {
                Thread.Sleep(3 * WaitMax);
            }

            return result;
        }

        public object? Query(object query) => _store.Query(query);
    }
}
