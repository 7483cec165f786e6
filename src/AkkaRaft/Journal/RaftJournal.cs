using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace AkkaRaft.Journal;

/// <summary>A journal plugin that only the Raft server uses. Each journal package provides one.</summary>
internal class RaftJournal(string plugin, Config settings, Config defaults)
{
    public const string SqlPlugin = "akka.persistence.journal.raft-sql";

    public static Config SqlDefaults => ConfigurationFactory.FromResource("AkkaRaft.sql-journal.conf", typeof(RaftJournal).Assembly);

    public string Plugin => plugin;

    /// <summary>Settings that override the application's HOCON, unlike <see cref="Defaults"/>.</summary>
    public Config Settings => settings;

    public Config Defaults => defaults;

    /// <summary>Returns an additional actor system setup that the journal needs, or null.</summary>
    public virtual Setup? SetupFor(IEnumerable<Setup> existing) => null;

    /// <summary>Checks the journal before the server starts.</summary>
    public virtual void Prepare(ActorSystem system, ServerId server)
    {
    }

    /// <summary>Returns the id of the journal plugin, or of its <c>direct</c> subsection if <c>direct-writes</c> is on.</summary>
    public static string WriterOf(ActorSystem system, RaftSettings server)
    {
        var config = system.Settings.Config;
        var id = server.JournalPluginId.Length > 0 ? server.JournalPluginId : config.GetString("akka.persistence.journal.plugin");
        return config.HasPath($"{id}.direct") && config.GetBoolean($"{id}.direct-writes") ? $"{id}.direct" : server.JournalPluginId;
    }

    public static Config SqlSettings(string provider, string connectionString, bool createsTables = false) => new HoconLines()
        .Add($"{SqlPlugin}.provider-name", provider).Add($"{SqlPlugin}.connection-string", connectionString)
        .Add($"{SqlPlugin}.auto-initialize", createsTables).ToConfig();
}
