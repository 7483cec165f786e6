using Akka.Actor;
using Akka.Event;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Storage;

namespace AkkaRaft.Hosting;

/// <summary>Gets a hosted server's data directory ready: locks it, checks its journal, and fills it from a backup or a survivor.</summary>
internal sealed class HostedData
{
    private readonly RaftServerOptions _options;
    private readonly ActorSystem _system;
    private readonly RaftSettings _settings;
    private readonly BoundedLog _log;

    /// <summary>Locks the directory until the actor system ends.</summary>
    public HostedData(RaftServerOptions options, ActorSystem system, RaftSettings settings, int stateFormat)
    {
        _options = options;
        _system = system;
        _settings = settings;
        _log = BoundedLog.For(system, typeof(HostedServer));
        if (options is { Journal: { } journal, DataDirectory: { } path })
        {
            Directory = Lock(system, path, journal, DirectoryIdentity.Of(settings, stateFormat));
            Repair = new ServerRepair(Directory, settings, options.Repair);
        }
    }

    /// <summary>The locked data directory; null if HOCON selects the journal.</summary>
    public DataDirectory? Directory { get; }

    public DataRepair? Repair { get; }

    private bool IsUsed => Repair?.KnownDamage is not null || Directory is { IsUsed: true };

    /// <summary>Locks the directory of a server or a region until the actor system ends.</summary>
    public static DataDirectory Lock(ActorSystem system, string path, RaftJournal journal, DirectoryIdentity owner)
    {
        journal.CheckSetup(system);
        var directory = DataDirectory.Lock(path, journal, owner, WarningsOf(system));
        var closed = new TaskCompletionSource<Akka.Done>(TaskCreationOptions.RunContinuationsAsynchronously);
        system.OnTermination(() =>
        {
            directory.Dispose();
            closed.SetResult(Akka.Done.Instance);
        });

        // Akka waits only for the last callback, which may be the application's. A stopped host must have closed its journal too.
        if (system.Settings.CoordinatedShutdownTerminateActorSystem)
        {
            CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseActorSystemTerminate, "akka-raft-data", () => closed.Task);
        }

        return directory;
    }

    /// <inheritdoc cref="DataRepair.OpenJournalAsync" />
    public Task OpenJournalAsync(Action<string> onWaiting, CancellationToken cancellation) =>
        Repair?.OpenJournalAsync(_system.Settings.Config, onWaiting, cancellation) ?? Task.CompletedTask;

    /// <summary>Acts on <c>RestoreFrom</c> or <c>RecoverFrom</c>, if one is set.</summary>
    public Task FillIfAskedAsync(Func<IStateMachine> stateMachine) => _options switch
    {
        { RestoreFrom.Length: > 0, RecoverFrom: { Length: > 0 } survivor } =>
            throw WrongSurvivor(survivor, $"{nameof(_options.RestoreFrom)} is set too. Choose one of them"),
        { RestoreFrom: { Length: > 0 } backup } => RestoreAsync(stateMachine, backup),
        { RecoverFrom: { Length: > 0 } survivor } => RecoverAsync(stateMachine, Path.GetFullPath(survivor)),
        _ => Task.CompletedTask,
    };

    private static RaftConfigurationException WrongSurvivor(string survivor, string why) =>
        new($"{nameof(RaftServerOptions)}.{nameof(RaftServerOptions.RecoverFrom)}", $"'{survivor}'", why);

    private static Action<string> WarningsOf(ActorSystem system) =>
        line => BoundedLog.For(system, typeof(HostedServer)).Warning("{Warning}", line);

    private async Task RestoreAsync(Func<IStateMachine> stateMachine, string backup)
    {
        if (!IsUsed && await Raft.RestoreAsync(_system, stateMachine, _settings, backup).ConfigureAwait(false))
        {
            _log.Info("Restored the backup {Backup}. Start the other members with empty data directories.", backup);
        }
        else
        {
            _log.Info("The backup {Backup} is not restored, because this server has run before. A restore needs a new directory.", backup);
        }
    }

    private async Task RecoverAsync(Func<IStateMachine> stateMachine, string path)
    {
        if (_options is not { Journal: { Files: { } files } journal, DataDirectory: { } directory })
        {
            throw WrongSurvivor(path, "that needs UseSqlite or UseRaftLog. For another journal, use Raft.RecoverAsync or akkaraft recover");
        }

        if (Path.GetRelativePath(directory, path) == ".")
        {
            throw WrongSurvivor(path, "that is this server's own data directory. Rename it, and specify its new name");
        }

        // The survivor's files are read from a copy, so the plugin's settings are not used.
        var oldJournal = new RaftJournal(journal.Plugin, journal.Settings, journal.Defaults) { Files = files.In(path) };
        var survivor = new RaftServerOptions().UseJournal(oldJournal, path);
        var isOver = IsUsed && !System.IO.Directory.Exists(path);
        if (!isOver && await Raft.RecoverAsync(_system, stateMachine, _settings, survivor).ConfigureAwait(false))
        {
            _log.Warning(
                "Recovered the cluster from {Survivor}. Later writes are lost. Start the other members with empty data directories.", path);
        }
        else
        {
            _log.Info("{Survivor} is not used, because a recovery runs only once. You can remove RecoverFrom.", path);
        }
    }
}
