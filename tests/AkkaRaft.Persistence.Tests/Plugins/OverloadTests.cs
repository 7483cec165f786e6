using Akka.Hosting;
using AkkaRaft.Persistence.Tests.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.Persistence.Tests.Plugins;

/// <summary>A rejection for overload stops no actor, and fails no stream.</summary>
[Trait("Lane", "ci")]
public sealed class OverloadTests
{
    [Fact]
    public async Task Recoveries_writes_and_queries_that_find_the_client_full_are_repeated()
    {
        const string smallClient = "akka-raft.client.max-pending-requests = 2";
        await using var hosts = new TestHosts();
        await hosts.StartAsync(0, akka => akka.WithOwnStore(hosts).AddHocon(smallClient, HoconAddMode.Prepend));
        var system = hosts[0].System;
        await Writer.WithAsync(system, Events.NewId(), "the store is ready");
        var ids = Enumerable.Range(0, 6).Select(_ => Events.NewId()).ToList();

        await Task.WhenAll(ids.Select(id => Writer.WithAsync(system, id, "one")));
        var read = await Task.WhenAll(ids.Select(id => system.Queries().CurrentEventsByPersistenceId(id, 0, 9).EventsAsync(system)));

        Assert.Equal(2, RaftPersistence.Get(system).For(RaftPersistence.JournalId).Store.Settings.MaxPendingRequests);
        Assert.All(read, events => Assert.Equal(["one"], events));
    }
}
