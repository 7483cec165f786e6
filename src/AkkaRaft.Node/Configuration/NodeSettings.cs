using Akka.Configuration;
using Akka.Persistence.Sql;
using AkkaRaft.Journal.Files;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Dashboard;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Node.Storage;
using AkkaRaft.Node.Tls;
using AkkaRaft.Settings;

namespace AkkaRaft.Node.Configuration;

/// <summary>A node's checked configuration with all defaults, and the settings of its Raft server.</summary>
internal sealed record NodeSettings(Config Config, RaftSettings Server)
{
    private const string DataKey = "data-directory";
    private const string DataPath = "akkaraft." + DataKey;

    /// <exception cref="NodeConfigurationException">A setting is invalid. The message names its file and line.</exception>
    public static NodeSettings Load(NodeConfiguration file)
    {
        try
        {
            var config = NodeRemoting.AddTo(file.Config).WithKeyValue()
                .WithFallback(SqlPersistence.DefaultConfiguration)
                .WithFallback(RaftLogJournal.DefaultConfig);
            CheckOwnSections(config);
            RequireStaticDiscovery(config);
            config = SystemConfig.WithFullAddresses(config, ContactPoint.SystemName);
            var server = RaftSettings.From(config);
            CheckStorage(config);
            return new NodeSettings(NodeStorage.WithDurableCommits(config), server);
        }
        catch (Exception failure) when (failure is ConfigurationException or RaftConfigurationException)
        {
            // Akka's exception has no property for the key, but its message starts with it.
            var key = (failure as RaftConfigurationException)?.Key ?? failure.Message.Split(' ')[0];
            throw new NodeConfigurationException($"{file.PlaceOf(key)}: {failure.Message}", failure);
        }
    }

    private static void CheckOwnSections(Config config)
    {
        RefuseMisspelt(
            config, "akkaraft",
            [DataKey, NodeRemoting.Key, HttpSettings.Key, OtlpSettings.Key, NodeObserver.Key, NodeRepair.Key, EtcdSettings.Key,
                ConfiguredLimits.Key]);
        RefuseMisspelt(config, RaftLogJournalSettings.Plugin, KeysOf(RaftLogJournal.DefaultConfig, RaftLogJournalSettings.Plugin));

        // Reading a section checks it. Do that now, so that a mistake is reported before anything starts.
        NodeTls.FilesIn(config);
        HttpSettings.In(config);
        EtcdSettings.In(config);
        OtlpSettings.In(config);
        ConfiguredLimits.In(config);
        NodeSection.Check(config, $"akkaraft.{NodeObserver.Key}", "pipe");
    }

    private static void RequireStaticDiscovery(Config config)
    {
        var discovery = config.GetString("akka-raft.discovery");
        if (discovery != "static")
        {
            throw new RaftConfigurationException(
                "akka-raft.discovery", $"'{discovery}'", "static is expected: akkaraft reads member addresses from the node's file");
        }
    }

    private static void CheckStorage(Config config)
    {
        if (string.IsNullOrEmpty(config.GetString(DataPath)))
        {
            var found = config.HasPath(DataPath) ? "empty" : "missing";
            throw new RaftConfigurationException(DataPath, found, "the path of a folder is expected");
        }

        if (NodeStorage.PluginOf(config) == RaftLogJournalSettings.Plugin)
        {
            RaftLogStorage.SettingsOf(config);
        }
    }

    /// <summary>Rejects likely typos of known keys. Other unknown keys are allowed: substitutions or plugins may use them.</summary>
    private static void RefuseMisspelt(Config config, string section, IReadOnlyList<string> known)
    {
        foreach (var key in KeysOf(config, section).Except(known))
        {
            // Allow an edit distance of only 1 for short keys, because two edits can turn them into unrelated words.
            if (known.FirstOrDefault(each => SettingsChecks.Distance(each, key) <= (each.Length > 4 ? 2 : 1)) is { } nearest)
            {
                throw new RaftConfigurationException($"{section}.{key}", $"The closest match is {section}.{nearest}.");
            }
        }
    }

    private static IReadOnlyList<string> KeysOf(Config config, string section) =>
        config.GetValue(section)?.GetObject()?.Items.Keys.ToList() ?? [];
}
