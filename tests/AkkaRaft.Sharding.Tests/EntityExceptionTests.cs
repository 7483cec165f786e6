using System.Collections.Immutable;
using System.Text.Json.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Entities;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A command mutates an entity and throws. Its group is rebuilt unless <c>ApplyIsAtomic</c> is true at that point.</summary>
public sealed class EntityExceptionTests
{
    private const long MaxCopyBytes = 4096;

    public static TheoryData<bool> ThroughJson => [false, true];

    [Theory]
    [MemberData(nameof(ThroughJson))]
    public void An_exception_costs_only_its_own_entity(bool throughJson)
    {
        var group = GroupOf(throughJson);
        Apply(group, "ann", new Add(1));
        Apply(group, "bob", new Add(2));

        Fail(group, "ann", new Add(100, Throws: true));

        Assert.True(group.ApplyIsAtomic);
        Assert.Equal(1, CountOf(group, "ann"));
        Assert.Equal(2, CountOf(group, "bob"));
        Assert.Equal(4, Apply(group, "ann", new Add(3)));
    }

    [Theory]
    [MemberData(nameof(ThroughJson))]
    public void A_server_that_has_run_the_failed_commands_has_the_state_of_one_that_has_not(bool throughJson)
    {
        var ran = GroupOf(throughJson);
        var replayed = GroupOf(throughJson);
        Apply(ran, "ann", new Add(1));
        Apply(replayed, "ann", new Add(1));

        Fail(ran, "ann", new Add(100, Throws: true));
        Fail(ran, "new", new Add(100, Throws: true));

        Assert.True(ran.ApplyIsAtomic);
        Assert.Equal(SnapshotOf(replayed), SnapshotOf(ran));
    }

    [Theory]
    [MemberData(nameof(ThroughJson))]
    public void A_large_entity_is_not_copied_for_each_command_so_its_exception_needs_a_rebuild(bool throughJson)
    {
        var group = GroupOf(throughJson);
        Apply(group, "small", new Add(1));
        Apply(group, "large", new Add(5000));
        Apply(group, "large", new Add(1));

        Fail(group, "small", new Add(1, Throws: true));
        Assert.True(group.ApplyIsAtomic);

        Fail(group, "large", new Add(1, Throws: true));
        Assert.False(group.ApplyIsAtomic);
    }

    [Fact]
    public void An_entity_that_has_shrunk_is_copied_again_after_the_next_capture()
    {
        var group = GroupOf(throughJson: false);
        Apply(group, "ann", new Add(5000));
        Apply(group, "ann", new Clear());
        group.Capture().Dispose();

        Fail(group, "ann", new Add(1, Throws: true));

        Assert.True(group.ApplyIsAtomic);
        Assert.Equal(0, CountOf(group, "ann"));
    }

    [Fact]
    public void A_copy_that_cannot_be_read_leaves_the_exception_as_it_is_and_needs_a_rebuild()
    {
        var group = GroupOf(throughJson: true);
        Apply(group, "ann", new Add(NoThirteen.Refused));

        Fail(group, "ann", new Add(1, Throws: true));

        Assert.False(group.ApplyIsAtomic);
    }

    private static EntityGroup GroupOf(bool throughJson)
    {
        return new EntityGroup(Create(), Create, MaxCopyBytes);

        IHasVersions Create() => throughJson ? new Pile<NoThirteen>(new([]), state => state.List) : new Pile<List<int>>([], state => state);
    }

    private static object? Apply(EntityGroup group, string id, PileCommand command) =>
        group.Apply(new LogIndex(1), new EntityMessage(id, command));

    private static void Fail(EntityGroup group, string id, PileCommand command) =>
        Assert.Throws<OverflowException>(() => Apply(group, id, command));

    private static object? CountOf(EntityGroup group, string id) => group.Query(new EntityMessage(id, "count"));

    private static byte[] SnapshotOf(EntityGroup group)
    {
        using var capture = group.Capture();
        using var file = new MemoryStream();
        capture.WriteTo(file);
        return file.ToArray();
    }

    private abstract record PileCommand;

    private sealed record Add(int Count, bool Throws = false) : PileCommand;

    private sealed record Clear : PileCommand;

    /// <summary>Its list is not stored as it is, so only JSON can copy it.</summary>
    private sealed class NoThirteen(ImmutableArray<int> items)
    {
        public const int Refused = 13;

        [JsonIgnore]
        public List<int> List { get; } = items.Length == Refused ? throw new ArgumentException("unlucky") : [.. items];

        public ImmutableArray<int> Items => [.. List];
    }

    private sealed class Pile<TState>(TState initial, Func<TState, List<int>> itemsOf) : StateMachine<TState, PileCommand, string>(initial)
    {
        public override (TState State, object? Result) Apply(TState state, PileCommand command)
        {
            var items = itemsOf(state);
            if (command is not Add(var count, var throws))
            {
                items.Clear();
                return (state, 0);
            }

            items.AddRange(Enumerable.Repeat(7, count));
            return throws ? throw new OverflowException() : (state, items.Count);
        }

        public override object? Query(TState state, string query) => itemsOf(state).Count;
    }
}
