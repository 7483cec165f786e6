using AkkaRaft.KeyValue;

namespace AkkaRaft.Tests.Coordination;

/// <summary>Lease operations on a healthy cluster.</summary>
public sealed class RaftLeaseTests : LeaseTestKit
{
    [Fact]
    public async Task One_of_two_owners_acquires_the_lease_and_the_other_once_it_is_released()
    {
        var (a, b) = (LeaseOf("a"), LeaseOf("b"));

        Assert.True(await Acquire(a));
        Assert.False(await Acquire(b));
        Assert.Equal((true, false), (a.CheckLease(), b.CheckLease()));

        Assert.True(await Finish(a.Release()));
        Assert.False(a.CheckLease());
        Assert.True(await Acquire(b));
        Assert.Empty(Happened.All);
    }

    [Fact]
    public async Task Only_one_of_the_owners_that_acquire_concurrently_succeeds()
    {
        var leases = Enumerable.Range(0, 5).Select(number => LeaseOf($"owner{number}")).ToList();

        var acquired = await Finish(Task.WhenAll(leases.Select(lease => lease.Acquire())));

        Assert.Single(acquired, true);
        Assert.Equal(acquired, leases.Select(lease => lease.CheckLease()));
    }

    [Fact]
    public async Task Leases_with_different_names_are_independent()
    {
        Assert.True(await Acquire(LeaseOf("a", "job")));
        Assert.True(await Acquire(LeaseOf("b", "job/more")));
    }

    [Fact]
    public async Task A_lease_is_renewed_for_many_times_its_time_to_live_through_crashes_of_the_leader()
    {
        var (a, b) = (LeaseOf("a"), LeaseOf("b"));
        Assert.True(await Acquire(a));

        for (var round = 0; round < 6; round++)
        {
            var leader = await AwaitLeader();
            await Crash(leader);
            await AwaitLeader(leader);
            await Restart(leader);
            await Advance(TimeToLive / 2);
            Assert.True(a.CheckLease());
        }

        Assert.False(await Acquire(b));
        Assert.Empty(Happened.All);
    }

    [Fact]
    public async Task The_holder_acquires_again_without_a_command_and_the_last_callback_counts()
    {
        var lease = LeaseOf("a");
        Assert.True(await Finish(lease.Acquire(_ => Happened.Add("first"))));
        var leader = await AwaitLeader();
        var commands = Applied(leader).Count;
        var token = lease.FencingToken;

        Assert.True(await Finish(lease.Acquire(_ => Happened.Add("second"))));

        Assert.Equal((commands, token), (Applied(leader).Count, lease.FencingToken));
        await DeleteKey("akka-lease/job");
        await Await(() => !lease.CheckLease(), "the lease to be lost", Interval * 2);
        Assert.Equal(["second"], Happened.All);
    }

    [Fact]
    public async Task The_next_renewal_detects_a_key_that_was_deleted_by_hand()
    {
        var (a, b) = (LeaseOf("a"), LeaseOf("b"));
        Assert.True(await Acquire(a));

        await DeleteKey("akka-lease/job");
        Assert.True(await Acquire(b));
        await Await(() => Happened.All.Count > 0, "the lease to be lost", Interval + TimeSpan.FromSeconds(1));

        Assert.Equal(["a lost"], Happened.All);
        Assert.Equal((false, true), (a.CheckLease(), b.CheckLease()));
    }

    [Fact]
    public async Task The_next_incarnation_of_an_owner_takes_the_lease_over_at_once_and_the_former_one_loses_it()
    {
        var (former, next, b) = (LeaseOf("a"), LeaseOf("a"), LeaseOf("b"));
        Assert.True(await Acquire(former));
        var token = former.FencingToken;

        Assert.True(await Acquire(next));
        Assert.True(next.FencingToken > token);
        await Await(() => Happened.All.Count > 0, "the former incarnation to lose the lease", Interval + TimeSpan.FromSeconds(1));

        Assert.Equal((false, true), (former.CheckLease(), next.CheckLease()));
        await Finish(former.Release());
        await Advance(TimeToLive * 2);
        Assert.True(next.CheckLease());
        Assert.False(await Acquire(b));
    }

    [Fact]
    public async Task The_fencing_token_rises_from_holder_to_holder()
    {
        var (a, b) = (LeaseOf("a"), LeaseOf("b"));
        await Acquire(a);
        var first = a.FencingToken;
        await Finish(a.Release());
        await Acquire(b);

        Assert.Equal(first, a.FencingToken);
        Assert.True(b.FencingToken > first);
    }

    [Fact]
    public async Task A_release_waits_for_an_acquire_that_is_in_progress()
    {
        var (a, b) = (LeaseOf("a"), LeaseOf("b"));
        var acquire = a.Acquire();
        var release = a.Release();

        Assert.True(await Finish(acquire));
        Assert.True(await Finish(release));

        Assert.False(a.CheckLease());
        Assert.True(await Acquire(b));
    }

    [Fact]
    public async Task A_lease_that_is_not_held_is_released_without_a_request()
    {
        var (a, b) = (LeaseOf("a"), LeaseOf("b"));
        await Acquire(a);
        var requests = Network.DelayRequests(TimeSpan.Zero);

        Assert.True(await b.Release().WaitAsync(TimeSpan.FromSeconds(30)));

        Assert.Equal(0, requests.Hits);
        Assert.True(a.CheckLease());
        Assert.False(await Acquire(b));
        Assert.NotEqual(0, requests.Hits);
    }

    [Fact]
    public async Task A_callback_that_throws_harms_nothing()
    {
        var a = LeaseOf("a");
        await Finish(a.Acquire(_ =>
        {
            Happened.Add("thrown");
            throw new InvalidOperationException("the callback's own");
        }));
        await DeleteKey("akka-lease/job");
        await Await(() => !a.CheckLease(), "the lease to be lost");

        Assert.Equal(["thrown"], Happened.All);
        Assert.True(await Acquire(a));
    }

    /// <summary>A shard of Akka.Cluster.Sharding 1.5.75 blocks its pool thread until the release has completed.</summary>
    [Fact]
    public async Task A_shards_release_needs_no_other_thread_and_its_successor_gets_the_lease_at_the_first_attempt()
    {
        var name = $"{Sys.Name}-shard-carts-7";
        var (a, b) = (LeaseOf("a", name), LeaseOf("b", name));
        Assert.True(await Acquire(a));
        Assert.False(await Acquire(b));
        var successor = b.Acquire();
        await Advance(TimeSpan.FromMilliseconds(300));

        Assert.True(a.Release().IsCompletedSuccessfully);

        Assert.False(a.CheckLease());
        Assert.True(await Finish(successor));
    }

    private async Task DeleteKey(string key)
    {
        using var client = CreateClient();
        Assert.True((await Finish(new KeyValueClient(client).DeleteAsync(key))).Existed);
    }
}
