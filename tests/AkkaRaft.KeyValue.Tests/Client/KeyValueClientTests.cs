using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;

namespace AkkaRaft.KeyValue.Tests.Client;

/// <summary>The client and a server in one actor system.</summary>
[Trait("Lane", "ci")]
public sealed class KeyValueClientTests : IAsyncLifetime
{
    private readonly ActorSystem _system = ActorSystem.Create("app", ConfigurationFactory.ParseString(
        """
        akka { stdout-loglevel = OFF, loglevel = OFF }
        akka.persistence.journal.inmem.replay-filter.mode = fail
        akka-raft { cluster-id = embedded, server-id = only, allow-volatile-journal = on, members { only = "akka://app" } }
        """).WithKeyValue());

    private readonly KeyValueClient _client;

    public KeyValueClientTests()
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

    /// <summary>Regression: a follower kept the state that a snapshot had replaced, and ran out of memory at the next snapshot.</summary>
    [Fact]
    public async Task The_read_barrier_does_not_keep_a_store_that_was_replaced()
    {
        await _client.SetAsync("k", "a");
        var local = LocalStore.Of(_system);
        using var raft = RaftClient.Create(_system, "akka://app");
        var barrier = new ReadBarrier(local, raft, "akka://app/user/raft");
        var replaced = AttachNewStore();
        await barrier.PassAsync();
        Assert.True(HasPassed());

        AttachNewStore();
        GC.Collect();

        Assert.False(replaced.IsAlive);
        Assert.False(HasPassed());

        // A Debug build would keep a store in a temporary variable of the test's own method.
        bool HasPassed() => barrier.HasPassed(local.Current);

        WeakReference AttachNewStore()
        {
            local.Attach(new KeyValueStore(), local.Server);
            return new WeakReference(local.Current);
        }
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

    [Fact]
    public async Task A_transaction_runs_one_branch_in_one_revision_and_compares_with_the_state_before_it()
    {
        await _client.SetAsync("a", "1");
        var nested = KeyOperation.If([KeyCondition.Version("b", 0)], [KeyOperation.Get("a", "z")]);
        var result = await _client.TransactAsync(
            [KeyCondition.Value("a", "1"), KeyCondition.Revision("a", 2, KeyComparison.Greater)],
            then: [KeyOperation.Set("never", "")],
            otherwise: [KeyOperation.Delete("a"), KeyOperation.Set("b", "2"), nested]);

        Assert.Equal((3, false, 1), (result.Revision, result.Succeeded, result.Results[0].Deleted));
        Assert.Equal([new KeyEntry("b", "2", 3, 3, 1, 0)], result.Results[2].Nested!.Results[0].Entries);
        await AssertRefusedAsync(KeyValueError.NotFound, _client.TransactAsync([], [KeyOperation.Set("c", "", lease: 7)]));
    }

    [Fact]
    public async Task All_pages_of_a_range_come_from_one_revision()
    {
        var keys = Enumerable.Range(0, 2_500).Select(i => new ValueBytes(new byte[] { 0xff, (byte)(i >> 8), (byte)i })).ToList();
        await _client.TransactAsync([], keys.Select(key => KeyOperation.Set(key, "v")));
        Assert.Equal(keys, await _client.ListAsync(new byte[] { 0xff }).Select(entry => entry.KeyBytes).ToListAsync());

        var seen = new List<ValueBytes>();
        await foreach (var entry in _client.RangeAsync("", null))
        {
            seen.Add(entry.KeyBytes);
            if (seen.Count == 1)
            {
                await _client.TransactAsync([], [KeyOperation.Delete(keys[0], keys[^1])]);
            }
        }

        Assert.Equal(keys, seen);
        Assert.Single(await _client.RangeAsync("", null).ToListAsync());
        Assert.Equal(keys[5..9], await _client.RangeAsync(keys[5], keys[9], revision: 2).Select(entry => entry.KeyBytes).ToListAsync());
    }

    [Fact]
    public async Task Old_revisions_can_be_read_and_watched_until_they_are_compacted()
    {
        var lease = (await _client.GrantLeaseAsync(TimeSpan.FromHours(1))).Id;
        await _client.SetAsync("k", "old");
        await _client.DeleteAsync("k");
        await _client.SetAsync("k", "new", lease);
        await _client.RevokeLeaseAsync(lease);
        Assert.Equal("old", (await _client.GetAtAsync("k", 2))?.Value);

        await _client.CompactAsync(3);
        Assert.Null(await _client.GetAtAsync("k", 3));
        await AssertRefusedAsync(KeyValueError.OutOfRange, _client.GetAtAsync("k", 2));
        await AssertRefusedAsync(KeyValueError.OutOfRange, _client.GetAtAsync("k", 6));
        var compacted = await Assert.ThrowsAsync<WatchCompactedException>(async () => await _client.WatchAsync("k", 2).FirstAsync());
        Assert.Equal(2, compacted.CompactedRevision);
        Assert.Equal(
            [KeyEventKind.Deleted, KeyEventKind.Set, KeyEventKind.Expired],
            await _client.WatchAsync("k", 3).Take(3).Select(happened => happened.Kind).ToListAsync());
    }

    [Fact]
    public async Task The_index_of_the_last_write_advances_even_if_the_revision_does_not()
    {
        await _client.DeleteAsync("missing");
        Assert.Equal(1, (await _client.DeleteAsync("missing")).Revision);
        Assert.Equal(LocalStore.Of(_system).Current.AppliedIndex, _client.LastWriteIndex.Value);
    }

    [Fact]
    public async Task Limits_can_be_changed_and_the_alarm_cleared()
    {
        var limits = new KeyValueLimits { HistoryBytes = 5, HistoryAge = TimeSpan.FromHours(1), QuotaBytes = 1_000 };
        await _client.SetLimitsAsync(limits);
        Assert.Equal(limits, await _client.GetLimitsAsync());
        await AssertRefusedAsync(KeyValueError.ResourceExhausted, _client.SetAsync("k", new byte[2_000]));
        await _client.ClearAlarmAsync();
        Assert.Equal(2, (await _client.SetAsync("k", "v")).Revision);
    }

    [Fact]
    public async Task A_lease_that_its_user_may_not_renew_does_not_fail_the_renewals_next_to_it()
    {
        var leases = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => _client.GrantLeaseAsync(TimeSpan.FromHours(1))));
        await _client.SetAsync("of root", "v", leases[^1].Id);
        var password = await Passwords.HashAsync("secret", default);
        await _client.ProposeAsync(new AuthRoleAddRequest { Name = "guest" }, default);
        foreach (var name in new[] { "root", "guest" })
        {
            await _client.ProposeAsync(new AddUser { Name = name, Password = password }, default);
            await _client.ProposeAsync(new AuthUserGrantRoleRequest { User = name, Role = name }, default);
        }

        await _client.ProposeAsync(new EnableAuth { Secret = "shared" }, default);
        var guest = _client.WithUser("guest", "secret");

        var renewals = leases.Select(lease => guest.KeepLeaseAliveAsync(lease.Id)).ToArray();

        await AssertRefusedAsync(KeyValueError.PermissionDenied, renewals[^1]);
        Assert.All(await Task.WhenAll(renewals[..^1]), timeToLive => Assert.Equal(TimeSpan.FromHours(1), timeToLive));
    }

    [Fact]
    public async Task A_client_with_a_user_logs_in_whenever_the_store_requires_it()
    {
        var root = _client.WithUser("root", "secret");
        var password = await Passwords.HashAsync("secret", default);
        await root.ProposeAsync(new AddUser { Name = "root", Password = password }, default);
        await root.ProposeAsync(new AuthUserGrantRoleRequest { User = "root", Role = "root" }, default);
        await root.ProposeAsync(new EnableAuth { Secret = "shared" }, default);
        await AssertRefusedAsync(KeyValueError.InvalidArgument, _client.GetAsync("k"));
        await AssertRefusedAsync(KeyValueError.InvalidArgument, _client.WithUser("root", "wrong").LoginAsync());

        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => root.SetAsync("k", "v")));
        Assert.Single(LocalStore.Of(_system).Current.State.Metadata.Auth.Tokens);

        // Each of these commands invalidates the token.
        await root.ProposeAsync(new ChangePassword { Name = "root", Password = password }, default);
        Assert.Equal(20, (await root.GetAsync("k"))?.Version);
        await root.ProposeAsync(new AuthDisableRequest(), default);
        Assert.True((await root.DeleteAsync("k")).Existed);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate();

    private static async Task AssertRefusedAsync(KeyValueError error, Task request) =>
        Assert.Equal(error, (await Assert.ThrowsAsync<KeyValueRefusedException>(() => request)).Error);
}
