using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Entities;
using AkkaRaft.Sharding.Wire;
using AkkaRaft.StateMachines;
using AkkaRaft.Wire;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Tests;

/// <summary>When a group creates an entity, and when it deletes one.</summary>
public sealed class EntityLifeTests
{
    private readonly Requests _requests = new();

    [Fact]
    public void A_command_that_leaves_an_equal_state_and_starts_no_timer_creates_nothing_but_publishes()
    {
        var group = GroupOf(() => new Order());

        Apply(group, "seen", new Look());
        Apply(group, "placed", new Place("tea"));
        Apply(group, "waiting", new Remind(new Look(), Order.Day));
        Apply(group, "closed", new Close());

        Assert.Equal(["placed", "waiting"], IdsOf(group));
        Assert.Contains(new EntityMessage("seen", new OrderEvent("seen")), _requests.Events);
    }

    [Fact]
    public void A_change_in_place_creates_the_entity_and_so_does_one_from_null_to_empty()
    {
        var group = GroupOf(() => new Notes());

        Apply(group, "untouched", "look");
        Apply(group, "in-place", "add");
        Apply(group, "empty", "title");

        Assert.Equal(["empty", "in-place"], IdsOf(group));
    }

    [Fact]
    public void A_command_has_its_serializer_and_the_id_of_its_entity_before_its_data()
    {
        var wrapped = EntityPayload.Wrap("a", new Command(7, "m", new byte[] { 9 }));

        Assert.Equal("0700000001006109", Convert.ToHexString(wrapped.Data.Span));
    }

    [Fact]
    public void A_migration_and_a_new_history_know_their_entity_and_can_delete_it()
    {
        var group = GroupOf(() => new Notes());
        Apply(group, "ann", "add");
        Apply(group, "empty", "title");

        group.UseVersion(2);
        group.Migrate(2);
        group.BeginHistory(new LogIndex(2), new HistoryStart(1));
        Apply(group, "bob", "add");
        Apply(group, "unchanged", "look");

        Assert.Equal(["ann", "bob"], IdsOf(group));
        Assert.Equal("migrated ann, restored ann", group.Query(new EntityMessage("ann", "title")));
        Assert.Equal("migrated new, restored new", group.Query(new EntityMessage("new", "title")));
        Assert.Equal(["5:empty:"], _requests.Canceled);
    }

    [Fact]
    public void The_class_of_older_rules_deletes_too_and_a_migration_that_publishes_runs_once_for_an_entity()
    {
        var group = GroupOf(() => new CountedOrder());
        Apply(group, "old", new Place("tea"));
        Assert.Equal("old", Apply(group, "old", new Close()));
        group.UseVersion(2);
        group.Migrate(2);

        Apply(group, "new", new Look());
        Apply(group, "new", new Look());

        Assert.Equal(["new"], IdsOf(group));
        Assert.Single(_requests.Events, new EntityMessage("new", new OrderEvent("migrated new")));
    }

    [Fact]
    public void A_large_entity_that_was_deleted_is_copied_again_when_it_returns()
    {
        var group = GroupOf(() => new Notes());
        Apply(group, "ann", "grow");
        Apply(group, "ann", "delete");
        Apply(group, "ann", "add");

        Assert.Throws<OverflowException>(() => Apply(group, "ann", "throw"));

        Assert.True(group.ApplyIsAtomic);
        Assert.Equal(["ann"], IdsOf(group));
    }

    [Fact]
    public void A_single_group_has_no_entity_and_the_error_says_how_to_test_one()
    {
        IStateMachine order = new Order();
        ((IWithContext)order).Context = _requests;

        var failure = Assert.Throws<InvalidOperationException>(() => order.Apply(new LogIndex(1), new Close()));

        Assert.Contains("RaftEntity.ForSpec(\"id\", new Order())", failure.Message);
    }

    private static object? Apply(EntityGroup group, string id, object command) =>
        group.Apply(new LogIndex(1), new EntityMessage(id, command));

    private static string[] IdsOf(EntityGroup group) => [.. ((IdPage)group.Query(new IdQuery(new Proto.IdQuery { Limit = 9 }))!).Page.Ids];

    private EntityGroup GroupOf(Func<IHasVersions> create) => new(create(), create, maxCopyBytes: 4096) { Context = _requests };

    private sealed class NotesState
    {
        public string? Title { get; set; }

        public List<int> Lines { get; set; } = [];
    }

    /// <summary>A mutable state. Version 2 deletes the notes without lines.</summary>
    private sealed class Notes() : StateMachine<NotesState, string, string>(new NotesState())
    {
        public override int LatestVersion => 2;

        public override (NotesState State, object? Result) Apply(NotesState state, string command)
        {
            state.Lines.AddRange(new int[command switch { "add" => 1, "grow" => 5000, _ => 0 }]);
            state.Title = command == "title" ? "" : state.Title;
            if (command is "delete" or "throw")
            {
                DeleteEntity();
            }

            return command == "throw" ? throw new OverflowException() : (state, null);
        }

        public override object? Query(NotesState state, string query) => state.Title;

        public override NotesState Migrate(NotesState state, int version)
        {
            if (state.Lines.Count == 0)
            {
                DeleteEntity();
            }

            state.Title = $"migrated {EntityId}";
            return state;
        }

        public override NotesState BeginHistory(NotesState state, HistoryStart history)
        {
            state.Title += $", restored {EntityId}";
            return state;
        }
    }

    private sealed class CountedOrder() : MigratedStateMachine<OrderState, int, OrderCommand, OrderQuery>(new Order())
    {
        public override int Migrate(OrderState state)
        {
            Publish(new OrderEvent($"migrated {EntityId}"));
            return state.Items.Count;
        }

        public override (int State, object? Result) Apply(int state, OrderCommand command) => (state, null);

        public override object? Query(int state, OrderQuery query) => $"{state}";
    }
}
