using System.Collections.Concurrent;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using AkkaRaft.Persistence.Client;
using AkkaRaft.Persistence.Store;
using AkkaRaft.Persistence.Tests.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.Persistence.Tests.Faults;

/// <summary>Servers in real processes, with TLS, that are killed, replaced and restored under an application.</summary>
[Trait("Lane", "nightly-persistence")]
[Collection(nameof(FaultTests))]
#pragma warning disable CA1001 // xunit calls DisposeAsync.
public sealed class FaultTests : IAsyncLifetime
#pragma warning restore CA1001
{
    private readonly StoreProcesses _store = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _store.DisposeAsync().AsTask();

    [Fact]
    public async Task Killed_leaders_stop_no_actor_and_a_tag_query_sees_each_event_once()
    {
        await _store.StartAllAsync();
        var seen = Follow();
        var load = new Workload(_store.System, actors: 32);
        for (var round = 0; round < 4; round++)
        {
            await load.AdvancesAsync();
            var leader = await _store.LeaderAsync();
            _store.Kill(leader);
            await load.AdvancesAsync();
            _store.Start(leader);
            await _store.AwaitVoterAsync(leader);
        }

        await load.EndAsync();

        Assert.Empty(load.Failures);
        await load.AssertRecoveriesAsync(_store.System);
        await Eventually.IsTrueAsync("the query to catch up", () => seen.Count >= load.Confirmed);
        Assert.Equal(load.Confirmed, seen.Count);
        Assert.All(
            seen.GroupBy(each => each.PersistenceId),
            ofId => Assert.Equal(Events.Numbered(ofId.Count()), ofId.Select(each => each.Event)));
    }

    [Fact]
    public async Task A_rolling_deployment_and_an_outage_of_all_servers_are_pauses()
    {
        await _store.StartAllAsync(Stores.Patient);
        var load = new Workload(_store.System, actors: 32);
        var oldBuild = (await _store.StatusAsync(0))!.BuildId;
        foreach (var node in StoreProcesses.Nodes)
        {
            await load.AdvancesAsync();
            await _store.StopAsync(node);
            _store.Start(node, options => options with { IsNextRelease = true });
            await _store.AwaitVoterAsync(node);
        }

        Assert.NotEqual(oldBuild, (await _store.StatusAsync(0))!.BuildId);

        // The outage is longer than the 10 seconds after which Akka's default would stop each actor.
        _store.Kill(StoreProcesses.Nodes);
        await Task.Delay(TimeSpan.FromSeconds(10));
        Array.ForEach(StoreProcesses.Nodes, node => _store.Start(node));
        await load.AdvancesAsync();
        await load.EndAsync();

        Assert.Empty(load.Failures);
        await load.AssertRecoveriesAsync(_store.System);
    }

    [Fact]
    public async Task After_a_long_outage_actors_have_stopped_with_the_reason_and_a_live_query_continues()
    {
        await _store.StartAllAsync("akka-raft.state-machines.persistence.client.timeout = 8s");
        var seen = Follow();
        var load = new Workload(_store.System, actors: 32);
        await load.AdvancesAsync();

        // The leader keeps the pending command in its log, and may commit it when the others are back.
        var followers = StoreProcesses.Nodes.Except([await _store.LeaderAsync()]).ToList();
        _store.Kill(followers);
        await load.FailsAsync();
        followers.ForEach(node => _store.Start(node));
        await _store.Client.WhenReadyAsync().WaitAsync(Eventually.Timeout);

        Assert.All(load.Failures.Values, failure => Assert.Contains("no answer from", ((RaftRequestException)failure).Message));
        await load.AssertRecoveriesAsync(_store.System);
        await Writer.WithAsync(_store.System, "after", new Labeled("end", [Workload.Tag]));
        await Eventually.IsTrueAsync("the query to catch up", () => seen.Any(each => each.PersistenceId == "after"));
        var stored = await _store.System.Queries().CurrentAllEvents(Offset.NoOffset()).EventsAsync(_store.System);
        Assert.Equal(stored, seen.Select(each => each.Event));
    }

    [Fact]
    public async Task Of_two_writers_on_two_nodes_only_one_gets_each_number()
    {
        await _store.StartAllAsync();
        var other = (await _store.StartApplicationAsync(number: 1)).System;
        var confirmed = new ConcurrentDictionary<long, object>();
        var conflicts = 0;
        var bystanders = new Workload(_store.System, actors: 8);

        var rivals = Task.WhenAll(new[] { _store.System, other }.Select(async (system, rival) =>
        {
            while (Volatile.Read(ref conflicts) < 100)
            {
                var writer = await Writer.StartAsync(system, "contested");
                try
                {
                    for (var count = writer.Replayed.Count; Volatile.Read(ref conflicts) < 100; count++)
                    {
                        var @event = $"{rival} after {count}";
                        Assert.True(confirmed.TryAdd(await writer.PersistAsync(@event), @event));

                        // Give the rival time to recover.
                        await Task.Delay(Random.Shared.Next(20));
                    }
                }
                catch (WriteConflictException)
                {
                    Interlocked.Increment(ref conflicts);
                }
            }
        }));
        await Eventually.IsTrueAsync("the first conflicts", () => conflicts >= 20 || rivals.IsCompleted);
        _store.Kill(await _store.LeaderAsync());
        await rivals;
        await bystanders.EndAsync();

        var history = await Writer.RecoverAsync(other, "contested");
        Assert.Equal(confirmed.OrderBy(each => each.Key).Select(each => each.Value), history);
        Assert.All(history.Index(), each => Assert.EndsWith($" after {each.Index}", (string)each.Item));
        Assert.Empty(bystanders.Failures);
        await bystanders.AssertRecoveriesAsync(other);
    }

    [Fact]
    public async Task A_leader_that_is_killed_during_the_largest_upload_does_not_fail_it()
    {
        await _store.StartAllAsync();
        var state = new byte[StoreLimits.MaxSnapshotBytes];
        new Random(1).NextBytes(state);
        var leader = await _store.LeaderAsync();
        var writer = await Writer.WithAsync(_store.System, "large", "one");

        var saving = writer.SaveAsync(state);
        await Eventually.IsTrueAsync("the first part", async () => await _store.StatusAsync(leader) is { PendingTimers: > 0 });
        Assert.False(saving.IsCompleted);
        _store.Kill(leader);

        Assert.IsType<SaveSnapshotSuccess>(await saving);
        var loaded = (byte[])(await Writer.StartAsync(_store.System, "large")).Offered!.Snapshot;
        Assert.True(state.AsSpan().SequenceEqual(loaded));
    }

    [Fact]
    public async Task A_restore_stops_the_actors_that_are_ahead_of_it_and_a_tag_query_misses_nothing()
    {
        await _store.StartAllAsync(Stores.Patient);
        var system = _store.System;
        var operators = RaftPersistence.Get((await _store.StartApplicationAsync(number: 1, certificate: "client")).System).Client;
        var seen = Follow();
        var ahead = await Writer.WithAsync(system, "ahead", new Labeled("kept", [Workload.Tag]));
        var idle = await Writer.WithAsync(system, "idle", "kept");
        var backup = _store.PathOf("backup");
        await using (var file = File.Create(backup))
        {
            await operators.BackupAsync(file, _store.ContactOf(0));
        }

        await ahead.PersistAsync(new Labeled("lost", [Workload.Tag]), new Labeled("lost too", [Workload.Tag]));
        var byId = system.Queries().EventsByPersistenceId("ahead", 3, long.MaxValue).Open(system);
        await byId.NextAsync();
        await Eventually.IsTrueAsync("the query to catch up", () => seen.Count == 3);

        _store.Kill(StoreProcesses.Nodes);
        Array.ForEach(StoreProcesses.Nodes, _store.Wipe);
        _store.Start(0, options => options with { RestoreFrom = backup });
        _store.Start(1);
        _store.Start(2);
        await Task.WhenAll(StoreProcesses.Nodes.Select(_store.AwaitVoterAsync));

        Assert.Contains("was restored", (await Assert.ThrowsAsync<WriteConflictException>(() => ahead.PersistAsync("wrong"))).Message);
        Assert.Equal(2, await idle.PersistAsync("continued"));
        Assert.Contains("was restored", (await Assert.ThrowsAsync<InvalidOperationException>(byId.NextAsync)).Message);
        var restarted = await Writer.WithAsync(system, "ahead", new Labeled("new", [Workload.Tag]));
        Assert.Equal(["kept"], restarted.Replayed);
        await Eventually.IsTrueAsync("the new event", () => seen.Count == 4);
        Assert.Equal("new", seen.Last().Event);
    }

    [Fact]
    public async Task A_query_and_the_recovery_of_an_actor_fail_if_the_store_is_emptied()
    {
        await _store.StartAllAsync(Stores.Patient);
        var system = _store.System;
        await Writer.WithAsync(system, "old", "old");
        var reader = PageReader.OfStream(RaftPersistence.Get(system).For(RaftPersistence.JournalId).Store, Streams.AllEvents, isLive: true);
        Assert.Single(await reader.NextAsync(CancellationToken.None));

        _store.Kill(StoreProcesses.Nodes);
        Array.ForEach(StoreProcesses.Nodes, _store.Wipe);
        Array.ForEach(StoreProcesses.Nodes, node => _store.Start(node));
        await Task.WhenAll(StoreProcesses.Nodes.Select(_store.AwaitVoterAsync));

        var failure = await Assert.ThrowsAsync<QueryFailedException>(() => reader.NextAsync(CancellationToken.None));
        Assert.Equal((Core.RejectionReason.WrongCluster, true), (failure.Reason, failure.IsFinal));
        var recovery = await Assert.ThrowsAnyAsync<Exception>(() => Writer.WithAsync(system, "old"));
        Assert.Contains("does not have the data", recovery.ToString());
    }

    /// <summary>Runs a live query by the workload's tag.</summary>
    private ConcurrentQueue<EventEnvelope> Follow()
    {
        ConcurrentQueue<EventEnvelope> seen = [];
        _ = _store.System.Queries().EventsByTag(Workload.Tag, Offset.NoOffset()).RunForeach(seen.Enqueue, _store.System);
        return seen;
    }
}

/// <summary>These tests keep both cores busy, so they run after the others, one at a time.</summary>
[CollectionDefinition(nameof(FaultTests), DisableParallelization = true)]
public sealed class FaultCollection;
