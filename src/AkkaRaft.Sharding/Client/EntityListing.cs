using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Client;

/// <summary>Merges the sorted ids of all groups into pages. It asks each group for about its share, and again if that runs out.</summary>
/// <param name="groups">The number of groups.</param>
/// <param name="ask">Runs a query on one group.</param>
internal sealed class EntityListing(int groups, Func<int, Proto.IdQuery, CancellationToken, Task<Proto.IdPage>> ask)
{
    /// <summary>Leaves room in the node's queue of requests for other callers.</summary>
    private const int MaxGroupsAtOnce = 32;

    /// <summary>A hash spreads few ids unevenly, so each group sends this many more than twice its share.</summary>
    private const int SpareIds = 8;

    public async Task<long> CountAsync(string prefix, CancellationToken cancellationToken)
    {
        var pages = await AskAllAsync(new Proto.IdQuery { Prefix = prefix }, cancellationToken).ConfigureAwait(false);
        return pages.Sum(page => (long)page.Count);
    }

    public async Task<EntityPage> ListAsync(string prefix, string after, int limit, CancellationToken cancellationToken)
    {
        var share = Math.Min(limit, (2 * limit / groups) + SpareIds);
        var query = new Proto.IdQuery { Prefix = prefix, After = after, Limit = share };
        var pages = await AskAllAsync(query, cancellationToken).ConfigureAwait(false);
        var heads = new PriorityQueue<(int Group, int Position), string>(StringComparer.Ordinal);
        for (var group = 0; group < groups; group++)
        {
            Offer(group, position: 0);
        }

        List<string> ids = [];
        while (ids.Count < limit && heads.TryDequeue(out var head, out var id))
        {
            // An extractor that looks at the message can put one id into two groups.
            if (ids.Count == 0 || ids[^1] != id)
            {
                ids.Add(id);
            }

            var page = pages[head.Group];
            if (page.HasMore && head.Position == page.Ids.Count - 1)
            {
                var rest = new Proto.IdQuery(query) { After = id };
                pages[head.Group] = await ask(head.Group, rest, cancellationToken).ConfigureAwait(false);
                Offer(head.Group, position: 0);
            }
            else
            {
                Offer(head.Group, head.Position + 1);
            }
        }

        return new EntityPage(ids, Next: heads.Count > 0 ? ids[^1] : null);

        void Offer(int group, int position)
        {
            if (position < pages[group].Ids.Count)
            {
                heads.Enqueue((group, position), pages[group].Ids[position]);
            }
        }
    }

    /// <remarks><c>Parallel.ForAsync</c> would use the thread pool, which races with the virtual time of a spec.</remarks>
    private async Task<List<Proto.IdPage>> AskAllAsync(Proto.IdQuery query, CancellationToken cancellationToken)
    {
        List<Proto.IdPage> pages = [];
        foreach (var some in Enumerable.Range(0, groups).Chunk(MaxGroupsAtOnce))
        {
            pages.AddRange(await Task.WhenAll(some.Select(group => ask(group, query, cancellationToken))).ConfigureAwait(false));
        }

        return pages;
    }
}
