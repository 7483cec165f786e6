using Akka.Actor.Setup;
using Akka.Configuration;
using AkkaRaft.Data;
using AkkaRaft.Journal.Files;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Wire;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Settings;
using AkkaRaft.Transport;

namespace AkkaRaft.Node.Configuration;

/// <summary>A node's checked configuration with all defaults, the settings of its Raft server, and its journal.</summary>
internal sealed record NodeSettings(Config Config, RaftSettings Server, RaftJournal Journal)
{
    public const string DashboardKey = "dashboard";

    /// <summary>
    /// The program handles the signals, because its etcd API must stop before its server. The server has stopped by the time of Akka's
    /// phase, so that timeout is not meant to limit it.
    /// </summary>
    private static readonly Config OwnShutdown = ConfigurationFactory.ParseString(
        "akka.coordinated-shutdown { run-by-clr-shutdown-hook = off, phases.before-actor-system-terminate.timeout = 1h }");

    /// <summary>The configuration for <see cref="Raft.CreateSetup"/>, which adds the journal itself.</summary>
    public Config ForSetup { get; private init; } = Config;

    /// <summary>What the journal adds to an actor system that only fills it.</summary>
    public IReadOnlyList<Setup> Setups => Journal.SetupFor([]) is { } setup ? [setup] : [];

    /// <exception cref="RaftConfigurationException">A setting is invalid. The message names its file and line.</exception>
    public static NodeSettings Load(NodeConfiguration file)
    {
        // These checks come last, because the others say more about a key that both refuse.
        var node = Read(file);
        KeyChecks.RefuseUnread(file);
        return node;
    }

    private static NodeSettings Read(NodeConfiguration file)
    {
        try
        {
            KeyChecks.RefuseUnknownKeys(file.Config);
            var own = NodeRemoting.AddTo(file.Config).WithRaftGuards().WithKeyValue()
                .WithFallback(FileJournal.DefaultConfig)
                .WithFallback(OwnShutdown);
            CheckOwnSections(own);
            RequireDataDirectory(own);
            var journal = NodeJournal.Of(own);
            var config = NodeJournal.AddTo(own, journal);
            CheckJournal(config, journal);
            AkkaChecks.Check(config);
            NodeRemoting.Check(config);
            RequireStaticDiscovery(config);
            config = SystemConfig.WithFullAddresses(config, ContactPoint.SystemName);
            return new NodeSettings(config, RaftSettings.From(config), journal) { ForSetup = own };
        }
        catch (RaftConfigurationException failure)
        {
            throw file.WithPlaces(failure);
        }
        catch (ConfigurationException failure)
        {
            // Akka's exception has no property for the key, but its message starts with it.
            throw new RaftConfigurationException($"{file.PlaceOf(failure.Message.Split(' ')[0])}: {failure.Message}", failure);
        }
    }

    /// <summary>Locks the node's data directory. See <see cref="DataDirectory.Lock"/>.</summary>
    public DataDirectory LockDirectory()
    {
        var owner = DirectoryIdentity.Of(Server, StoreSnapshot.Format);
        return DataDirectory.Lock(NodeJournal.DirectoryIn(Config)!, Journal, owner, TextOutput.Note);
    }

    private static void CheckOwnSections(Config config)
    {
        KeyChecks.RefuseMisspelt(config, "akkaraft", KeyChecks.ProgramKeys);
        KeyChecks.RefuseMisspelt(
            config, FileJournalSettings.Plugin, KeyChecks.KeysOf(FileJournal.DefaultConfig, FileJournalSettings.Plugin));

        // Reading a section checks it. Do that now, so that a mistake is reported before anything starts.
        CheckTls(config);
        HttpSettings.In(config);
        EtcdSettings.In(config);
        OtlpSettings.In(config);
        ConfiguredLimits.In(config);
        NodeSection.Check(config, $"akkaraft.{DashboardKey}", "pipe");
    }

    private static void CheckTls(Config config)
    {
        if (NodeTls.FilesIn(config) is null && RemotePort.HasTls(config))
        {
            const string expected = $"{NodeTls.Section} must then name the files, as in hocon/tls.conf";
            throw new RaftConfigurationException(RemotePort.TlsKey, "on", expected);
        }
    }

    private static void CheckJournal(Config config, RaftJournal journal)
    {
        if (journal is FilesRaftJournal)
        {
            FileJournalSettings.Of(config.GetConfig(journal.Plugin));
        }

        // The program has no drivers for other databases.
        if (journal is { Plugin: NodeJournal.SqlPlugin, Settings.IsEmpty: true })
        {
            throw new SettingsReader(config).Wrong($"{journal.Plugin}.provider-name", "SQLite.MS or PostgreSQL.15 is expected");
        }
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

    private static void RequireDataDirectory(Config config)
    {
        if (NodeJournal.DirectoryIn(config) is null)
        {
            throw new RaftConfigurationException(NodeJournal.DirectoryKey(name: null), "empty", "the path of a folder is expected");
        }
    }
}
