using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace AkkaRaft.Wire;

/// <summary>
/// The serializers of a system's HOCON and setup, by their ids. Akka does not list them, and keeps only the last one for each id. So this
/// class creates them a second time, as Akka does whenever an extension adds its defaults. Thread-safe.
/// </summary>
internal static class ConfiguredSerializers
{
    private const string Key = "akka.actor.serializers";

    /// <summary>Lower ids are Akka's. Our guards replace two of those serializers on purpose.</summary>
    private const int FirstUserId = 100;

    /// <summary>Akka replaces the key when the configuration changes.</summary>
    private static readonly ConditionalWeakTable<Serialization, ILookup<int, Serializer>> Known = [];

    public static ILookup<int, Serializer> Of(ActorSystem system) =>
        Known.GetValue(system.Serialization, _ => Create((ExtendedActorSystem)system).ToLookup(serializer => serializer.Identifier));

    /// <summary>
    /// Refuses a serializer that has the id of one of ours. Akka would give the bytes of both to one of them. The id of a package that the
    /// system does not use is free: Akka.Serialization.MessagePack has that of the key-value store.
    /// </summary>
    /// <exception cref="RaftConfigurationException">An id is taken twice.</exception>
    public static void RequireDistinctIds(ActorSystem system)
    {
        foreach (var ofId in Of(system).Where(ofId => ofId.Key >= FirstUserId))
        {
            List<Type> types = [.. ofId.Select(serializer => serializer.GetType()).Distinct()];
            if (ofId.Key is PayloadCodec.TypedJsonId or EntityPayload.SerializerId)
            {
                throw Refusal(types[0], ofId.Key, owner: "AkkaRaft's format for commands");
            }

            // HOCON comes before the setup, so a serializer of WithRaftSerializer gives way to one with a fixed id.
            if (types.Count > 1 && types.Find(IsOurs) is { } owner)
            {
                throw Refusal(types.First(type => type != owner), ofId.Key, NameOf(owner));
            }
        }
    }

    /// <summary>Two serializers of the application are its own affair: a setup may replace one of its HOCON on purpose.</summary>
    private static bool IsOurs(Type type) => !type.IsVisible && type.FullName!.StartsWith("AkkaRaft.", StringComparison.Ordinal);

    private static string NameOf(Type type) => type.IsGenericType ? $"the serializer for {type.GenericTypeArguments[0]}" : $"{type}";

    private static RaftConfigurationException Refusal(Type type, int id, string owner) => new(
        $"The id of {NameOf(type)}",
        $"{id}",
        $"{owner} has that id too, so the data of one would be unreadable. Choose another id in WithRaftSerializer, in its Identifier or"
        + " in akka.actor.serialization-identifiers. If its id is fixed, use it only in another actor system");

    private static IEnumerable<Serializer> Create(ExtendedActorSystem system)
    {
        var config = system.Settings.Config;
        var allSettings = config.GetConfig("akka.actor.serialization-settings");
        foreach (var (name, value) in config.GetConfig(Key).AsEnumerable())
        {
            // Akka has warned of a class that is missing.
            if (Type.GetType(value.GetString()) is { } type)
            {
                var settings = allSettings.GetConfig(name);
                object[] arguments = settings.IsNullOrEmpty() ? [system] : [system, settings];
                yield return (Serializer)Activator.CreateInstance(type, arguments)!;
            }
        }

        var setup = system.Settings.Setup.Get<SerializationSetup>();
        foreach (var details in setup.HasValue ? setup.Value.CreateSerializers(system) : [])
        {
            yield return details.Serializer;
        }
    }
}
