using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;
using AkkaRaft.KeyValue;

namespace AkkaRaft.Tests.Wire;

/// <summary>A client of a plain actor system refuses a serializer that has the id of one of ours.</summary>
public sealed class SerializerIdTests
{
    [Theory]
    [InlineData(120, "AkkaRaft.Wire.RaftMessageSerializer")]
    [InlineData(151, "AkkaRaft.KeyValue.Wire.KeyValueSerializer")]
    [InlineData(21066, "AkkaRaft's format for commands")]
    [InlineData(21067, "AkkaRaft's format for commands")]
    public void An_id_that_AkkaRaft_uses_is_refused_even_without_a_binding(int id, string owner)
    {
        using var system = ActorSystem.Create("client", WithOther(id).WithKeyValue());

        var refusal = Assert.Throws<RaftConfigurationException>(() => CreateClient(system));

        Assert.StartsWith($"The id of {typeof(Other)} is {id}, but {owner} has that id too", refusal.Message);
    }

    [Fact]
    public void A_system_that_gets_our_defaults_late_is_refused_too()
    {
        using var system = ActorSystem.Create("client", WithOther(120));

        Assert.Throws<RaftConfigurationException>(() => CreateClient(system));
    }

    [Fact]
    public void The_id_of_MessagePack_is_free_without_the_key_value_store()
    {
        using var system = ActorSystem.Create("client", WithOther(151).WithFallback(Raft.DefaultConfig));

        using var client = CreateClient(system);

        Assert.Equal("other", system.Serialization.Deserialize([], 151, ""));
    }

    [Fact]
    public void The_application_may_replace_one_of_its_own_serializers()
    {
        var replacement = ConfigurationFactory.ParseString(
            """akka.actor.serialization-identifiers { "Akka.Serialization.ByteArraySerializer, Akka" = 500 }""");
        using var system = ActorSystem.Create("client", replacement.WithFallback(WithOther(500)).WithKeyValue());

        using var client = CreateClient(system);
    }

    private static RaftClient CreateClient(ActorSystem system) => RaftClient.Create(system, "akka://client/user/raft");

    private static Config WithOther(int id) => ConfigurationFactory.ParseString(
        $$"""
        akka { loglevel = OFF, stdout-loglevel = OFF }
        akka.actor.serializers.other = "{{typeof(Other).FullName}}, AkkaRaft.Tests"
        akka.actor.serialization-settings.other.id = {{id}}
        """);

    public sealed class Other(ExtendedActorSystem system, Config settings) : Serializer(system)
    {
        public override int Identifier { get; } = settings.GetInt("id");

        public override bool IncludeManifest => false;

        public override byte[] ToBinary(object obj) => [];

        public override object FromBinary(byte[] bytes, Type type) => "other";
    }
}
