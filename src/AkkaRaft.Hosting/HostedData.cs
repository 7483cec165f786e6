using Akka.Actor;
using Akka.Event;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Replay;

namespace AkkaRaft.Hosting;

/// <summary>Fills a hosted server's empty journal from a backup or from a survivor's data.</summary>
/// <param name="options">The server's options.</param>
/// <param name="system">The host's actor system.</param>
/// <param name="settings">The server's settings.</param>
/// <param name="repair">The repair of the opened directory. Null in a test whose server has none.</param>
internal sealed class HostedData(RaftServerOptions options, ActorSystem system, RaftSettings settings, DataRepair? repair)
{
    private const string UpToName = $"{nameof(RaftServerOptions)}.{nameof(RaftServerOptions.RestoreUpTo)}";

    private readonly BoundedLog _log = BoundedLog.For(system, typeof(HostedServer));

    private bool IsUsed => repair is { IsUsed: true };

    /// <summary>Acts on <c>RestoreFrom</c> or <c>RecoverFrom</c>, if one is set.</summary>
    public Task FillIfAskedAsync(Func<IStateMachine> stateMachine) => options switch
    {
        { RestoreFrom.Length: > 0, RecoverFrom: { Length: > 0 } survivor } =>
            throw WrongSurvivor(survivor, $"{nameof(options.RestoreFrom)} is set too. Choose one of them"),
        { RestoreFrom: { Length: > 0 } backup } => RestoreAsync(stateMachine, backup),
        { RestoreUpTo: { Length: > 0 } point } =>
            throw new RaftConfigurationException(UpToName, $"'{point}'", $"it needs {nameof(options.RestoreFrom)}. Set both or neither"),
        { RecoverFrom: { Length: > 0 } survivor } => RecoverAsync(stateMachine, Path.GetFullPath(survivor)),
        _ => Task.CompletedTask,
    };

    private static RaftConfigurationException WrongSurvivor(string survivor, string why) =>
        new($"{nameof(RaftServerOptions)}.{nameof(RaftServerOptions.RecoverFrom)}", $"'{survivor}'", why);

    private async Task RestoreAsync(Func<IStateMachine> stateMachine, string backup)
    {
        var point = ReplayPoint.Of(options.RestoreUpTo, UpToName);
        if (await Raft.RestoreAsync(system, stateMachine, settings, backup, options.HoldAfterRestore, point, repair).ConfigureAwait(false))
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
        if (options is not { Journal: { Files: { } files } journal, DataDirectory: { } directory })
        {
            throw WrongSurvivor(
                path, "that needs UseSqlite or UseFileJournal. For another journal, use Raft.RecoverAsync or akkaraft recover");
        }

        if (Path.GetRelativePath(directory, path) == ".")
        {
            throw WrongSurvivor(path, "that is this server's own data directory. Rename it, and specify its new name");
        }

        // The survivor's files are read from a copy, so the plugin's settings are not used.
        var oldJournal = new RaftJournal(journal.Plugin, journal.Settings, journal.Defaults) { Files = files.In(path) };
        var survivor = new RaftServerOptions().UseJournal(oldJournal, path);
        var isOver = IsUsed && !Directory.Exists(path);
        if (!isOver && await Raft.RecoverAsync(system, stateMachine, settings, survivor, options.HoldAfterRestore).ConfigureAwait(false))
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
