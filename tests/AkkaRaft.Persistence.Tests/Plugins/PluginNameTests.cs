using AkkaRaft.TestKit;

namespace AkkaRaft.Persistence.Tests.Plugins;

/// <summary>Akka does not tell a plugin its id. The plugins take it from the name of their actor, and find their namespace by it.</summary>
public sealed class PluginNameTests()
    : RaftTestKit(stateMachine: RaftPersistence.CreateStateMachine, config: RaftPersistence.NamespaceHocon("audit"))
{
    [Theory]
    [InlineData("raft")]
    [InlineData("audit-raft")]
    public void Akka_names_the_actor_of_a_plugin_after_its_section(string plugins)
    {
        var persistence = Akka.Persistence.Persistence.Instance.Apply(Sys);
        var journal = $"akka.persistence.journal.{plugins}";
        var snapshots = $"akka.persistence.snapshot-store.{plugins}";

        Assert.Equal(journal, persistence.JournalFor(journal).Path.Name);
        Assert.Equal(snapshots, persistence.SnapshotStoreFor(snapshots).Path.Name);
    }
}
