using System.Collections.Immutable;
using System.Text.Json;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.TestKit;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Server.Applying;

/// <summary>A user's first spec: three commands, no faults and no assertions.</summary>
public sealed class DeterminismTests
{
    [Theory]
    [InlineData("random")]
    [InlineData("clock")]
    [InlineData("dictionary")]
    [InlineData("immutable")]
    [InlineData("field")]
    public async Task A_state_machine_that_is_not_deterministic_fails_its_first_spec(string source)
    {
        var failure = await Assert.ThrowsAsync<RaftTestException>(() => FirstTests.Run(() => new Picker(source)));

        Assert.StartsWith("Picker is not deterministic: String at entry ", failure.Message);
        Assert.Contains("Random, DateTime.Now, Guid.NewGuid, the order of a Dictionary", failure.Message);
    }

    [Fact]
    public Task Dictionaries_whose_order_is_not_used_pass() => FirstTests.Run(() => new Picker("sorted"));

    [Fact]
    public async Task A_mutable_state_machine_has_the_same_protection()
    {
        await FirstTests.Run(() => new Names(names => names.Min()));
        await Assert.ThrowsAsync<RaftTestException>(() => FirstTests.Run(() => new Names(names => names.First())));
    }

    [Fact]
    public async Task A_server_may_still_apply_commands_while_the_check_runs()
    {
        var system = ActorSystem.Create("app", Raft.DefaultConfig);
        var check = new DeterminismCheck(() => new EchoStateMachine(), new PayloadCodec(system, allowJson: false));
        check.Add(_ => check.Add(new LogIndex(2), () => "late", answers: null), version: null, answers: null);

        var failure = Record.Exception(check.Run);

        await system.Terminate();
        Assert.Null(failure);
    }

    private sealed class FirstTests(Func<IStateMachine> code) : RaftTestKit(stateMachine: code)
    {
        public static async Task Run(Func<IStateMachine> code)
        {
            using var spec = new FirstTests(code);
            foreach (var name in new[] { "a", "b", "c" })
            {
                await spec.AwaitAnswer(spec.Propose(await spec.AwaitLeader(), name));
            }
        }
    }

    private sealed record Picks(Dictionary<string, int> Mutable, ImmutableDictionary<string, int> Immutable, string? Picked);

    private sealed class Picker(string source) : StateMachine<Picks, string, string>(new([], [], null))
    {
        private int _commands;

        public override (Picks, object?) Apply(Picks state, string command)
        {
            var picked = source switch
            {
                "random" => $"{Random.Shared.NextInt64()}",
                "clock" => $"{DateTime.Now.Ticks}",
                "dictionary" => state.Mutable.Keys.FirstOrDefault(),
                "immutable" => state.Immutable.Keys.FirstOrDefault(),
                "field" => $"{_commands++}",
                _ => state.Mutable.Keys.Concat(state.Immutable.Keys).Min(),
            };
            return (new Picks(new(state.Mutable) { [command] = 1 }, state.Immutable.Add(command, 1), picked), null);
        }

        public override object? Query(Picks state, string query) => state.Picked;
    }

    private sealed class Names(Func<HashSet<string>, string?> pick) : IStateMachine<string, string>, ISnapshotStateMachine
    {
        private HashSet<string> _names = [];

        public object? Apply(LogIndex index, string command) => _names.Add(command) ? pick(_names) : null;

        public object? Query(string query) => _names.Contains(query);

        public IStateCapture Capture() => new Copy([.. _names]);

        public void Restore(Stream source) => _names = JsonSerializer.Deserialize<HashSet<string>>(source)!;

        private sealed record Copy(string[] Names) : IStateCapture
        {
            public void WriteTo(Stream target) => JsonSerializer.Serialize(target, Names);
        }
    }
}
