using Akka.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Persistence.Tests.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.Persistence.Tests.Faults;

/// <summary>A host whose own server cannot serve uses the others.</summary>
[Trait("Lane", "nightly-persistence")]
[Collection(nameof(FaultTests))]
#pragma warning disable CA1001 // xunit calls DisposeAsync.
public sealed class OwnServerTests : IAsyncLifetime
#pragma warning restore CA1001
{
    private readonly TestHosts _hosts = new();

    public async Task InitializeAsync()
    {
        await Task.WhenAll(StartAsync(0), StartAsync(1), StartAsync(2));
        await Writer.WithAsync(_hosts[2].System, "ann", "the first event");
    }

    public Task DisposeAsync() => _hosts.DisposeAsync().AsTask();

    [Fact]
    public async Task A_host_serves_its_actors_before_it_is_added_and_after_it_is_removed()
    {
        // At first, only the new host's own server answers.
        await _hosts.StopAsync(0, 1, 2);
        var system = (await StartAsync(3)).System;
        var recovering = Writer.StartAsync(system, "ann");
        await Task.WhenAll(StartAsync(0), StartAsync(1), StartAsync(2));
        var writer = await recovering;
        Assert.Equal(2, await writer.PersistAsync("joining"));

        var client = RaftPersistence.Get(_hosts[0].System).Client;
        await client.AddMemberAsync(new("node3"), $"{AddressOf(3)}/user/raft-persistence");
        await writer.PersistAsync("a member");
        await client.RemoveMemberAsync(new("node3"));

        Assert.Equal(4, await writer.PersistAsync("removed"));
        Assert.Equal(["ann"], await system.Queries().CurrentPersistenceIds().ToListAsync(system));
    }

    [Fact]
    public async Task A_joining_host_that_knows_no_other_server_is_refused_until_it_has_contact_points()
    {
        var refusal = await Assert.ThrowsAsync<RaftStartException>(() => StartAsync(3, members: [3]));
        var host = await StartAsync(4, members: [4], hocon: $"akka.persistence.raft.contact-points = [\"{AddressOf(0)}\"]");

        Assert.Contains("List the other members too", refusal.Message);
        Assert.Equal(["the first event"], await Writer.RecoverAsync(host.System, "ann"));
    }

    [Fact]
    public async Task A_host_whose_server_has_halted_serves_its_actors()
    {
        var system = _hosts[2].System;
        var writer = await Writer.StartAsync(system, "ann");

        // Nothing but a bug halts this state machine, so the test reports one.
        var refused = typeof(Raft).Assembly.GetTypes().Single(type => type.Name == "ServerRefused");
        system.ActorSelection("/user/raft-persistence").Tell(Activator.CreateInstance(refused, new InvalidOperationException("a bug")));
        await AwaitDownAsync(2, "a bug");

        Assert.Equal(2, await writer.PersistAsync("halted"));
        Assert.Equal(["ann"], await system.Queries().CurrentPersistenceIds().ToListAsync(system));
    }

    [Fact]
    public async Task A_host_whose_log_is_damaged_serves_its_actors_during_the_repair()
    {
        await _hosts.StopAsync(0, 1, 2);
        var segment = Directory.GetFiles(_hosts.PathOf("node2"), "*.segment", SearchOption.AllDirectories).Min()!;
        var bytes = await File.ReadAllBytesAsync(segment);
        bytes[bytes.AsSpan().IndexOf("node2"u8)]++;
        await File.WriteAllBytesAsync(segment, bytes);

        // The repair waits for the others, and so does this recovery.
        var damaged = await StartAsync(2);
        await damaged.PrintsAsync("damaged");
        var recovering = Writer.StartAsync(damaged.System, "ann");
        await Task.WhenAll(StartAsync(0), StartAsync(1));

        Assert.Equal(2, await (await recovering).PersistAsync("repairing"));
    }

    private string AddressOf(int node) => $"akka.tcp://app@127.0.0.1:{_hosts.PortOf(node)}";

    private Task AwaitDownAsync(int node, string words) => Eventually.IsTrueAsync(words, async () =>
    {
        var status = await RaftPersistence.Get(_hosts[node].System).Client.StatusAsync(AddressOf(node));
        return status.DownReason?.Contains(words) == true;
    });

    private Task<TestHost> StartAsync(int node, int[]? members = null, string hocon = "") => _hosts.StartAsync(node, akka => akka
        .WithTestSettings(RaftPersistence.JournalId, $"{Stores.Patient}\n{hocon}")
        .WithRaftPersistence(raft =>
        {
            raft.ServerId = $"node{node}";
            raft.AddMembers((members ?? [0, 1, 2, node]).Distinct().Select(member => $"node{member}=127.0.0.1:{_hosts.PortOf(member)}"));
            raft.UseFileJournal(_hosts.PathOf(raft.ServerId));
            raft.Join = node > 2;
        }));
}
