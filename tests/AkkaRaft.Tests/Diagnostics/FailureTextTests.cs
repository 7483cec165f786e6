using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Wire;
using static AkkaRaft.Testing.Extremes;

namespace AkkaRaft.Tests.Diagnostics;

/// <summary>The log and the sessions keep the text of a user's exception. It must be bounded, and the same after it was stored.</summary>
public sealed class FailureTextTests
{
    private const int MaxLength = 4100;

    [Fact]
    public void Any_message_gives_a_short_and_valid_text() => ForAll(AnyText, count: 500, assert: message =>
    {
        var failure = new IOException(message, new FormatException($"cause {message}"));

        AssertStorable(CommandFailedException.ErrorOf(failure));
        AssertStorable(FailureText.Of(failure));
    });

    [Fact]
    public void A_text_is_not_cut_within_a_surrogate_pair()
    {
        var start = new string('x', 1999);

        Assert.Equal($"{start} …", FailureText.Shortened($"{start}😀"));
    }

    [Fact]
    public void A_message_may_be_null()
    {
        Assert.EndsWith(": ", CommandFailedException.ErrorOf(new SilentException<int>()));
        Assert.Equal("", FailureText.Of(new SilentException<int>()));
    }

    [Fact]
    public void A_long_type_name_is_shortened()
    {
        var argument = Enumerable.Range(0, 10).Aggregate(typeof(int), (type, _) => typeof(Tuple<,>).MakeGenericType(type, type));
        var failure = (Exception)Activator.CreateInstance(typeof(SilentException<>).MakeGenericType(argument))!;

        AssertStorable(CommandFailedException.ErrorOf(failure));
    }

    [Theory]
    [InlineData(nameof(FaultySerializer.ToBinary))]
    [InlineData(nameof(FaultySerializer.Manifest))]
    public void A_result_whose_serializer_fails_leaves_a_short_answer_for_the_session(string failing)
    {
        using var system = ActorSystem.Create("failure-text", ConfigurationFactory.ParseString(
            $"""
            akka.actor.serializers.faulty = "{typeof(FaultySerializer).AssemblyQualifiedName}"
            akka.actor.serialization-bindings."{typeof(Faulty).AssemblyQualifiedName}" = faulty
            """));

        var answer = new PayloadCodec(system, allowJson: false).AnswerOf(new LogIndex(1), new Faulty(failing), null, maxBytes: 100_000);

        var why = Assert.IsType<NoResultAnswer>(answer).Why;
        AssertStorable(why);
        Assert.Contains(failing, why, StringComparison.OrdinalIgnoreCase);
    }

    private static void AssertStorable(string text)
    {
        Assert.InRange(text.Length, 0, MaxLength);
        Assert.True(StoredText.IsValid(text));
    }

    public sealed record Faulty(string Failing);

    public sealed class FaultySerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
    {
        public override int Identifier => 9046;

        public override string Manifest(object o) => null!;

        public override byte[] ToBinary(object obj) =>
            obj is Faulty(nameof(ToBinary)) ? throw new SerializationException(nameof(ToBinary) + new string('\ud800', 1_000_000)) : [];

        public override object FromBinary(byte[] bytes, string manifest) => throw new NotSupportedException();
    }

    private sealed class SilentException<T> : Exception
    {
        public override string Message => null!;
    }
}
