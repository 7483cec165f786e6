using System.Collections.Immutable;
using System.Text.Json.Serialization;
using AkkaRaft.Core.Engine;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Effects;

/// <summary>The state has a private <c>List</c>, and shows it as an <c>ImmutableArray</c>.</summary>
public sealed class HiddenListTests() : RaftTestKit(stateMachine: () => new Counter(), snapshots: true)
{
    [Fact]
    public async Task A_failed_command_leaves_no_trace_in_a_private_list_and_a_restarted_server_has_not_diverged()
    {
        var client = CreateClient();
        await Await(client.ProposeAsync(new Add(1)));
        await Assert.ThrowsAsync<CommandFailedException>(() => Await(client.ProposeAsync(new Add(100, Throws: true))));
        Assert.Equal(1, await Await(client.QueryAsync(new Count())));

        await Crash(Servers[0]);
        await Restart(Servers[0]);
        Assert.Equal(3, await Await(client.ProposeAsync(new Add(2))));
        await FastForward(TimeSpan.FromMinutes(1));

        foreach (var server in Servers)
        {
            Assert.Equal(3, await Await(client.QueryAsync(new Count(), Consistency.LinearizableLocal, AddressOf(server))));
            Assert.Null(Status(server).Divergence);
        }
    }

    [Fact]
    public void A_capture_does_not_change_with_a_private_list()
    {
        ISnapshotStateMachine machine = new Counter();
        machine.Apply(default, new Add(1));
        using var capture = machine.Capture();
        using var file = new MemoryStream();

        machine.Apply(default, new Add(100));
        capture.WriteTo(file);

        Assert.Equal("""{"Amounts":[1]}"""u8, file.ToArray());
    }

    [JsonDerivedType(typeof(Add), "add")]
    public abstract record CounterCommand;

    public sealed record Add(long Amount, bool Throws = false) : CounterCommand, IReturns<long>;

    [JsonDerivedType(typeof(Count), "count")]
    public abstract record CounterQuery;

    public sealed record Count : CounterQuery, IReturns<long>;

    private sealed class Tally(ImmutableArray<long> amounts)
    {
        private readonly List<long> _amounts = [.. amounts];

        public ImmutableArray<long> Amounts => [.. _amounts];

        public void Add(long amount) => _amounts.Add(amount);
    }

    private sealed class Counter() : StateMachine<Tally, CounterCommand, CounterQuery>(new Tally([]))
    {
        public override (Tally State, object? Result) Apply(Tally state, CounterCommand command)
        {
            var (amount, throws) = (Add)command;
            state.Add(amount);
            return throws ? throw new InvalidOperationException("The counter is broken.") : (state, state.Amounts.Sum());
        }

        public override object? Query(Tally state, CounterQuery query) => state.Amounts.Sum();
    }
}
