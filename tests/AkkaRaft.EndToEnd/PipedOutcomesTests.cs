using System.Collections;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>An actor can pipe each exception and each result of the public API to another node.</summary>
/// <remarks>
/// Akka.Remote 1.5.75 turns an exception without a serialization constructor into null, and Ask then reports a cancellation. Hyperion 0.12
/// drops an exception's own fields. Json.NET writes computed properties, and cannot create the lists of collection expressions.
/// </remarks>
[Trait("Lane", "ci")]
public sealed class PipedOutcomesTests
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private const string Hyperion = """
        akka.actor.serializers.hyperion = "Akka.Serialization.HyperionSerializer, Akka.Serialization.Hyperion"
        akka.actor.serialization-bindings { "System.Object" = hyperion }
        """;

    private static readonly string[] Packages = ["", ".Core", ".Hosting", ".KeyValue", ".Persistence", ".Sharding"];

    private static IEnumerable<Type> PublicTypes => Packages.SelectMany(name => Assembly.Load($"AkkaRaft{name}").ExportedTypes);

    [Fact]
    public async Task A_caller_on_another_node_can_tell_that_its_proposal_was_rejected()
    {
        await using var hosts = new TestHosts();
        var caller = hosts.StartSystem(ConfigOf(""));
        var front = (ExtendedActorSystem)hosts.StartSystem(ConfigOf("").WithRaftGuards("/user/front"));
        using var client = RaftClient.Create(front, "akka.tcp://app@127.0.0.1:1");
        front.ActorOf(Props.Create(() => new Front(client)), "front");

        var asked = caller.ActorSelection($"{front.Provider.DefaultAddress}/user/front").Ask(1_000_000, Eventually.Timeout);

        Assert.Equal(RejectionReason.TooLarge, (await Assert.ThrowsAsync<ProposalRejectedException>(() => asked)).Reason);
    }

    [Theory]
    [InlineData("")]
    [InlineData(Hyperion)]
    public async Task Each_exception_keeps_its_type_its_message_and_its_properties(string serializer)
    {
        await using var hosts = new TestHosts();
        var system = hosts.StartSystem(ConfigOf(serializer));

        Assert.All(PublicTypes.Where(type => type.IsAssignableTo(typeof(Exception)) && !type.IsAbstract), type =>
        {
            var sent = (Exception)SampleOf(type, depth: 0)!;
            Assert.Equal(Describe(sent), Describe(Copy(system, new Status.Failure(sent)).Cause));
            if (sent is RaftException own)
            {
                Assert.Equal(Describe(own), Describe(Copy(system, own)));
                Assert.Equal(Describe(own), Describe(Copy(system, new Envelope<RaftException>(own)).Content));
            }
        });
    }

    [Theory]
    [InlineData("")]
    [InlineData(Hyperion)]
    public async Task Each_result_keeps_its_type_and_its_properties(string serializer)
    {
        await using var hosts = new TestHosts();
        var system = hosts.StartSystem(ConfigOf(serializer));
        var awaited =
            from method in PublicTypes.SelectMany(type => type.GetMethods())
            where method.Name.EndsWith("Async", StringComparison.Ordinal)
            from result in method.ReturnType.GenericTypeArguments
            where result is { IsGenericParameter: false, IsAbstract: false } && result.Namespace!.StartsWith("AkkaRaft")
            where !result.IsAssignableTo(typeof(IAsyncDisposable)) && !result.IsAssignableTo(typeof(IDisposable))
            select result.IsGenericType ? result.GetGenericTypeDefinition().MakeGenericType(typeof(string)) : result;
        Type[] told =
            [typeof(LeadershipGained), typeof(KeyRead), typeof(KeysSubscribed), typeof(RequestDiagnostics), typeof(SnapshotReport)];

        Assert.All(awaited.Union(told), type =>
        {
            var sent = SampleOf(type, depth: 0)!;
            var wrapped = Activator.CreateInstance(typeof(Envelope<>).MakeGenericType(type), sent)!;
            Assert.Equal(Describe(sent), Describe(Copy(system, sent)));
            Assert.Equal(Describe(wrapped), Describe(Copy(system, wrapped)));
        });
    }

    private static Config ConfigOf(string serializer) =>
        ConfigurationFactory.ParseString($"akka.loglevel = OFF\n{serializer}").WithFallback(Raft.ClientConfig);

    private static T Copy<T>(ActorSystem system, T message)
        where T : notnull
    {
        var serializer = system.Serialization.FindSerializerFor(message);
        var manifest = Akka.Serialization.Serialization.ManifestFor(serializer, message);
        return (T)system.Serialization.Deserialize(serializer.ToBinary(message), serializer.Identifier, manifest);
    }

    /// <summary>The fields behind the public properties of our types.</summary>
    private static IEnumerable<FieldInfo> FieldsOf(Type? type) => type?.Namespace?.StartsWith("AkkaRaft") == true
        ? type.GetFields(Own).Where(field => field.Name.Split('<', '>') is [_, var name, _] && type.GetProperty(name) is not null)
            .Concat(FieldsOf(type.BaseType))
        : [];

    private static string Describe(object? value) => value switch
    {
        null or string or ValueBytes or Enum => $"{value}",
        IDictionary pairs => Describe(pairs.Keys) + Describe(pairs.Values),
        IEnumerable items => $"[{string.Join(", ", items.Cast<object>().Select(Describe))}]",
        _ when !value.GetType().Namespace!.StartsWith("AkkaRaft") => $"{value}",
        _ => $"{value.GetType().Name} {(value as Exception)?.Message}"
            + Describe(FieldsOf(value.GetType()).Select(field => $"{field.Name} {Describe(field.GetValue(value))}")),
    };

    /// <summary>Creates a value in which no property has its default.</summary>
    private static object? SampleOf(Type type, int depth)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        object[] simple =
        [
            "text", TimeSpan.FromSeconds(3), DateTimeOffset.UnixEpoch, DateTime.UnixEpoch, new ValueBytes(new byte[] { 0xff }),
            new RaftStatus { ClusterId = "shop", Server = new ServerId("a"), Members = [new RaftMember(new ServerId("a"), "akka://app")] },
        ];
        return type switch
        {
            _ when Array.Find(simple, type.IsInstanceOfType) is { } found => found,
            { IsEnum: true } => Enum.GetValues(type).GetValue(1),
            { IsPrimitive: true } => Convert.ChangeType(7, type),
            _ when type.IsAssignableTo(typeof(IEnumerable)) => CollectionOf(type, depth),
            { IsValueType: false } when depth > 4 => null,
            _ => RecordOf(type, depth),
        };
    }

    private static object RecordOf(Type type, int depth)
    {
        var sample = RuntimeHelpers.GetUninitializedObject(type);
        if (sample is Exception)
        {
            typeof(Exception).GetConstructor([typeof(string)])!.Invoke(sample, ["It has failed."]);
        }

        foreach (var field in FieldsOf(type))
        {
            field.SetValue(sample, SampleOf(field.FieldType, depth + 1));
        }

        return sample;
    }

    private static object CollectionOf(Type type, int depth)
    {
        var parts = type.GenericTypeArguments;
        var create = typeof(PipedOutcomesTests).GetMethod(
            parts.Length == 2 ? nameof(PairsOf) : nameof(ListsOf), BindingFlags.Static | BindingFlags.NonPublic)!;
        var forms = (object[])create.MakeGenericMethod(parts).Invoke(null, [.. parts.Select(part => SampleOf(part, depth))])!;
        return forms.First(type.IsInstanceOfType);
    }

    private static object[] ListsOf<T>(T item) => [(IReadOnlyList<T>)[item, item], ImmutableArray.Create(item)];

    private static object[] PairsOf<TKey, TValue>(TKey key, TValue value)
        where TKey : notnull => [ImmutableDictionary<TKey, TValue>.Empty.Add(key, value)];

    public sealed record Envelope<T>(T Content);

    private sealed class Front(RaftClient client) : UntypedActor
    {
        protected override void OnReceive(object message) => client.ProposeAsync<long>(new byte[(int)message]).PipeTo(Sender);
    }
}
