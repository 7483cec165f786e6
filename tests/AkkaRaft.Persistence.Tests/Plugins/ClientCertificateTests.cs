using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Persistence.Tests.Harness;
using AkkaRaft.Testing;
using Google.Protobuf.WellKnownTypes;

namespace AkkaRaft.Persistence.Tests.Plugins;

/// <summary>With default settings, a client's certificate cannot store what makes another node create a type of its choice.</summary>
[Trait("Lane", "nightly-persistence")]
#pragma warning disable CA1001 // xunit calls DisposeAsync.
public sealed class ClientCertificateTests : IAsyncLifetime
#pragma warning restore CA1001
{
    private const string Refused = "cannot use a serializer that lets the sender choose the type";
    private const string Operator = "client";

    private readonly TestHosts _hosts = new();
    private readonly TestAuthority _authority = new("the CA of members");
    private readonly TestTls _tls;

    public ClientCertificateTests() => _tls = new TestTls(_authority).WithClientRole();

    private ActorSystem Server => _hosts[0].System;

    public Task InitializeAsync() => _hosts.StartAsync(0, akka => akka
        .WithRaftTls(_tls.FileOf("ca.pem"), _tls.FileOf("node1.pem"), _tls.FileOf("node1.key"), clientCaFile: _tls.FileOf("client-ca.pem"))
        .WithOwnStore(_hosts));

    public async Task DisposeAsync()
    {
        await _hosts.DisposeAsync();
        _tls.Dispose();
        _authority.Dispose();
    }

    [Fact]
    public async Task A_clients_events_and_snapshots_need_a_serializer_of_their_own()
    {
        var client = await StartClientAsync(TestTls.App);
        var ann = await Writer.WithAsync(client, "ann", new Note("bound"), "text", 7, new byte[] { 1 }, new Int32Value { Value = 1 });
        Assert.IsType<SaveSnapshotSuccess>(await ann.SaveAsync(new Note("state")));

        var snapshot = Assert.IsType<SaveSnapshotFailure>(await ann.SaveAsync(new Unbound("state")));
        var write = await Assert.ThrowsAsync<ProposalRejectedException>(() => ann.PersistAsync(new Note("first"), new Unbound("second")));

        Assert.Contains(Refused, snapshot.Cause.Message);
        Assert.Contains(Refused, write.Message);
        Assert.Contains("Or give this process a certificate from the members' CA", write.Message);
        var recovered = await Writer.StartAsync(Server, "ann");
        Assert.Equal(new Note("state"), recovered.Offered?.Snapshot);
        Assert.Empty(recovered.Replayed);
    }

    [Fact]
    public async Task A_members_certificate_stores_JSON_and_a_client_reads_it()
    {
        var ann = await Writer.WithAsync(Server, "ann", new Unbound("one"));
        await ann.SaveAsync(new Unbound("state"));
        await Writer.WithAsync(await StartClientAsync(Operator), "ann", new Unbound("two"));
        await _hosts.StopAsync(1);

        ann = await Writer.StartAsync(await StartClientAsync(TestTls.App), "ann");

        Assert.Equal(new Unbound("state"), ann.Offered?.Snapshot);
        Assert.Equal([new Unbound("two")], ann.Replayed);
    }

    [Fact]
    public async Task No_kind_of_command_carries_a_value_whose_type_the_client_chooses()
    {
        var raft = RaftPersistence.Get(await StartClientAsync(TestTls.App)).Client;
        await raft.WhenReadyAsync();
        Proto.Payload[] forbidden =
        [
            new() { SerializerId = 1 },

            // Hyperion; then the envelopes of Akka.Persistence and of Sharding, which can hold JSON.
            new() { SerializerId = -5 },
            new() { SerializerId = 7 },
            new() { SerializerId = 13, Manifest = "a" },

            // The serializer for Protobuf loads the type in its manifest, which only the reader may have.
            new() { SerializerId = 2, Manifest = "Shop.Mailer, Shop" },
            new() { SerializerId = 2, Manifest = "System.Uri, System.Private.Uri" },
        ];

        foreach (var command in forbidden.SelectMany(CommandsWith))
        {
            var refusal = await Assert.ThrowsAsync<ProposalRejectedException>(() => raft.ProposeAsync<Proto.Reply>(command));
            Assert.Contains(Refused, refusal.Message);
        }

        foreach (var command in CommandsWith(new Proto.Payload { SerializerId = 9001, Manifest = "note" }))
        {
            await raft.ProposeAsync<Proto.Reply>(command);
        }
    }

    private static IEnumerable<Proto.Command> CommandsWith(Proto.Payload payload)
    {
        var @event = new Proto.Event { PersistenceId = "ann", SequenceNr = 1, Offset = 1, Payload = payload };
        var snapshot = new Proto.Snapshot { SerializerId = payload.SerializerId, Manifest = payload.Manifest, Upload = "u", Parts = 1 };
        var write = new Proto.Write { PersistenceId = "ann", First = 1, Last = 1, Events = { @event } };
        yield return new() { Writes = new() { Items = { write } } };
        yield return new() { SavePart = new() { PersistenceId = "ann", Snapshot = snapshot } };
        yield return new() { ImportId = "import", ImportRows = new() { Events = { @event } } };
    }

    private async Task<ActorSystem> StartClientAsync(string certificate)
    {
        var host = await _hosts.StartAsync(1, akka => akka
            .WithTestSettings(RaftPersistence.JournalId)
            .WithRemoting("127.0.0.1", 0)
            .WithRaftTls(_tls.FileOf("ca.pem"), _tls.FileOf($"{certificate}.pem"), _tls.FileOf($"{certificate}.key"))
            .WithRaftPersistenceClient(client => client.ContactPoints.Add($"akka.ssl.tcp://app@127.0.0.1:{_hosts.PortOf(0)}")));
        return host.System;
    }

    /// <summary>Akka writes this with its JSON serializer.</summary>
    public sealed record Unbound(string Text);
}
