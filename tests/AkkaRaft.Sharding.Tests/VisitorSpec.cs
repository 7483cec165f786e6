using System.Text.Json.Serialization;
using AkkaRaft.TestKit;

namespace AkkaRaft.Sharding.Tests;

// The entity and the spec of docs/guide/entities.md.
public sealed class VisitorSpec() : RaftTestKit(stateMachine: () => RaftEntity.ForSpec(new Visitor()))
{
    [Seeds(5)]
    public async Task An_idle_visitor_expires_although_the_leader_crashes()
    {
        var visitors = RaftRegion.ForSpec<Visitor>(CreateClient());
        await Await(visitors.ProposeAsync("ann", new Visit()));
        await FastForward(TimeSpan.FromMinutes(20));
        await Await(visitors.ProposeAsync("bob", new Visit()));

        await Crash(await AwaitLeader());
        await FastForward(TimeSpan.FromMinutes(20));

        Assert.Equal(["bob"], (await Await(visitors.ListAsync())).Ids);
    }
}

[JsonDerivedType(typeof(Visit), "visit"), JsonDerivedType(typeof(Expire), "expire")]
public abstract record VisitorCommand;
public sealed record Visit : VisitorCommand;
public sealed record Expire : VisitorCommand;

[JsonDerivedType(typeof(Greeting), "greeting")]
public abstract record VisitorQuery;
public sealed record Greeting : VisitorQuery, IReturns<string>;

public sealed class Visitor() : StateMachine<int, VisitorCommand, VisitorQuery>(0)
{
    public override (int State, object? Result) Apply(int visits, VisitorCommand command)
    {
        if (command is Expire)
        {
            DeleteEntity();
            return (visits, null);
        }

        Timers.StartSingleTimer("idle", new Expire(), TimeSpan.FromMinutes(30));
        return (visits + 1, null);
    }

    public override object? Query(int visits, VisitorQuery query) => $"{EntityId} has come {visits} times";
}
