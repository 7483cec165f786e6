using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using Akka.Actor;
using AkkaRaft.Tests.Server.Applying;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Wire;

/// <summary>
/// Users' commands, queries and results. Akka's JSON serializer is the fallback for types without their own. It deserializes a string that
/// looks like a date as a date, and instantiates any type that the payload names.
/// </summary>
public sealed class PayloadCodecTests : IDisposable
{
    private readonly ActorSystem _system = ActorSystem.Create("payload-codec-spec", Raft.DefaultConfig);

    public void Dispose() => _system.Terminate().Wait(TimeSpan.FromSeconds(30));

    [Theory]
    [InlineData("2026-11-28T00:00:00Z")]
    [InlineData("/Date(1700000000000)/")]
    [InlineData("{\"$type\":\"System.Object, System.Private.CoreLib\"}")]
    [InlineData("")]
    public void A_text_comes_back_as_it_was(string text)
    {
        var codec = new PayloadCodec(_system, allowJson: false);

        var payload = codec.Encode(text);

        Assert.NotEqual(PayloadCodec.JsonSerializerId, payload.SerializerId);
        Assert.Equal(text, codec.Decode(payload));
    }

    [Fact]
    public void A_type_without_a_serializer_of_its_own_is_refused_both_ways_unless_JSON_is_allowed_knowingly()
    {
        var (closed, open) = (new PayloadCodec(_system, allowJson: false), new PayloadCodec(_system, allowJson: true));
        var payload = open.Encode(new Bare("x"));

        Assert.Equal(PayloadCodec.JsonSerializerId, payload.SerializerId);
        Assert.Equal(new Bare("x"), open.Decode(payload));
        Assert.Contains("[JsonDerivedType(", Assert.Throws<SerializationException>(() => closed.Encode(new Bare("x"))).Message);
        Assert.Contains("allow-json-payloads", Assert.Throws<SerializationException>(() => closed.Decode(payload)).Message);
    }

    [Fact]
    public void A_typed_command_stays_typed_after_an_extension_has_added_configuration()
    {
        var codec = new PayloadCodec(_system, allowJson: false);
        codec.Encode(new Close("a"));

        Akka.Persistence.Persistence.Instance.Apply(_system);

        Assert.Equal(PayloadCodec.TypedJsonId, codec.Encode(new Divide("a", 1)).SerializerId);
    }

    [Fact]
    public void Neither_the_sender_nor_the_state_machine_can_change_the_bytes_in_the_log()
    {
        var codec = new PayloadCodec(_system, allowJson: false);
        byte[] sent = [1, 2];
        var payload = codec.Encode(sent);

        sent[0] = 9;
        ((byte[])codec.Decode(payload))[1] = 9;

        Assert.Equal([1, 2], payload.Data.ToArray());
    }

    [Fact]
    public void A_command_whose_result_cannot_be_serialized_is_not_sent() => Assert.StartsWith(
        "The result of Open cannot be serialized.",
        Assert.Throws<SerializationException>(() => new PayloadCodec(_system, allowJson: false).Encode(new Open())).Message);

    [Fact]
    public void A_result_of_the_wrong_type_names_the_command_and_both_types() => Assert.Equal(
        "the state machine returned Boolean for Deposit, which declares IReturns<Decimal>",
        Assert.Throws<SerializationException>(
            () => new PayloadCodec(_system, allowJson: false).EncodeResult(false, new Deposit("a", 1))).Message);

    [JsonDerivedType(typeof(Open), "open")]
    private abstract record FileCommand;

    private sealed record Open : FileCommand, IReturns<Stream>;

    private sealed record Bare(string Text);
}
