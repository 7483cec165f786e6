using AkkaRaft.Sharding.Client;
using AkkaRaft.Sharding.Entities;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Tests;

/// <summary>Pages and counts over the tables of several groups.</summary>
public sealed class EntityListingTests
{
    private static readonly string[] Ids =
    [
        .. Enumerable.Range(0, 300).Select(number => $"order-{number}"),
        "Order-1", "order", "order.", "a", "a\0", "ü", "\uffff", "\uffffz", "\U0001F600",
    ];

    private readonly List<Proto.IdPage> _answers = [];

    [Theory]
    [InlineData("", 1)]
    [InlineData("", 100)]
    [InlineData("", 309)]
    [InlineData("order-", 7)]
    [InlineData("order-29", 11)]
    [InlineData("\uffff", 5)]
    [InlineData("none", 5)]
    public async Task The_pages_have_each_id_with_the_prefix_once_in_ordinal_order(string prefix, int limit)
    {
        // Most ids are in one group, so its share runs out.
        var listing = ListingOf(Ids, groups: 16, id => id.Length);
        var expected = Ids.Where(id => id.StartsWith(prefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal).ToList();

        List<EntityPage> pages = [await listing.ListAsync(prefix, after: "", limit, CancellationToken.None)];
        while (pages[^1].Next is { } next)
        {
            pages.Add(await listing.ListAsync(prefix, next, limit, CancellationToken.None));
        }

        Assert.Equal(expected, pages.SelectMany(page => page.Ids));
        Assert.Equal(Math.Max(1, expected.Chunk(limit).Count()), pages.Count);
        Assert.Equal(expected.Count, await listing.CountAsync(prefix, CancellationToken.None));
    }

    [Fact]
    public async Task Long_ids_come_in_several_answers_that_fit_into_a_frame()
    {
        var ids = Enumerable.Range(100, 100).Select(number => $"{number}{new string('ü', 510)}").ToList();

        var page = await ListingOf(ids, groups: 1, _ => 0).ListAsync("", after: "", limit: 100, CancellationToken.None);

        Assert.Equal(ids, page.Ids);
        Assert.All(_answers, answer => Assert.InRange(answer.CalculateSize(), 1, EntityTable.MaxPageBytes));
    }

    [Fact]
    public async Task A_page_takes_about_its_own_size_from_the_groups_and_a_count_takes_no_id()
    {
        var listing = ListingOf(Enumerable.Range(0, 20_000).Select(number => $"{number}"), groups: 20, int.Parse);

        Assert.Equal(20_000, await listing.CountAsync("", CancellationToken.None));
        Assert.Empty(_answers.SelectMany(answer => answer.Ids));

        await listing.ListAsync("", after: "5", limit: 200, CancellationToken.None);
        Assert.InRange(_answers.Sum(answer => answer.Ids.Count), 200, 600);
    }

    private EntityListing ListingOf(IEnumerable<string> ids, int groups, Func<string, int> hash)
    {
        var byGroup = ids.ToLookup(id => hash(id) % groups);
        var tables = Enumerable.Range(0, groups)
            .Select(group => new EntityTable(byGroup[group].ToDictionary(id => id, _ => (object?)0))).ToList();
        return new EntityListing(groups, (group, query, _) => Task.FromResult(Record(tables[group].Find(query))));
    }

    private Proto.IdPage Record(Proto.IdPage answer)
    {
        lock (_answers)
        {
            _answers.Add(answer);
        }

        return answer;
    }
}
