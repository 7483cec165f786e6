using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace AkkaRaft.Journal;

/// <summary>A journal plugin that only the Raft server uses. Each journal package provides one.</summary>
internal class RaftJournal(string plugin, Config settings, Config defaults)
{
    protected const string SqlPlugin = "akka.persistence.journal.raft-sql";

    public static Config SqlDefaults => ConfigurationFactory.FromResource("AkkaRaft.sql-journal.conf", typeof(RaftJournal).Assembly);

    public string Plugin => plugin;

    /// <summary>These take precedence over the application's HOCON; <see cref="Defaults"/> do not.</summary>
    public Config Settings => settings;

    public Config Defaults => defaults;

    /// <summary>A setup that the actor system needs in addition to those that it has.</summary>
    public virtual Setup? SetupFor(IEnumerable<Setup> existing) => null;

    /// <summary>Checks the journal before the server starts.</summary>
    /// <returns>Null unless something must be held while the server runs.</returns>
    public virtual Task<IOpenJournal?> OpenAsync(ActorSystem system, ServerId server, CancellationToken cancellation) =>
        Task.FromResult<IOpenJournal?>(null);
}

internal interface IOpenJournal : IAsyncDisposable
{
    /// <summary>Fails when it is no longer safe to write to the journal.</summary>
    Task Refusal { get; }
}
