using System.Text.Json.Serialization;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Effects;

/// <summary>The state begins as one string, and is then split in two members.</summary>
public sealed class MigrationTests() : RaftTestKit(stateMachine: () => new WholeName(), snapshots: true)
{
    private RaftClient Client => field ??= CreateClient();

    [Fact]
    public async Task The_state_changes_its_type_at_the_activation_and_old_snapshots_still_load()
    {
        SubscribeToEvents<Announced>();
        await Await(Client.ProposeAsync(new Rename("Ann Lee")));
        await SnapshotAll();

        foreach (var server in Servers)
        {
            Assert.Equal("Ann Lee", await Await(Client.QueryAsync(new Greeting())));
            await Upgrade(server, () => new SplitName());
        }

        await ExpectMsgAsync(new Announced("migrated"), TimeSpan.FromSeconds(30));
        Assert.Equal("Lee, Ann", await Await(Client.QueryAsync(new Greeting())));

        // First the old snapshot and the activation are replayed, and then a snapshot of the new type is read.
        await RestartAll();
        Assert.Equal("Lee, Ann", await Await(Client.QueryAsync(new Greeting())));
        await Await(Client.ProposeAsync(new Rename("Bo Chen")));
        await SnapshotAll();
        await RestartAll();
        Assert.Equal("Chen, Bo", await Await(Client.QueryAsync(new Greeting())));
    }

    [Fact]
    public async Task An_upgrade_that_passes_over_a_version_migrates_through_each()
    {
        await Await(Client.ProposeAsync(new Rename("Ann Lee")));

        foreach (var server in Servers)
        {
            await Upgrade(server, () => new LoudName());
        }

        await Await(() => Servers.All(server => Status(server).StateMachineVersion == 3), "the activation");
        Assert.Equal("LEE, Ann", await Await(Client.QueryAsync(new Greeting())));
    }

    private async Task SnapshotAll()
    {
        await AwaitConvergence();
        await Await(Task.WhenAll(Servers.Select(server => Client.TakeSnapshotAsync(AddressOf(server)))));
    }

    private async Task RestartAll()
    {
        foreach (var server in Servers)
        {
            await Crash(server);
            await Restart(server);
        }
    }

    [JsonDerivedType(typeof(Rename), "rename")]
    public abstract record NameCommand;

    public sealed record Rename(string Name) : NameCommand;

    [JsonDerivedType(typeof(Greeting), "greeting")]
    public abstract record NameQuery;

    public sealed record Greeting : NameQuery, IReturns<string>;

    public sealed record Person(string Given, string Family);

    public sealed class WholeName() : StateMachine<string, NameCommand, NameQuery>("No One")
    {
        public override (string State, object? Result) Apply(string state, NameCommand command) => (((Rename)command).Name, null);

        public override object? Query(string state, NameQuery query) => state;
    }

    public class SplitName() : MigratedStateMachine<string, Person, NameCommand, NameQuery>(new WholeName())
    {
        public override Person Migrate(string state)
        {
            Publish(new Announced("migrated"));
            return Split(state);
        }

        public override (Person State, object? Result) Apply(Person state, NameCommand command) => (Split(((Rename)command).Name), null);

        public override object? Query(Person state, NameQuery query) => $"{state.Family}, {state.Given}";

        private static Person Split(string name) => new(name.Split(' ')[0], name.Split(' ')[1]);
    }

    public sealed class LoudName : SplitName
    {
        public override int LatestVersion => 3;

        public override Person Migrate(Person state, int version) =>
            version == 3 ? state with { Family = state.Family.ToUpperInvariant() } : state;
    }
}
