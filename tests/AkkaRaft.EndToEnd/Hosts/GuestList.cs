using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace AkkaRaft.EndToEnd.Hosts;

[JsonDerivedType(typeof(Invite), "invite")]
public abstract record GuestCommand;

public sealed record Invite(string Name) : GuestCommand, IReturns<int>;

[JsonDerivedType(typeof(ListGuests), "list")]
public abstract record GuestQuery;

public sealed record ListGuests : GuestQuery, IReturns<string[]>;

/// <summary>A user's typed state machine. The data of every release was recorded with it, so do not change it.</summary>
public sealed class GuestList() : StateMachine<ImmutableList<string>, GuestCommand, GuestQuery>([])
{
    public override (ImmutableList<string>, object?) Apply(ImmutableList<string> state, GuestCommand command) =>
        (state.Add(((Invite)command).Name), state.Count + 1);

    public override object? Query(ImmutableList<string> state, GuestQuery query) => state.ToArray();
}
