using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Dispatch;
using Akka.Persistence.Journal;
using Akka.Persistence.Snapshot;

namespace AkkaRaft.TestKit;

/// <summary>
/// Decides where a spec's persistent actors keep their data: in its cluster if that runs the store of AkkaRaft.Persistence, and otherwise
/// in memory. The kit knows that package only by name, because a reference would bring RocksDB into each test project.
/// </summary>
internal static class SpecPersistence
{
    private const string Package = "AkkaRaft.Persistence";
    private const string NoStore =
        "the spec's cluster does not run that plugin's store. Pass stateMachine: RaftPersistence.CreateStateMachine";

    /// <summary>Returns the settings that select the plugins on Raft, or none if the cluster runs another state machine.</summary>
    public static Config DefaultsFor(Func<IStateMachine>? stateMachine)
    {
        var store = Type.GetType($"{Package}.Store.PersistenceStore, {Package}");
        if (store is null || !store.IsInstanceOfType(stateMachine?.Invoke()))
        {
            return Config.Empty;
        }

        return ConfigurationFactory.ParseString("""
            akka.persistence.journal.plugin = akka.persistence.journal.raft
            akka.persistence.snapshot-store.plugin = akka.persistence.snapshot-store.raft
            """).WithFallback(ConfigurationFactory.FromResource($"{Package}.reference.conf", store.Assembly));
    }

    /// <summary>Returns the settings that override the spec's own.</summary>
    /// <param name="own">The spec's HOCON.</param>
    /// <param name="ofStore">The result of <see cref="DefaultsFor"/>.</param>
    /// <param name="contactPoints">The addresses of the spec's servers.</param>
    public static Config Overrides(Config own, Config ofStore, IEnumerable<string> contactPoints)
    {
        var config = own.SafeWithFallback(ofStore);
        var hasStore = !ofStore.IsEmpty;
        var plugins = DefaultPlugin<MemoryJournal>(config, "journal", defaultId: "inmem", hasStore)
            .WithFallback(DefaultPlugin<MemorySnapshotStore>(config, "snapshot-store", defaultId: "local", hasStore));
        if (!hasStore)
        {
            RefuseSectionsOnRaft(own.Root, path: "");
            return plugins;
        }

        return plugins.WithFallback(ConfigurationFactory.ParseString($$"""
            akka.persistence.raft.contact-points = [{{string.Join(", ", contactPoints.Select(address => $"\"{address}\""))}}]
            akka-raft.state-machines.persistence.client { cluster-id = "", dispatcher = {{Dispatchers.DefaultDispatcherId}} }
            """));
    }

    private static bool IsOnRaft(string pluginClass) => pluginClass.StartsWith($"{Package}.Plugins.", StringComparison.Ordinal);

    /// <summary>The actors of a namespace name their plugins, whose sections can have any path. They would never recover.</summary>
    private static void RefuseSectionsOnRaft(HoconValue section, string path)
    {
        foreach (var (key, value) in section.GetObject()?.Items ?? [])
        {
            if (key == "class" && value.GetString() is { } pluginClass && IsOnRaft(pluginClass))
            {
                throw new RaftConfigurationException(path + key, $"'{pluginClass}'", $"{NoStore}, or leave this section out");
            }

            RefuseSectionsOnRaft(value, $"{path}{key}.");
        }
    }

    /// <summary>
    /// Replaces any plugin but that on Raft. A database or a folder has threads of its own, and data from earlier runs. The plugins keep
    /// their ids, and so their event adapters.
    /// </summary>
    private static Config DefaultPlugin<TInMemory>(Config config, string kind, string defaultId, bool hasStore)
    {
        var key = $"akka.persistence.{kind}.plugin";
        var id = config.GetString(key) is { Length: > 0 } named ? named : $"akka.persistence.{kind}.{defaultId}";
        var ownClass = config.GetString($"{id}.class") ?? "";
        var isOnRaft = id == $"akka.persistence.{kind}.raft" || IsOnRaft(ownClass);
        if (isOnRaft && !hasStore)
        {
            throw new RaftConfigurationException(key, $"'{id}'", $"{NoStore}, or set it to akka.persistence.{kind}.inmem");
        }

        // A spec may derive a plugin that fails on purpose.
        var isInMemory = ownClass.Length > 0 && Type.GetType(ownClass)?.IsAssignableTo(typeof(TInMemory)) == true;
        return ConfigurationFactory.ParseString($"""
            {id}.class = "{(isOnRaft || isInMemory ? ownClass : SpecConfiguration.NameOf<TInMemory>())}"
            {id}.plugin-dispatcher = {Dispatchers.DefaultDispatcherId}
            """);
    }
}
