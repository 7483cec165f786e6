using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.KeyValue;

namespace AkkaRaft.EndToEnd.KeyValue;

/// <summary>The client and a server in one actor system.</summary>
public sealed class KeyValueClientSpec : IAsyncLifetime
{
    private readonly ActorSystem _system = ActorSystem.Create("app", ConfigurationFactory.ParseString(
        """
        akka { stdout-loglevel = OFF, loglevel = OFF }
        akka.persistence.journal.inmem.replay-filter.mode = fail
        akka-raft { cluster-id = embedded, server-id = only, allow-volatile-journal = on, members { only = "akka://app" } }
        """).WithKeyValue());

    private readonly KeyValueClient _client;

    public KeyValueClientSpec()
    {
        Raft.Start(_system, () => new KeyValueStore());
        _client = KeyValueClient.Create(_system, "akka://app");
    }

    [Fact]
    public async Task A_comparison_by_value_succeeds_only_on_that_value()
    {
        Assert.Equal(new KeyCompared(2, true), await _client.CompareAndSetAsync("k", null, "a"));
        Assert.Equal(new KeyCompared(2, false, new KeyEntry("k", "a", 2, 2, 1, 0)), await _client.CompareAndSetAsync("k", null, "b"));
        Assert.Equal(new KeyCompared(3, true), await _client.CompareAndSetAsync("k", "a", "b"));
        Assert.Equal(new KeyCompared(3, false), await _client.CompareAndSetAsync("other", "a", "b"));
        Assert.Equal(new KeyCompared(4, true), await _client.CompareAndSetAsync("k", "b", null));
        Assert.Null(await _client.GetAsync("k"));
    }

    [Fact]
    public async Task A_comparison_by_revision_notices_that_the_same_value_was_set_again()
    {
        Assert.Equal(new KeyCompared(2, true), await _client.CompareRevisionAndSetAsync("k", 0, "a"));
        await _client.SetAsync("k", "a");
        Assert.Equal(new KeyCompared(3, false, new KeyEntry("k", "a", 3, 2, 2, 0)), await _client.CompareRevisionAndSetAsync("k", 2, "b"));
        Assert.Equal(new KeyCompared(4, true), await _client.CompareRevisionAndSetAsync("k", 3, null));
        Assert.Equal(new KeyCompared(4, false), await _client.CompareRevisionAndSetAsync("k", 3, "c"));
    }

    [Fact]
    public async Task A_prefix_is_listed_in_order_and_a_page_at_a_time()
    {
        foreach (var key in new[] { "b/3", "a", "b/1", "b", "b/2", "c", "B/9", "b/1/x" })
        {
            await _client.SetAsync(key, "v");
        }

        Assert.Equal(("b/1 b/1/x b/2 b/3", false), await ListAsync("b/", "", 100));
        Assert.Equal(("b/1 b/1/x", true), await ListAsync("b/", "", 2));
        Assert.Equal(("b/2 b/3", false), await ListAsync("b/", "b/1/x", 2));
        Assert.Equal(("B/9 a b b/1 b/1/x b/2 b/3 c", false), await ListAsync("", "", 100));
        Assert.Equal(("", false), await ListAsync("d", "", 100));
        Assert.Equal(("", false), await ListAsync("b/", "z", 100));

        async Task<(string, bool)> ListAsync(string prefix, string after, int limit)
        {
            var page = await _client.ListPageAsync(prefix, after, limit);
            return (string.Join(' ', page.Items.Select(entry => entry.Key)), page.More);
        }
    }

    [Fact]
    public async Task A_lease_lasts_at_most_a_year_and_cannot_be_used_after_it_is_revoked()
    {
        var (lease, timeToLive) = await _client.GrantLeaseAsync(TimeSpan.MaxValue);
        Assert.Equal(TimeSpan.FromDays(365), timeToLive);
        await _client.SetAsync("k", "v", lease);
        Assert.Equal(new LeaseRevoked(true, 1), await _client.RevokeLeaseAsync(lease));
        Assert.Equal(new LeaseRevoked(false, 0), await _client.RevokeLeaseAsync(lease));
        await Assert.ThrowsAsync<LeaseLostException>(() => _client.SetAsync("k", "v", lease));
        await Assert.ThrowsAsync<LeaseLostException>(() => _client.CompareAndSetAsync("k", null, "v", lease));
    }

    [Fact]
    public async Task A_string_that_is_not_text_is_refused_and_not_altered()
    {
        await Assert.ThrowsAsync<ArgumentException>(() => _client.SetAsync("half \ud800 a pair", "v"));
        await Assert.ThrowsAsync<ArgumentException>(() => _client.SetAsync("k", "half \ud800 a pair"));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate();
}
