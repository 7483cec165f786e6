using System.Collections.Immutable;
using AkkaRaft.Core;
using AkkaRaft.Data;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Entities;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A group reads its snapshot back before it keeps it.</summary>
public sealed class EntityReadBackTests
{
    [Fact]
    public void An_entity_that_cannot_be_read_back_is_named()
    {
        var capture = new EntityCapture([new("ann", new Stock(1)), new("bob", new Stock(1) with { Count = 0 })], typeof(Stock));
        using var file = new MemoryStream();
        capture.WriteTo(file);
        file.Position = 0;

        var failure = Assert.Throws<InvalidDataException>(() => capture.ReadBack(file));

        Assert.Equal("in the entity 'bob', ArgumentException: sold out", failure.Message);
    }

    [Fact]
    public void An_entity_that_would_change_is_named()
    {
        var ignoringCase = ImmutableHashSet.Create<string>(StringComparer.OrdinalIgnoreCase);
        var capture = new EntityCapture([new("ann", ImmutableHashSet.Create("a")), new("bob", ignoringCase)], ignoringCase.GetType());
        using var file = new MemoryStream();
        capture.WriteTo(file);
        file.Position = 0;

        var failure = Assert.Throws<UnrestorableStateException>(() => capture.ReadBack(file));

        Assert.StartsWith("In the entity 'bob', ImmutableHashSet<String> would lose its comparer", failure.Message);
    }

    [Fact]
    public void A_change_that_json_does_not_show_keeps_a_new_entity_and_stops_its_snapshot()
    {
        var group = new EntityGroup(new Numbering(), () => new Numbering(), maxCopyBytes: 4096);

        group.Apply(new LogIndex(1), new EntityMessage("ann", "next"));

        Assert.Equal(2L, group.Query(new EntityMessage("ann", "id")));
        Assert.StartsWith("In the entity 'ann', Orders.NextId would", Assert.Throws<UnrestorableStateException>(group.CaptureChecked).Message);
    }

    [Fact]
    public void Before_format_5_such_a_change_creates_no_entity_as_in_the_former_build()
    {
        var group = new EntityGroup(new Numbering(), () => new Numbering(), maxCopyBytes: 4096);
        group.Context = new Requests { IsEarly = true };

        group.Apply(new LogIndex(1), new EntityMessage("ann", "next"));

        Assert.Equal(1L, group.Query(new EntityMessage("ann", "id")));
    }

    [Fact]
    public void An_entity_is_not_put_back_from_a_copy_that_differs()
    {
        var group = new EntityGroup(new Numbering(), () => new Numbering(), maxCopyBytes: 4096);
        group.Apply(new LogIndex(1), new EntityMessage("ann", "next"));

        Assert.Throws<InvalidOperationException>(() => group.Apply(new LogIndex(2), new EntityMessage("ann", "throw")));

        Assert.False(group.ApplyIsAtomic);
    }

    private sealed class Orders : Dictionary<long, string>
    {
        public long NextId { get; set; } = 1;
    }

    private sealed class Numbering() : StateMachine<Orders, string, string>([])
    {
        public override (Orders State, object? Result) Apply(Orders state, string command)
        {
            state.NextId++;
            return command == "throw" ? throw new InvalidOperationException("closed") : (state, null);
        }

        public override object? Query(Orders state, string query) => state.NextId;
    }

    private sealed record Stock(int Count)
    {
        public int Count { get; init; } = Count > 0 ? Count : throw new ArgumentException("sold out");
    }
}
