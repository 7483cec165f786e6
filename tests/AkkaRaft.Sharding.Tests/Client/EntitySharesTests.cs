using AkkaRaft.Sharding.Client;

namespace AkkaRaft.Sharding.Tests.Client;

public sealed class EntitySharesTests
{
    [Fact]
    public void Each_flooded_entity_gets_half_of_what_is_free_until_the_group_is_full()
    {
        var shares = new EntityShares(group: 7, limit: 8);

        Assert.Equal([4, 2, 1, 1, 0], "abcde".Select(entity => Flood($"{entity}")).ToList());

        shares.Release("a");
        Assert.Contains("3 pending requests for the entity, and 7 of at most 8 for group 7", shares.Admit("a"));
        Assert.Null(shares.Admit("e"));

        int Flood(string entity) => Enumerable.Range(0, 100).Count(_ => shares.Admit(entity) is null);
    }
}
