using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using AkkaRaft.Settings;
using AkkaRaft.Transport;
using AkkaRaft.Wire;

namespace AkkaRaft;

/// <summary>Limits what a caller of the Akka.Remote port can do. <c>akkaraft</c> always uses these guards.</summary>
public static class RemoteGuards
{
    internal const string PathsKey = "akka.remote.trusted-selection-paths";
    internal const string UntrustedKey = "akka.remote.untrusted-mode";

    private const string Adapter = "raft-gate";
    private const string AdaptersKey = $"{AkkaChecks.Tcp}.applied-adapters";
    private const string JsonKey = "akka.actor.serializers.json";
    private const string SelectionsKey = "akka.actor.serializers.akka-containers";

    /// <summary>
    /// The guard that turns off Akka's JSON serializer. It is the only guard that a host may have to do without: the host's own messages
    /// and events may need that serializer.
    /// </summary>
    internal static Config NoJson => new HoconLines().Add(JsonKey, NameOf(typeof(RefusedJsonSerializer))).ToConfig();

    /// <summary>The other guards that are not lists. Akka.Remote 1.5.75 needs the name of an adapter's class without a space.</summary>
    internal static Config Switches => new HoconLines()
        .Add(UntrustedKey, true)
        .Add(SelectionsKey, NameOf(typeof(GuardedSelectionSerializer)))
        .Add($"akka.remote.adapters.{Adapter}", NameOf(typeof(GatedTransport.Provider)).Replace(" ", "", StringComparison.Ordinal))
        .ToConfig();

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
        var lists = ListsOver(config, [.. PathsOf(name: null), .. trustedPaths]);
        return lists.WithFallback(config).WithFallback(Switches).WithFallback(NoJson);
    }

    /// <summary>The paths of a server: one for clients, and one for its peers.</summary>
    internal static string[] PathsOf(string? name) => [NamedSettings.PathOf(name), $"{NamedSettings.PathOf(name)}/server"];

    /// <summary>
    /// Returns the guards that are lists: the paths that remote systems may select, and the transport's adapters. HOCON does not merge
    /// lists, so they also have the application's elements.
    /// </summary>
    internal static Config ListsOver(Config application, IReadOnlyList<string> paths)
    {
        if (paths.FirstOrDefault(path => !path.StartsWith('/')) is { } wrong)
        {
            throw new ArgumentException($"'{wrong}' is not an actor's path without an address, such as /user/orders.");
        }

        // Without the heartbeats of the remote watcher, Context.Watch reports a node as terminated although it is running.
        return new HoconLines()
            .Add(PathsKey, application.GetStringList(PathsKey, []).Union([.. paths, GuardedSelectionSerializer.WatcherPath]))
            .Add(AdaptersKey, application.GetStringList(AdaptersKey, []).Prepend(Adapter).Distinct())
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
