using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.Tests.Client;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests;

/// <summary>A server started in a user's existing actor system, which has no AkkaRaft configuration. Runs in real time.</summary>
public sealed class EmbeddingTests : IAsyncLifetime
{
    private const string Config =
        """
        akka.loglevel = WARNING
        akka.persistence.journal-plugin-fallback.replay-filter.mode = fail
        akka-raft {
          cluster-id = embedded
          server-id = only
          members { only = "akka://app" }
          allow-volatile-journal = on
        }
        """;

    private readonly ActorSystem _system = ActorSystem.Create("app", Config);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate();

    [Fact]
    public async Task A_server_is_started_with_one_call_and_a_client_with_another()
    {
        var raft = Raft.Start(_system, () => new Counter());
        await Raft.WhenStarted(raft).WaitAsync(TimeSpan.FromSeconds(30));
        using var client = RaftClient.Create(_system);

        var committed = await client.ProposeAsync<long>(5L);
        await client.CompareStatesAsync();
        var read = await client.QueryAsync<long>("value");
        var status = await client.StatusAsync("akka://app", withDigest: true);

        Assert.Equal((5, 5, "5"), (committed.Result, read, status.Digest));
        Assert.Equal(("/user/raft", RaftRole.Leader), (raft.Path.ToStringWithoutAddress(), status.Role));
    }

    [Fact]
    public void A_system_that_was_made_without_AkkaRafts_defaults_learns_its_serializers_and_those_of_texts_and_numbers()
    {
        Raft.Start(_system, () => new Counter());

        var vote = new RequestVoteReply(new ServerId("a"), new ServerId("b"), new Term(1), true);
        Assert.Equal(RaftMessageSerializer.Id, _system.Serialization.FindSerializerFor(PeerMessage.Of("c", vote)).Identifier);
        Assert.Equal(RaftMessageSerializer.Id, _system.Serialization.FindSerializerFor(new TermAndVote(new Term(1), null)).Identifier);
        Assert.Equal(17, _system.Serialization.FindSerializerFor("text").Identifier);
    }

    [Fact]
    public void A_system_at_another_address_than_the_settings_say_is_refused()
    {
        var settings = RaftSettings.From(_system.Settings.Config) with
        {
            Members = [new RaftMember(new ServerId("only"), "akka.tcp://app@127.0.0.1:5001")],
        };

        var refusal = Assert.Throws<RaftConfigurationException>(() => Raft.Start(_system, () => new Counter(), settings));

        Assert.Contains("akka.tcp://app@127.0.0.1:5001", refusal.Message);
    }

    [Theory]
    [InlineData("Some.Durable.Journal, Some.Package", "add the package Some.Package")]
    [InlineData("AkkaRaft.TestKit.NoSuchJournal, AkkaRaft.TestKit", "the assembly AkkaRaft.TestKit has no such class")]
    [InlineData("Some.Durable.Journal", "'Namespace.Class, Assembly' is expected")]
    public void A_journal_whose_class_cannot_be_loaded_is_refused_with_the_package_to_add(string className, string words)
    {
        using var system = SystemWith($"class = \"{className}\"");

        var refusal = Assert.Throws<RaftConfigurationException>(() => Raft.Start(system, () => new Counter()));

        Assert.Equal("some-journal.class", refusal.Key);
        Assert.Contains(words, refusal.Message);
        Assert.DoesNotContain("\n", refusal.Message);
    }

    [Theory]
    [InlineData("SqlServer.2022", "add the package Microsoft.Data.SqlClient, or System.Data.SqlClient")]
    [InlineData("MySql.8.0", "add the package MySqlConnector, or MySql.Data")]
    public void A_SQL_journal_whose_provider_is_missing_is_refused_with_the_package_to_add(string provider, string words)
    {
        using var system = SystemWith(
            $"class = \"Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql\", provider-name = \"{provider}\"");

        var refusal = Assert.Throws<RaftConfigurationException>(() => Raft.Start(system, () => new Counter()));

        Assert.Equal("some-journal.provider-name", refusal.Key);
        Assert.Contains(words, refusal.Message);
    }

    private static ActorSystem SystemWith(string journal) => ActorSystem.Create("app", Akka.Configuration.ConfigurationFactory.ParseString(
        $$"""
        akka-raft.journal-plugin-id = some-journal
        some-journal { {{journal}}, replay-filter.mode = fail }
        """).WithFallback(Config));
}
