using System.Collections.Immutable;
using System.Text.Json.Serialization;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Tables;

/// <summary>Runs the example of <c>docs/guide/tables.md</c>.</summary>
public sealed class HallSpec() : RaftTestKit(stateMachine: () => new Hall())
{
    [Fact]
    public async Task A_seat_is_booked_once_and_a_range_has_only_its_show()
    {
        var raft = CreateClient();
        Assert.True(await Await(raft.ProposeAsync(new Book("Carmen", 7, "Ann"))));
        Assert.False(await Await(raft.ProposeAsync(new Book("Carmen", 7, "Bo"))));
        await Await(raft.ProposeAsync(new Book("Carmen", 2, "Cy")));
        await Await(raft.ProposeAsync(new Book("Carmen 2", 8, "Di")));

        Assert.Equal(new Dictionary<int, string> { [7] = "Ann" }, await Await(raft.QueryAsync(new Guests("Carmen", FromSeat: 3))));
    }
}

public sealed class BillingSpec() : RaftTestKit(stateMachine: () => new Billing(), snapshots: true)
{
    [Fact]
    public async Task A_tenant_is_billed_for_its_own_days()
    {
        var raft = CreateClient();
        var tenant = new TenantId(Guid.NewGuid());
        var day = new DateOnly(2030, 1, 31);
        await Await(raft.ProposeAsync(new Charge(tenant, day, 1)));
        await Await(raft.ProposeAsync(new Charge(tenant, day, 2)));
        await Await(raft.ProposeAsync(new Charge(tenant, day.AddDays(1), 4)));
        await Await(raft.ProposeAsync(new Charge(new TenantId(Guid.NewGuid()), day, 8)));

        Assert.Equal(7, await Await(raft.QueryAsync(new Recent(tenant, Days: 30))));
        Assert.Equal(4, await Await(raft.QueryAsync(new Recent(tenant, Days: 1))));
    }
}

public sealed class ScoresSpec() : RaftTestKit(stateMachine: () => new ScoresInState(), snapshots: true)
{
    [Fact]
    public async Task A_migration_moves_a_dictionary_into_a_table()
    {
        var raft = CreateClient();
        await Await(raft.ProposeAsync("Ann"));
        await Await(raft.ProposeAsync("Bo"));

        foreach (var server in Servers)
        {
            await Upgrade(server, () => new ScoresInTable());
        }

        await Await(() => Servers.All(server => Status(server).StateMachineVersion == 2), "the activation");
        await Await(raft.ProposeAsync("Ann"));
        Assert.Equal(2, await Await(raft.QueryAsync<int>("Ann")));
    }
}

public sealed record Booking(string Guest);

[JsonDerivedType(typeof(Book), "book")]
public abstract record HallCommand;
public sealed record Book(string Show, int Seat, string Guest) : HallCommand, IReturns<bool>;

[JsonDerivedType(typeof(Guests), "guests")]
public abstract record HallQuery;
public sealed record Guests(string Show, int FromSeat) : HallQuery, IReturns<Dictionary<int, string>>;

// The state only counts the bookings.
public sealed class Hall() : StateMachine<int, HallCommand, HallQuery>(0)
{
    // The name is permanent.
    private static readonly Table<(string Show, int Seat), Booking> Seats = new("seats");

    public override (int State, object? Result) Apply(int booked, HallCommand command)
    {
        var (show, seat, guest) = (Book)command;
        var seats = Open(Seats);
        if (seats.Get((show, seat)) is not null)
        {
            return (booked, false);
        }

        seats.Set((show, seat), new Booking(guest));
        return (booked + 1, true);
    }

    public override object? Query(int booked, HallQuery query)
    {
        var (show, first) = (Guests)query;
        return Open(Seats).RangeOf(show, from: (show, first), limit: 100)
            .ToDictionary(row => row.Key.Seat, row => row.Value.Guest);
    }
}

public readonly record struct TenantId(Guid Value);

[JsonDerivedType(typeof(Charge), "charge")]
public abstract record BillingCommand;
public sealed record Charge(TenantId Tenant, DateOnly Day, decimal Amount) : BillingCommand;

[JsonDerivedType(typeof(Recent), "recent")]
public abstract record BillingQuery;
public sealed record Recent(TenantId Tenant, int Days) : BillingQuery, IReturns<decimal>;

public sealed class Billing() : StateMachine<int, BillingCommand, BillingQuery>(0)
{
    private static readonly Table<(TenantId Tenant, DateOnly Day), decimal> Totals = new("totals");

    public override (int State, object? Result) Apply(int rows, BillingCommand command)
    {
        var (tenant, day, amount) = (Charge)command;
        decimal? total = Open(Totals).Find((tenant, day));
        Open(Totals).Set((tenant, day), (total ?? 0) + amount);
        return (total is null ? rows + 1 : rows, null);
    }

    public override object? Query(int rows, BillingQuery query)
    {
        var (tenant, days) = (Recent)query;
        return Open(Totals).RangeOf(tenant, limit: days, backward: true).Sum(row => row.Value);
    }
}

public sealed class ScoresInState() : StateMachine<ImmutableDictionary<string, int>, string, string>([])
{
    public override (ImmutableDictionary<string, int> State, object? Result) Apply(ImmutableDictionary<string, int> scores, string name) =>
        (scores.SetItem(name, scores.GetValueOrDefault(name) + 1), null);

    public override object? Query(ImmutableDictionary<string, int> scores, string player) => scores.GetValueOrDefault(player);
}

public sealed class ScoresInTable() : MigratedStateMachine<ImmutableDictionary<string, int>, int, string, string>(new ScoresInState())
{
    private static readonly Table<string, int> Scores = new("scores");

    public override int Migrate(ImmutableDictionary<string, int> scores)
    {
        foreach (var (player, score) in scores)
        {
            Open(Scores).Set(player, score);
        }

        return 0;
    }

    public override (int State, object? Result) Apply(int state, string player)
    {
        Open(Scores).Set(player, Open(Scores).Get(player) + 1);
        return (state, null);
    }

    public override object? Query(int state, string player) => Open(Scores).Get(player);
}
