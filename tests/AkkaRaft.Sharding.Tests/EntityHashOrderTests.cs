using System.Collections.Immutable;
using System.Text.Json.Serialization;
using AkkaRaft.TestKit;

namespace AkkaRaft.Sharding.Tests;

/// <summary>The TestKit finds a dependency on the order of a hash table in the state of an entity, and in its commands.</summary>
public sealed class EntityHashOrderTests
{
    [Fact]
    public Task The_first_of_a_set_in_an_entity_fails() => Fails((rounds, _) => rounds.FirstOrDefault()?.First());

    [Fact]
    public Task The_first_of_a_set_in_a_command_fails() => Fails((_, round) => round.Names.First());

    [Fact]
    public Task Lookups_pass() => Run((rounds, round) => $"{rounds.Count(names => names.SetEquals(round.Names))}");

    private static async Task Fails(Pick pick) =>
        Assert.Contains("is not deterministic", (await Assert.ThrowsAsync<RaftTestException>(() => Run(pick))).Message);

    private static async Task Run(Pick pick)
    {
        using var spec = new Spec(pick);
        await spec.PlayTwice();
    }

    private delegate string? Pick(ImmutableList<ImmutableHashSet<string>> rounds, Round round);

    [JsonDerivedType(typeof(Round), "round")]
    private abstract record Move;

    private sealed record Round(ImmutableHashSet<string> Names) : Move, IReturns<string?>;

    private sealed class Spec(Pick pick) : RaftTestKit(stateMachine: () => RaftEntity.ForSpec(new Game(pick)))
    {
        public async Task PlayTwice()
        {
            var games = RaftRegion.ForSpec<Game>(CreateClient());
            await Await(games.ProposeAsync("chess", new Round(["ann", "bob"])));
            await Await(games.ProposeAsync("chess", new Round(["ann", "bob"])));
        }
    }

    private sealed class Game(Pick pick) : StateMachine<ImmutableList<ImmutableHashSet<string>>, Move, string>([])
    {
        public override (ImmutableList<ImmutableHashSet<string>>, object?) Apply(
            ImmutableList<ImmutableHashSet<string>> state, Move command)
        {
            var round = (Round)command;
            return (state.Add(round.Names), pick(state, round));
        }

        public override object? Query(ImmutableList<ImmutableHashSet<string>> state, string query) => null;
    }
}
