using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Testing;

namespace AkkaRaft.KeyValue.Tests;

/// <summary>The limits of a server that apply to any state machine.</summary>
[Trait("Lane", "ci")]
public sealed class ServerBudgetTests
{
    private const string Contact = "akka://app";

    private int _waiting;
    private int _ended;
    private int _failures;

    [Theory]
    [InlineData("", 5_000, false)]
    [InlineData("max-waiting-queries = 10", 11, true)]
    public async Task The_number_of_waiting_queries_is_a_setting(string setting, int queries, bool isRefused)
    {
        using var system = Start(setting);
        using var client = ClientOf(system);
        await client.ProposeAsync("first");

        var waiting = Enumerable.Range(0, queries).Select(_ => client.QueryAsync<string>("wait")).ToList();
        await Eventually.IsTrueAsync("all queries to arrive", () => Task.FromResult(Volatile.Read(ref _waiting) >= queries));

        // The query that arrived last has been held or refused when a later command is applied.
        await client.ProposeAsync("last");
        Assert.Equal(isRefused, Volatile.Read(ref _ended) > 0);
    }

    [Theory]
    [InlineData("out of memory")]
    [InlineData("wrapped")]
    public async Task Running_out_of_memory_restarts_the_server_and_is_not_a_failed_entry(string command)
    {
        using var system = Start("");
        using var client = ClientOf(system);

        var committed = await client.ProposeAsync<string>(command);

        var status = await client.StatusAsync(Contact);
        Assert.Equal(command, committed.Result);
        Assert.Null(status.StateMachineFailure);
        Assert.Contains("more memory", status.LastFailure);
    }

    private static RaftClient ClientOf(ActorSystem system) =>
        RaftClient.Create(system, RaftClientSettings.From(system.Settings.Config) with { Timeout = TimeSpan.FromSeconds(30) }, [Contact]);

    private ActorSystem Start(string setting)
    {
        var system = ActorSystem.Create("app", ConfigurationFactory.ParseString(
            $$"""
            akka { stdout-loglevel = OFF, loglevel = OFF }
            akka.persistence.journal.inmem.replay-filter.mode = fail
            akka-raft { cluster-id = embedded, server-id = only, allow-volatile-journal = on, members { only = "{{Contact}}" } }
            akka-raft { {{setting}} }
            """).WithFallback(Raft.DefaultConfig));
        Raft.Start(system, () => new Machine(this));
        return system;
    }

    private sealed class Machine(ServerBudgetTests tests) : IStateMachine
    {
        public object? Apply(LogIndex index, object command)
        {
            if (command is "out of memory" or "wrapped" && Interlocked.Increment(ref tests._failures) == 1)
            {
                var cause = new InsufficientMemoryException();
                throw command is "wrapped" ? new InvalidOperationException("A library failed.", cause) : cause;
            }

            return command;
        }

        public object? Query(object query)
        {
            Interlocked.Increment(ref tests._waiting);
            return new Waiting(tests);
        }
    }

    private sealed class Waiting(ServerBudgetTests tests) : BlockingQuery
    {
        protected internal override object? End()
        {
            Interlocked.Increment(ref tests._ended);
            return null;
        }
    }
}
