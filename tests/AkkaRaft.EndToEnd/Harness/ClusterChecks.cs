using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>Checks on a cluster after its faults have ended.</summary>
internal static class ClusterChecks
{
    /// <summary>Makes all nodes compute a digest at one new entry, and asserts that the digests are equal.</summary>
    public static async Task AssertNodesAgreeAsync(TestCluster cluster)
    {
        var statuses = await CompareStatesAsync(cluster.Client, [.. cluster.Nodes.Select(node => node.Contact)]);
        var digests = statuses.Select(status => status.Digest).Distinct().ToList();
        Assert.True(digests.Count == 1, $"At index {statuses[0].DigestIndex} the digests differ: {string.Join(", ", digests)}.");
    }

    /// <summary>Asks for a comparison, and returns the servers' statuses once all show a digest of the same entry.</summary>
    public static Task<RaftStatus[]> CompareStatesAsync(RaftClient client, IReadOnlyList<string> contacts)
    {
        Core.LogIndex? asked = null;
        return Eventually.GetAsync("all nodes to have a digest of the same entry", async () =>
        {
            using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(5));
            try
            {
                asked ??= await client.CompareStatesAsync(deadline.Token);
                var statuses = await Task.WhenAll(contacts.Select(each => client.StatusAsync(each, withDigest: true, deadline.Token)));
                if (statuses.All(status => status.DigestIndex >= asked && status.DigestIndex == statuses[0].DigestIndex))
                {
                    return statuses;
                }

                // A node that received the entry as part of a snapshot has no digest for it, so ask again.
                asked = statuses.All(status => status.LastApplied >= asked) ? null : asked;
                return null;
            }
            catch (Exception failure) when (failure is RaftRequestException or ContactUnreachableException or OperationCanceledException)
            {
                return null;
            }
        });
    }

    /// <summary>Asserts that every acknowledged write is present, and that the store has nothing that was never written.</summary>
    public static async Task AssertNothingLostAndNothingInventedAsync(TestCluster cluster, Writers writers)
    {
        var found = await ReadAllAsync(cluster);
        var lost = writers.Acknowledged.Where(write => !found.TryGetValue(write.Key, out var value) || value != write.Value).ToList();
        var invented = found.Where(item => !writers.Sent.TryGetValue(item.Key, out var value) || value != item.Value).ToList();
        Assert.True(lost.Count == 0, $"{lost.Count} acknowledged writes are lost, {string.Join(", ", lost.Take(5))} among them.");
        Assert.True(invented.Count == 0, $"{invented.Count} keys were never written, {string.Join(", ", invented.Take(5))} among them.");
        Assert.NotEmpty(writers.Acknowledged);
    }

    /// <summary>Reads all keys, page by page.</summary>
    public static async Task<Dictionary<string, string>> ReadAllAsync(TestCluster cluster)
    {
        var found = new Dictionary<string, string>();
        var after = "";
        while (true)
        {
            var page = await cluster.Session.KeyValue.ListPageAsync("", after, 1000);
            foreach (var entry in page.Items)
            {
                found.Add(entry.Key, entry.Value.Text);
            }

            if (!page.More)
            {
                return found;
            }

            after = page.Items[^1].Key;
        }
    }

    public static async Task<RaftStatus?> TryStatusAsync(TestCluster cluster, string contact)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        try
        {
            return await cluster.Client.StatusAsync(contact, withDigest: true, deadline.Token);
        }
        catch (Exception failure) when (failure is ContactUnreachableException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Waits for a leader that a majority follows.</summary>
    /// <returns>The leader's index among the nodes.</returns>
    public static async Task<int> LeaderAsync(TestCluster cluster)
    {
        var leader = default(int?);
        var failure = await Record.ExceptionAsync(() => Eventually.IsTrueAsync(
            "a leader that a majority follows", async () => (leader = await TryLeaderAsync(cluster)) is not null));
        return leader ?? throw new Xunit.Sdk.XunitException(
            string.Join('\n', [failure!.Message, .. Enumerable.Range(0, cluster.Nodes.Count).Select(cluster.LastLines)]), failure);
    }

    /// <summary>The index of the leader that a majority follows, or null when there is none or too few nodes answer.</summary>
    public static async Task<int?> TryLeaderAsync(TestCluster cluster)
    {
        var statuses = await Task.WhenAll(cluster.Nodes.Select(node => TryStatusAsync(cluster, node.Contact)));
        var followed = statuses
            .Where(status => status?.Leader is not null)
            .GroupBy(status => (status!.Term, status.Leader!.Value))
            .FirstOrDefault(group => group.Count() > cluster.Nodes.Count / 2);
        return followed is null ? null : cluster.Nodes.Index().First(node => node.Item.Name == followed.Key.Value.Value).Index;
    }
}
