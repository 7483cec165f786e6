using AkkaRaft.Sharding.Entities;
using AkkaRaft.StateMachines;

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

        var failure = Assert.Throws<InvalidDataException>(() => ((IReadableCapture)capture).ReadBack(file));

        Assert.Equal("in the entity 'bob', ArgumentException: sold out", failure.Message);
    }

    private sealed record Stock(int Count)
    {
        public int Count { get; init; } = Count > 0 ? Count : throw new ArgumentException("sold out");
    }
}
