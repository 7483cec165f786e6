using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.StateMachines;
using AkkaRaft.TestKit;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Server.Effects;

/// <summary>Values of the user's code that cannot be read back fail only their command.</summary>
public sealed class UnreadableValueTests() : RaftTestKit(stateMachine: () => new Kitchen())
{
    [Fact]
    public async Task A_timer_whose_command_cannot_be_read_back_fails_the_command_that_starts_it()
    {
        var client = CreateClient();

        var failure = await Assert.ThrowsAsync<CommandFailedException>(() => Await(client.ProposeAsync(new Order(Eggs: -1))));
        await Await(client.ProposeAsync(new Order(Eggs: 2)));
        await FastForward(TimeSpan.FromMinutes(10));

        Assert.Equal(typeof(SerializationException).FullName, failure.ExceptionType);
        Assert.Equal(2, await Await(client.QueryAsync(new Boiled())));
    }

    [Fact]
    public async Task An_exception_whose_message_throws_fails_only_its_command_or_query()
    {
        var client = CreateClient();

        var command = await Assert.ThrowsAsync<CommandFailedException>(() => Await(client.ProposeAsync(new Order(Eggs: 0))));
        var query = await Assert.ThrowsAsync<QueryFailedException>(() => Await(client.QueryAsync(new Boiled())));
        await Await(client.ProposeAsync(new Order(Eggs: 2)));

        Assert.Equal("(its Message threw FormatException)", command.ExceptionMessage);
        Assert.Contains(command.ExceptionMessage, query.Message);
    }

    [Fact]
    public void The_name_of_a_state_machine_must_be_valid_Unicode() =>
        Assert.Throws<SerializationException>(() => new StateMachineFactory(() => new Misnamed(), new PayloadCodec(Sys, allowJson: false)));

    [JsonDerivedType(typeof(Order), "order"), JsonDerivedType(typeof(Boil), "boil")]
    public abstract record KitchenCommand;

    public sealed record Order(int Eggs) : KitchenCommand;

    /// <summary>A <c>with</c> expression avoids the check, but the JSON reader runs it.</summary>
    public sealed record Boil(int Eggs) : KitchenCommand
    {
        public int Eggs { get; init; } = Eggs > 0 ? Eggs : throw new ArgumentOutOfRangeException(nameof(Eggs));
    }

    [JsonDerivedType(typeof(Boiled), "boiled")]
    public abstract record KitchenQuery;

    public sealed record Boiled : KitchenQuery, IReturns<int>;

    private sealed class Kitchen() : StateMachine<int, KitchenCommand, KitchenQuery>(0)
    {
        public override (int State, object? Result) Apply(int state, KitchenCommand command)
        {
            switch (command)
            {
                case Order { Eggs: not 0 } order:
                    Timers.StartSingleTimer($"{order.Eggs}", new Boil(1) with { Eggs = order.Eggs }, TimeSpan.FromMinutes(5));
                    return (state, null);
                case Boil boil:
                    return (state + boil.Eggs, null);
                default:
                    throw new SpeechlessException();
            }
        }

        public override object? Query(int state, KitchenQuery query) => state > 0 ? state : throw new SpeechlessException();
    }

    private sealed class SpeechlessException : Exception
    {
        public override string Message => throw new FormatException();
    }

    private sealed class Misnamed : IStateMachine
    {
        public string StateMachineName => "\ud800";

        public object? Apply(LogIndex index, object command) => null;

        public object? Query(object query) => null;
    }
}
