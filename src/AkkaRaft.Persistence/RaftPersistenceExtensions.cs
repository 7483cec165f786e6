using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Persistence.Plugins;
using AkkaRaft.Persistence.Store;

namespace AkkaRaft.Persistence;

/// <summary>Adds Akka.Persistence on Raft to Akka.Hosting.</summary>
public static class RaftPersistenceExtensions
{
    /// <summary>
    /// Runs a server of the store in this host, and adds the journal, the snapshot store and <see cref="RaftReadJournal"/>. Call it on
    /// three or five nodes. The server is a state machine named <c>persistence</c>, with its rows on disk.
    /// </summary>
    /// <param name="akka">The system's builder.</param>
    /// <param name="configure">
    /// Sets the server's options. It must choose where the log is kept, preferably with <c>UseFileJournal</c>.
    /// </param>
    /// <param name="journalBuilder">Adds event adapters, or Akka's health check of the journal.</param>
    /// <param name="isDefaultPlugin">Whether actors that name no plugins use these.</param>
    /// <remarks>If a setting is invalid, starting the host throws <see cref="RaftStartException"/>.</remarks>
    public static AkkaConfigurationBuilder WithRaftPersistence(
        this AkkaConfigurationBuilder akka,
        Action<RaftServerOptions> configure,
        Action<AkkaPersistenceJournalBuilder>? journalBuilder = null,
        bool isDefaultPlugin = true)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(configure);

        // A journal only grows, so its rows would fill the memory. The application can call this again, with a larger cache.
        akka.WithRaft(RaftPersistence.Name, _ => new PersistenceStore(), raft => configure(raft.UseStateOnDisk()));
        return AddPlugins(akka, journalBuilder, isDefaultPlugin);
    }

    /// <summary>
    /// Adds the journal, the snapshot store and <see cref="RaftReadJournal"/> to a host without a server. The host needs remoting.
    /// </summary>
    /// <param name="akka">The system's builder.</param>
    /// <param name="configure">
    /// Sets the contact points, unless HOCON has them or the servers are found through Akka.Cluster. Those of the host's default client
    /// are not inherited, because it may belong to other servers.
    /// </param>
    /// <param name="journalBuilder">Adds event adapters, or Akka's health check of the journal.</param>
    /// <param name="isDefaultPlugin">Whether actors that name no plugins use these.</param>
    /// <remarks>If a setting is invalid, starting the host throws <see cref="RaftStartException"/>.</remarks>
    public static AkkaConfigurationBuilder WithRaftPersistenceClient(
        this AkkaConfigurationBuilder akka,
        Action<RaftClientOptions> configure,
        Action<AkkaPersistenceJournalBuilder>? journalBuilder = null,
        bool isDefaultPlugin = true)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(configure);
        akka.WithRaftClient(RaftPersistence.Name, client =>
        {
            configure(client);
            ShareContactPoints(akka, client);
        });
        return AddPlugins(akka, journalBuilder, isDefaultPlugin);
    }

    /// <summary>
    /// Adds a journal, a snapshot store and a read journal whose data is separate from that of all others. The host also needs
    /// <see cref="WithRaftPersistence"/> or <see cref="WithRaftPersistenceClient"/>. <see cref="RaftPersistence.NamespaceHocon"/> has the
    /// ids of the plugins.
    /// </summary>
    /// <param name="akka">The system's builder.</param>
    /// <param name="name">The permanent name: up to 32 lower-case letters, digits and hyphens.</param>
    /// <param name="journalBuilder">Adds event adapters, or Akka's health check of the journal.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static AkkaConfigurationBuilder WithRaftPersistenceNamespace(
        this AkkaConfigurationBuilder akka, string name, Action<AkkaPersistenceJournalBuilder>? journalBuilder = null)
    {
        ArgumentNullException.ThrowIfNull(akka);
        return akka
            .WithRaftDefaults(RaftPersistence.NamespaceHocon(name))
            .WithJournal(new PluginOptions($"{name}-raft"), journalBuilder)
            .WithRaftStartCheck(system => RaftPersistence.Get(system));
    }

    /// <summary>A plugin sees only HOCON, and the client's health check sees only the options. Both must reach the same servers.</summary>
    private static void ShareContactPoints(AkkaConfigurationBuilder akka, RaftClientOptions client)
    {
        if (client.ContactPoints.Count > 0)
        {
            var addresses = string.Join(", ", client.ContactPoints.Select(address => address.ToHocon()));
            akka.AddHocon($"{RaftPersistence.ContactPointsKey} = [{addresses}]", HoconAddMode.Prepend);
            return;
        }

        akka.WithRaftStartCheck(system =>
        {
            foreach (var address in RaftPersistence.ContactPointsIn(system.Settings.Config))
            {
                client.ContactPoints.Add(address);
            }
        });
    }

    private static AkkaConfigurationBuilder AddPlugins(
        AkkaConfigurationBuilder akka, Action<AkkaPersistenceJournalBuilder>? journalBuilder, bool isDefaultPlugin)
    {
        if (isDefaultPlugin)
        {
            // Prepend these. As defaults, they would give way to Akka's own default, which is a journal in memory.
            var plugins = ConfigurationFactory.ParseString(
                $"""
                akka.persistence.journal.plugin = "{RaftPersistence.JournalId}"
                akka.persistence.snapshot-store.plugin = "{RaftPersistence.SnapshotStoreId}"
                """);
            akka.AddHocon(plugins, HoconAddMode.Prepend);
        }

        return akka
            .WithRaftDefaults(RaftPersistence.Reference)
            .WithJournal(new PluginOptions("raft"), journalBuilder)
            .WithRaftStartCheck(system => RaftPersistence.Get(system));
    }
}
