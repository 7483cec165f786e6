using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Serialization;
using AkkaRaft.Persistence.Store;

namespace AkkaRaft.Persistence.Plugins;

/// <summary>Finds and checks all HOCON sections that use these plugins. Akka lets such a section have any path.</summary>
internal sealed partial class PluginSections
{
    private const string Shared = "akka.persistence.raft";
    private const string ServiceKey = $"{Shared}.service";
    private const string ClientTimeoutKey = $"akka-raft.state-machines.{RaftPersistence.Name}.client.timeout";
    private const string JournalFallback = "akka.persistence.journal-plugin-fallback";
    private const string SnapshotFallback = "akka.persistence.snapshot-store-plugin-fallback";
    private const string HowToAdd = "WithRaftPersistenceNamespace and RaftPersistence.NamespaceHocon add complete sections";

    /// <summary>The keys that Akka and Akka.Hosting read or write, although Akka's defaults do not have them.</summary>
    private static readonly string[] OtherKeys =
        ["event-adapters", "event-adapter-bindings", "max-concurrent-recoveries", "auto-initialize"];

    private readonly ExtendedActorSystem _system;
    private readonly Config _config;
    private readonly TimeSpan _clientTimeout;
    private readonly Dictionary<string, string> _namespaces = [];

    /// <exception cref="RaftConfigurationException">A setting is invalid.</exception>
    public PluginSections(ActorSystem system, TimeSpan clientTimeout)
    {
        _system = (ExtendedActorSystem)system;
        _config = system.Settings.Config.WithFallback(Akka.Persistence.Persistence.DefaultConfig());
        _clientTimeout = clientTimeout;
        RefuseUnknownKeys(Shared, KeysOf(RaftPersistence.Reference, Shared));
        var byClass = SectionsIn(_config.Root, "").ToLookup(section => section.Class, section => section.Id);
        List<string> journals = [.. byClass[typeof(RaftWriteJournal).FullName!]];
        AddPlugins(journals, RaftPersistence.JournalId, JournalFallback);
        AddPlugins(byClass[typeof(RaftSnapshotStore).FullName!], RaftPersistence.SnapshotStoreId, SnapshotFallback);
        journals.ForEach(RequireSameNamespaceForSnapshots);
        journals.ForEach(CheckRecoveryTimeout);
        foreach (var id in byClass[typeof(RaftReadJournalProvider).FullName!])
        {
            CheckReadJournal(id, journals);
        }
    }

    public static string? WhyInvalidName(string name) => ValidName().IsMatch(name) && name.Length <= StoreLimits.MaxNamespacePart
        ? null
        : $"1 to {StoreLimits.MaxNamespacePart} lower-case letters, digits and hyphens are expected";

    /// <summary>Returns the namespace of a journal or a snapshot store, with its service. Returns null for any other section.</summary>
    public string? NamespaceOf(string pluginId) => _namespaces.GetValueOrDefault(pluginId);

    [GeneratedRegex(@"^[a-z0-9-]+\z")]
    private static partial Regex ValidName();

    private static List<string> KeysOf(Config config, string section) => [.. config.GetValue(section).GetObject().Items.Keys];

    private static IEnumerable<(string Id, string Class)> SectionsIn(HoconValue parent, string prefix)
    {
        foreach (var (key, value) in parent.GetObject().Items.Where(item => item.Value.IsObject()))
        {
            if (value.GetChildObject("class")?.GetString() is { } type)
            {
                yield return (prefix + key, type.Split(',')[0].Trim());
            }

            foreach (var section in SectionsIn(value, $"{prefix}{key}."))
            {
                yield return section;
            }
        }
    }

    /// <summary>Adds all journals, or all snapshot stores.</summary>
    private void AddPlugins(IEnumerable<string> ids, string defaultId, string fallback)
    {
        var prefix = _config.GetString(ServiceKey) == "" ? "" : $"{NameAt(ServiceKey)}/";
        Dictionary<string, string> owners = [];

        // The default section comes first, so that an error names the copy.
        foreach (var id in ids.OrderBy(id => id != defaultId))
        {
            RefuseUnknownKeys(id, [.. KeysOf(RaftPersistence.Reference, defaultId), .. KeysOf(_config, fallback), .. OtherKeys]);

            // Akka's default for the breaker would let ten conflicts stop all actors.
            RequireKeys(id, "namespace", "circuit-breaker.max-failures", "circuit-breaker.call-timeout");
            RefuseUnknownKeys($"{id}.circuit-breaker", KeysOf(_config, $"{fallback}.circuit-breaker"));
            CheckSerializer($"{id}.serializer");
            RequireLonger($"{id}.circuit-breaker.call-timeout", ClientTimeoutKey, _clientTimeout);
            var name = NameAt($"{id}.namespace");
            if (!owners.TryAdd(name, id))
            {
                throw Wrong($"{id}.namespace", $"{owners[name]} has that namespace too. Give each section its own");
            }

            _namespaces[id] = prefix + name;
        }
    }

    /// <summary>If two services changed only their journals, they would recover from each other's snapshots.</summary>
    private void RequireSameNamespaceForSnapshots(string journal)
    {
        var snapshots = journal.Replace("journal", "snapshot-store", StringComparison.Ordinal);
        if (NamespaceOf(snapshots) is { } name && name != NamespaceOf(journal))
        {
            throw Wrong($"{snapshots}.namespace", $"it must equal {journal}.namespace. To keep services apart, set {ServiceKey} instead");
        }
    }

    /// <summary>Akka would silently use its default serializer instead of an unknown one.</summary>
    private void CheckSerializer(string key)
    {
        var name = _config.GetString(key);
        if (string.IsNullOrEmpty(name) || KeysOf(_config, "akka.actor.serializers").Contains(name))
        {
            return;
        }

        var inCode = _system.Settings.Setup.Get<SerializationSetup>();
        if (!inCode.HasValue || !inCode.Value.CreateSerializers(_system).Any(serializer => serializer.Alias == name))
        {
            throw Wrong(key, "a name from akka.actor.serializers or from WithCustomSerializer is expected");
        }
    }

    private void CheckRecoveryTimeout(string journal)
    {
        var ownKey = $"{journal}.recovery-event-timeout";
        var breakerKey = $"{journal}.circuit-breaker.call-timeout";
        RequireLonger(_config.HasPath(ownKey) ? ownKey : $"{JournalFallback}.recovery-event-timeout", breakerKey, TimeAt(breakerKey));
    }

    private void CheckReadJournal(string id, List<string> journals)
    {
        RefuseUnknownKeys(id, KeysOf(RaftPersistence.Reference, RaftReadJournal.Identifier));
        RequireKeys(id, "write-plugin", "refresh-interval");
        TimeAt($"{id}.refresh-interval");
        if (!journals.Contains(_config.GetString($"{id}.write-plugin")))
        {
            throw Wrong($"{id}.write-plugin", $"a journal on Raft is expected: {string.Join(", ", journals)}");
        }
    }

    private void RefuseUnknownKeys(string section, List<string> known)
    {
        if (KeysOf(_config, section).Except(known).FirstOrDefault() is not { } unknown)
        {
            return;
        }

        var why = RaftPersistence.Reference.HasPath($"{Shared}.{unknown}")
            ? $"all sections of an actor system share that setting. Set {Shared}.{unknown} instead"
            : $"this section has no such setting. It takes {string.Join(", ", known.Distinct().Order(StringComparer.Ordinal))}";
        throw new RaftConfigurationException($"{section}.{unknown}", "set", why);
    }

    private void RequireKeys(string section, params string[] keys)
    {
        if (Array.Find(keys, key => !_config.HasPath($"{section}.{key}")) is { } missing)
        {
            var why = $"each section needs its own {string.Join(", ", keys)}. {HowToAdd}";
            throw new RaftConfigurationException($"{section}.{missing}", "missing", why);
        }
    }

    /// <summary>Each timeout must end before the one around it. Otherwise an actor stops during a failover, or without a reason.</summary>
    private void RequireLonger(string key, string innerKey, TimeSpan inner)
    {
        if (TimeAt(key) <= inner)
        {
            throw new RaftConfigurationException(
                key, _config.GetString(key), $"it must be longer than {innerKey}, which is {inner.TotalSeconds}s");
        }
    }

    private string NameAt(string key)
    {
        var name = _config.GetString(key) ?? "";
        return WhyInvalidName(name) is { } why ? throw Wrong(key, why) : name;
    }

    private TimeSpan TimeAt(string key)
    {
        const string expected = "a positive duration such as 25s is expected";
        try
        {
            var time = _config.GetTimeSpan(key, allowInfinite: false);
            return time > TimeSpan.Zero ? time : throw Wrong(key, expected);
        }
        catch (Exception cause) when (cause is FormatException or OverflowException or ArgumentException)
        {
            throw Wrong(key, expected, cause);
        }
    }

    private RaftConfigurationException Wrong(string key, string why, Exception? cause = null) =>
        new(key, _config.GetString(key) is { } text ? $"'{text}'" : "not a string", why, cause);
}
