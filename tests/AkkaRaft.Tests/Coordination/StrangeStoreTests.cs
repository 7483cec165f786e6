using Akka.Actor;
using Akka.Coordination;
using AkkaRaft.Coordination;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Coordination;

/// <summary>Servers that run the application's own state machine.</summary>
public sealed class StrangeStoreTests() : RaftTestKit(config: """
    akka.actor {
      serializers.akkaraft-key-value = "AkkaRaft.KeyValue.Wire.KeyValueSerializer, AkkaRaft.KeyValue"
      serialization-bindings { "AkkaRaft.KeyValue.Store.IKeyValueMessage, AkkaRaft.KeyValue" = akkaraft-key-value }
    }
    """)
{
    [Fact]
    public async Task An_acquire_at_servers_without_a_key_value_store_is_refused_and_they_get_no_command()
    {
        var section = RaftLeaseConfiguration.DefaultConfig.GetConfig(RaftLease.ConfigPath);
        var lease = new RaftLease(LeaseSettings.Create(section, "job", "a"), (ExtendedActorSystem)Sys);

        var acquire = lease.Acquire();
        await Await(() => acquire.IsCompleted, "the refusal");

        var refusal = await Assert.ThrowsAsync<LeaseException>(() => acquire);
        Assert.Contains("the servers have no key-value store", refusal.Message);
        Assert.Empty(Applied(await AwaitLeader()));
    }
}
