using System.Collections.Immutable;

namespace AkkaRaft.Sharding.Placement;

/// <summary>
/// Compares extractors by the groups of a few made-up ids. Nodes with different extractors would keep several states for one entity. The
/// placement and backups store these groups, so the ids and their order must never change.
/// </summary>
internal static class SampleIds
{
    public const string Advice = "An id must have the same group in every process, which rules out GetHashCode";

    /// <summary>Stands for an id that the extractor does not accept.</summary>
    private const int NoGroup = -1;

    // An extractor may accept only one form. Even with two groups, a random one then passes only once in 65,536 times.
    private const int IdsPerForm = 16;

    private static readonly ImmutableArray<string> All = [.. Enumerable.Range(1, IdsPerForm).SelectMany(FormsOf)];

    public static ImmutableArray<int> GroupsBy(Func<string, int> groupOf) => [.. All.Select(id => GroupOrNone(id, groupOf))];

    /// <summary>Returns a text such as "maps the id '1' to group 3 instead of 5", or null. Only ids that both accept count.</summary>
    public static string? Difference(IEnumerable<int> actual, IEnumerable<int> expected) => All.Zip(actual, expected)
        .Where(each => each.Second != each.Third && each.Second != NoGroup && each.Third != NoGroup)
        .Select(each => $"maps the id '{each.First}' to group {each.Second} instead of {each.Third}")
        .FirstOrDefault();

    private static string[] FormsOf(int sample)
    {
        var number = sample * 7919;
        return [$"{number}", $"entity-{number}", $"tenant-{sample}/order-{number}", $"{number:x8}-4f89-41d3-9a0c-{number:x12}"];
    }

    private static int GroupOrNone(string id, Func<string, int> groupOf)
    {
        try
        {
            return groupOf(id);
        }
        catch (Exception)
        {
            // The extractor is the user's code. It may know only ids of its own form, or need a message.
            return NoGroup;
        }
    }
}
