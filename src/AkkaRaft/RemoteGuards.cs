using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using AkkaRaft.Security;
using AkkaRaft.Settings;
using AkkaRaft.Wire;

namespace AkkaRaft;

/// <summary>Limits what a caller of the Akka.Remote port can do. <c>akkaraft</c> always uses these guards.</summary>
public static class RemoteGuards
{
    internal const string PathsKey = "akka.remote.trusted-selection-paths";
    internal const string UntrustedKey = "akka.remote.untrusted-mode";

    private const string Adapter = "raft-gate";
    private const string JsonKey = "akka.actor.serializers.json";
    private const string SelectionsKey = "akka.actor.serializers.akka-containers";

    /// <summary>
    /// The guard that turns off Akka's JSON serializer. It is the only guard that a host may have to do without: the host's own messages
    /// and events may need that serializer.
    /// </summary>
    internal static Config NoJson => new HoconLines().Add(JsonKey, NameOf(typeof(RefusedJsonSerializer))).ToConfig();

    /// <summary>
    /// Adds the guards as a fallback, for an actor system without Akka.Hosting. Remote systems can then select only the default server and
    /// <paramref name="trustedPaths"/>, cannot stop, watch or deploy actors, and cannot choose a type for the JSON serializer to create.
    /// The port also limits its connections (<c>akka-raft.max-connections</c>).
    /// </summary>
    /// <param name="config">The configuration of a server's actor system.</param>
    /// <param name="trustedPaths">Your own actors that remote systems may select, such as <c>/user/orders</c>.</param>
    /// <remarks>
    /// Your own remote messages and stored events need serializers then, because the JSON fallback is off. Akka checks only selections: a
    /// caller who builds a reference from an actor's path can still send that actor ordinary messages.
    /// </remarks>
    /// <exception cref="ArgumentException">A path does not begin with a slash.</exception>
    public static Config WithRaftGuards(this Config config, params IEnumerable<string> trustedPaths)
    {
        ArgumentNullException.ThrowIfNull(config);
        return config.WithFallback(Trusting([.. PathsOf(name: null), .. trustedPaths])).WithFallback(NoJson);
    }

    /// <summary>The paths of a server: one for clients, and one for its peers.</summary>
    internal static string[] PathsOf(string? name) => [NamedSettings.PathOf(name), $"{NamedSettings.PathOf(name)}/server"];

    /// <summary>Returns all guards except <see cref="NoJson"/>. Remote systems may select the given paths.</summary>
    internal static Config Trusting(IReadOnlyList<string> paths)
    {
        if (paths.FirstOrDefault(path => !path.StartsWith('/')) is { } wrong)
        {
            throw new ArgumentException($"'{wrong}' is not an actor's path without an address, such as /user/orders.");
        }

        // Akka.Remote 1.5.75 needs the name of an adapter's class in its shortest form.
        var adapter = NameOf(typeof(GatedTransport.Provider)).Replace(" ", "", StringComparison.Ordinal);

        // Without the heartbeats of the remote watcher, Context.Watch reports a node as terminated although it is running.
        return new HoconLines()
            .Add(UntrustedKey, true)
            .Add(PathsKey, paths.Append(GuardedSelectionSerializer.WatcherPath).Distinct())
            .Add(SelectionsKey, NameOf(typeof(GuardedSelectionSerializer)))
            .Add($"akka.remote.adapters.{Adapter}", adapter)
            .Add($"{AkkaChecks.Tcp}.applied-adapters", new[] { Adapter })
            .ToConfig();
    }

    /// <summary>Says what a remote caller can do because a guard is missing, and through which setting.</summary>
    internal static IReadOnlyList<string> MissingIn(ActorSystem system)
    {
        List<string> missing = [];
        if (((ExtendedActorSystem)system).Provider is IRemoteActorRefProvider { RemoteSettings.UntrustedMode: false })
        {
            missing.Add($"select and stop any actor ({UntrustedKey})");
        }

        if (system.Settings.Config.GetString(JsonKey) != NameOf(typeof(RefusedJsonSerializer)))
        {
            missing.Add($"choose a type to create ({JsonKey})");
        }

        // The guard replaces Akka's serializer by its name. If Akka chose another name, the watcher's path would still be trusted.
        if (system.Settings.Config.GetString(SelectionsKey) == NameOf(typeof(GuardedSelectionSerializer))
            && system.Serialization.FindSerializerForType(typeof(ActorSelectionMessage)) is not GuardedSelectionSerializer)
        {
            missing.Add($"stop the remote watcher (Akka does not use {SelectionsKey})");
        }

        return missing;
    }

    private static string NameOf(Type type) => $"{type.FullName}, {type.Assembly.GetName().Name}";
}
