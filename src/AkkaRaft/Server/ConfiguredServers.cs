using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Settings;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>Carries the journals that HOCON selects from <see cref="Raft.CreateSetup"/> to <c>Raft.Start</c>.</summary>
internal sealed class ConfiguredServers : Setup
{
    private const string HowToRead =
        "Create the actor system with ActorSystem.Create(name, Raft.CreateSetup(config)). In Akka.Hosting, call WithRaft instead";

    /// <summary>The journals, by the key of their data directory.</summary>
    private readonly Dictionary<string, RaftJournal> _journals = [];

    /// <summary>An application may create one system after another from the same setup.</summary>
    private readonly ConditionalWeakTable<ActorSystem, ConcurrentDictionary<string, ConfiguredServer>> _servers = [];

    /// <summary>The defaults of an actor system that runs a server.</summary>
    public static Config Defaults =>
        DefaultValue.Mark(ConfigurationFactory.FromResource<Raft>("AkkaRaft.server-system.conf")).WithFallback(Raft.DefaultConfig);

    /// <summary>Returns a system's setup. The program has no persistent actors, so its server always uses the default journal.</summary>
    public static ActorSystemSetup SetupOf(Config config, IEnumerable<Setup> others, bool isProgram = false)
    {
        KeyChecks.RefuseUnknownKeys(config);
        var servers = new ConfiguredServers();

        // The last setup of a type wins, so the application's own filter replaces this one.
        List<Setup> setups = [new LogFilterBuilder().Add(new RepeatedRemotingFilter()).Build(), .. others, servers];
        var whole = EventLoopRemoting.IsMissingIn(config) ? config.WithEventLoop() : config;
        foreach (var name in NamesIn(config))
        {
            var journal = isProgram ? NodeJournal.Of(config, name) : NodeJournal.NextToApplication(config, name);
            servers.Add(name, journal);
            whole = NodeJournal.AddTo(whole, journal, name);
            if (journal.SetupFor(setups) is { } connections)
            {
                setups.Add(connections);
            }
        }

        if (NodeTls.SetupIn(config) is { } tls)
        {
            whole = whole.WithFallback(TlsTransportSetup.Settings);
            setups.AddRange([tls, tls.Certificates]);
        }

        whole = whole.WithFallback(Defaults);
        AkkaChecks.Check(whole);
        EventLoopRemoting.Check(whole);
        setups.Add(BootstrapSetup.Create().WithConfig(whole));
        return setups.Aggregate(ActorSystemSetup.Empty, (all, setup) => all.And(setup));
    }

    /// <summary>Returns a server of the system, or null if its setup has no data directory for that name.</summary>
    public static ConfiguredServer? Find(ActorSystem system, string? name)
    {
        var key = NodeJournal.DirectoryKey(name);
        if (system.Settings.Setup.Get<ConfiguredServers>() is not { HasValue: true, Value: var setup }
            || !setup._journals.TryGetValue(key, out var journal))
        {
            return null;
        }

        var path = NodeJournal.DirectoryIn(system.Settings.Config, name);
        return setup._servers.GetOrCreateValue(system).GetOrAdd(key, _ => new ConfiguredServer(system, new ServerHealth(), journal, path));
    }

    /// <summary>Returns the server to start. Only in a test may it lack a data directory.</summary>
    /// <exception cref="RaftConfigurationException">The system was created without the setup that its HOCON needs.</exception>
    public static ConfiguredServer Require(ActorSystem system, string? name)
    {
        NodeTls.Check(system, isServer: true, HowToRead);
        if (Find(system, name) is { } server)
        {
            return server;
        }

        NodeJournal.RefuseMissingDirectory(system.Settings.Config, name, HowToRead);
        return new ConfiguredServer(system, new ServerHealth(), journal: null, path: null);
    }

    /// <summary>The state machines that have a data directory; null stands for the default one.</summary>
    private static IEnumerable<string?> NamesIn(Config config)
    {
        string?[] names = [null, .. KeyChecks.KeysOf(config, NamedSettings.Sections)];
        return names.Where(name => NodeJournal.DirectoryIn(config, name) is not null);
    }

    private void Add(string? name, RaftJournal journal)
    {
        if (_journals.Values.Any(other => other.Plugin == journal.Plugin || journal.SharesStorageWith(other)))
        {
            throw new RaftConfigurationException(
                $"{NamedSettings.SectionOf(name)}.journal-plugin-id", $"'{journal.Plugin}'",
                "another state machine has the same journal. Give each a section and a database of its own");
        }

        _journals[NodeJournal.DirectoryKey(name)] = journal;
    }
}
