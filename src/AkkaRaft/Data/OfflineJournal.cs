using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using AkkaRaft.Journal;

namespace AkkaRaft.Data;

/// <summary>A separate actor system, in which <see cref="JournalAccess"/> can open a journal without a Raft server.</summary>
internal sealed class OfflineJournal : IAsyncDisposable
{
    private static readonly Config Local =
        ConfigurationFactory.ParseString("akka { actor.provider = local, loggers = [], loglevel = OFF, stdout-loglevel = OFF }");

    // Disable the JSON serializer, so that a record written by another program cannot load arbitrary types.
    private static readonly Config InspectionDefaults = ConfigurationFactory
        .ParseString("""akka.actor.serializers.json = "AkkaRaft.Wire.RefusedJsonSerializer, AkkaRaft" """)
        .WithFallback(Raft.DefaultConfig);

    public OfflineJournal(Config config, IEnumerable<Setup> setups)
    {
        var bootstrap = BootstrapSetup.Create().WithConfig(Local.WithFallback(config));
        System = ActorSystem.Create("journal", ActorSystemSetup.Create([bootstrap, .. setups]));
    }

    public ActorSystem System { get; }

    /// <summary>
    /// Creates the system for an inspection. It turns off Akka's replay filter, which on a failure would discard the readable records in
    /// its buffer.
    /// </summary>
    public static OfflineJournal ToInspect(JournalCopy source, Config more)
    {
        var config = ConfigurationFactory.ParseString($"{source.Plugin}.replay-filter.mode = off")
            .WithFallback(source.Settings).WithFallback(more).WithFallback(InspectionDefaults);
        return new OfflineJournal(config, source.Setups);
    }

    public async ValueTask DisposeAsync() => await System.Terminate().ConfigureAwait(false);
}
