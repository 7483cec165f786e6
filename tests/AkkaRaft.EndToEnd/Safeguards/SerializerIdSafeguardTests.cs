using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.EndToEnd.Journals;
using AkkaRaft.Hosting;
using AkkaRaft.Persistence;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Safeguards;

/// <summary>No kind of node starts with another serializer that has the id of one of ours.</summary>
[Trait("Lane", "nightly-safeguards")]
public sealed class SerializerIdSafeguardTests
{
    [Theory]
    [InlineData(NodeKind.Program, 120)]
    [InlineData(NodeKind.Program, 151)]
    [InlineData(NodeKind.Host, 120)]
    [InlineData(NodeKind.Host, 21066)]
    [InlineData(NodeKind.Plain, 120)]
    [InlineData(NodeKind.Region, 121)]
    [InlineData(NodeKind.Region, 21067)]
    public async Task A_node_is_refused_before_it_has_a_journal(NodeKind kind, int id)
    {
        await using var nodes = ThreeNodes.Of(kind);
        nodes.Hocon = $$"""akka.actor.serialization-identifiers { "Akka.Serialization.ByteArraySerializer, Akka" = {{id}} }""";

        Assert.Contains($"The id of Akka.Serialization.ByteArraySerializer is {id}, but ", await nodes.RefusalAsync(0));
        Assert.False(File.Exists(Path.Combine(nodes.DirectoryOf(0), "raft.db")));
    }

    [Fact]
    public async Task A_host_with_our_id_in_WithRaftSerializer_keeps_its_data_and_starts_with_another()
    {
        await using var host = new CountingHost((raft, directory) => raft.UseSqlite(directory));
        await host.StartAsync();
        await host.AddAsync(100);

        host.After = akka => WithSerializer<Uri>(akka, 120);
        Assert.Contains("The id of the serializer for System.Uri is 120, but AkkaRaft.", await host.RefusalAsync());
        host.After = akka => WithSerializer<Version>(WithSerializer<Uri>(akka, 500), 500);
        Assert.Contains("is 500, but the serializer for System.", await host.RefusalAsync());

        // This host has neither a region, nor the key-value store, nor the plugins of AkkaRaft.Persistence.
        host.After = akka => WithSerializer<Type>(WithSerializer<Version>(WithSerializer<Uri>(akka, 121), 151), 21068);
        await host.StartAsync();
        Assert.Equal(101, await host.AddAsync(1));
    }

    [Theory]
    [InlineData(120)]
    [InlineData(21068)]
    public async Task A_host_with_only_a_client_is_refused(int id)
    {
        await using var hosts = new TestHosts();

        var refusal = await Assert.ThrowsAsync<RaftStartException>(() => hosts.StartAsync(0, akka => WithSerializer<Uri>(akka, id)
            .WithRaftLogging()
            .WithRemoting("127.0.0.1", 0)
            .WithRaftPersistenceClient(client => client.ContactPoints.Add($"akka.tcp://app@127.0.0.1:{hosts.PortOf(1)}"))));

        Assert.Contains($"The id of the serializer for System.Uri is {id}, but ", refusal.Message);
    }

    private static AkkaConfigurationBuilder WithSerializer<T>(AkkaConfigurationBuilder akka, int id)
        where T : notnull => akka.WithRaftSerializer<T>(id, _ => throw new NotSupportedException(), _ => throw new NotSupportedException());
}
