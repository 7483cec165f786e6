using System.Data.Common;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Server.Repair;
using AkkaRaft.Storage;

namespace AkkaRaft.Hosting;

/// <summary>Gets a hosted server's data directory ready: locks it, checks its journal, and fills it from a backup or a survivor.</summary>
internal sealed class HostedData(RaftServerOptions options, ActorSystem system, RaftSettings settings)
{
    private readonly ILoggingAdapter _log = Logging.GetLogger(system, typeof(HostedServer));

    private readonly HostedRepair? _repair = options is { Repair: true, Journal: { Files: not null } journal, DataDirectory: { } directory }
        ? new HostedRepair(system, settings, journal, directory)
        : null;

    private bool _isLocked;

    public IServerRepair? Repair => _repair;

    /// <summary>Whether a server has run here. After a repair it has, even if it has not received the data yet.</summary>
    private bool IsUsed => _repair?.KnownDamage is not null
        || (options.DataDirectory is { } directory && (DirectoryIdentity.ExistsIn(directory) || DataRepair.HasRunIn(directory)));

    /// <summary>Checks the data directory and the journal. Returns the failure if the database is only down for now, or null.</summary>
    public async Task<RaftJournalException?> PrepareAsync()
    {
        if (options is not { Journal: { } journal, DataDirectory: { } directory })
        {
            return null;
        }

        PrivateFiles.CreateDirectory(directory);
        Lock(directory);
        try
        {
            RequireFiles(journal, directory);
            journal.Prepare(system, settings.ServerId);
        }
        catch (RaftJournalException outage) when (outage.InnerException is DbException { IsTransient: true })
        {
            return outage;
        }
        catch (DataDamagedException damage) when (_repair is not null)
        {
            if (!await _repair.IsPossibleAsync().ConfigureAwait(false))
            {
                throw;
            }

            _repair.KnownDamage = damage;
        }

        if (PrivateFiles.RestrictDataDirectory(directory) is { } warning)
        {
            _log.Warning("{Warning}", warning);
        }

        return null;
    }

    /// <summary>Acts on <c>RestoreFrom</c> or <c>RecoverFrom</c>, if one is set.</summary>
    public Task FillIfAskedAsync(Func<IStateMachine> stateMachine) => options switch
    {
        { RestoreFrom.Length: > 0, RecoverFrom: { Length: > 0 } survivor } =>
            throw WrongSurvivor(survivor, $"{nameof(options.RestoreFrom)} is set too. Choose one of them"),
        { RestoreFrom: { Length: > 0 } backup } => RestoreAsync(stateMachine, backup),
        { RecoverFrom: { Length: > 0 } survivor } => RecoverAsync(stateMachine, Path.GetFullPath(survivor)),
        _ => Task.CompletedTask,
    };

    /// <summary>Names the directory's owner. Call it once the server has started, because the file says that the journal exists.</summary>
    public void WriteIdentity(int stateFormat)
    {
        if (options.DataDirectory is { } directory)
        {
            var identity = new DirectoryIdentity(DirectoryIdentity.LatestFormat, settings.ClusterId, settings.ServerId.Value)
            {
                StateFormat = stateFormat,
            };
            identity.WriteIfMissing(directory);
        }
    }

    /// <summary>Does the same for a server that starts after its host.</summary>
    public async Task WriteIdentityLaterAsync(Task started, int stateFormat)
    {
        // The server reports a failed start itself.
        await started.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            if (started.IsCompletedSuccessfully)
            {
                WriteIdentity(stateFormat);
            }
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            _log.Warning("{File} cannot be written. The next start tries again. {Why}", DirectoryIdentity.FileName, cause.Message);
        }
    }

    private static RaftConfigurationException WrongSurvivor(string survivor, string why) =>
        new($"{nameof(RaftServerOptions)}.{nameof(RaftServerOptions.RecoverFrom)}", $"'{survivor}'", why);

    private void Lock(string directory)
    {
        if (_isLocked)
        {
            return;
        }

        try
        {
            var held = DirectoryLock.Take(directory);
            system.RegisterOnTermination(() => Unlock(held));
            _isLocked = true;
        }
        catch (IOException cause)
        {
            throw new IOException($"The data directory {directory} cannot be locked. Each server needs its own. {cause.Message}", cause);
        }
    }

    private void Unlock(FileStream held)
    {
        using (held)
        {
            // A later host in this process would get a pooled connection to the old files, even if they have been moved.
            options.Journal?.Files?.ClosePool();
        }
    }

    /// <summary>A deleted journal would otherwise look like a new one.</summary>
    private void RequireFiles(RaftJournal journal, string directory)
    {
        if (journal.Files is not { } files || files.Exists(settings.ServerId.Value) || !DirectoryIdentity.ExistsIn(directory))
        {
            return;
        }

        var owner = DirectoryIdentity.Read(directory);
        if (owner.Cluster != settings.ClusterId || owner.Server != settings.ServerId.Value)
        {
            throw new RaftConfigurationException(
                "The data directory", $"'{directory}'", $"it belongs to the server '{owner.Server}' of the cluster '{owner.Cluster}'");
        }

        // After a repair, the other journal would stay behind as an older copy of this server.
        string[] journals = ["raft.db", Path.Combine("log", owner.Server), Path.Combine("raft-log", owner.Server)];
        var others = journals.Select(name => Path.Combine(directory, name)).Except(files.PathsOf(owner.Server));
        if (others.FirstOrDefault(Path.Exists) is { } other)
        {
            const string advice = "Select that one. To switch journals, give one server at a time an empty data directory, while a majority"
                + " of the others runs. If the other members have the same error, keep the files of all of them";
            throw new RaftConfigurationException("The data directory", $"'{directory}'", $"its journal is {other}. {advice}");
        }

        throw new DataDamagedException($"The journal {files.Location} is missing or empty, but the data directory is not new.");
    }

    private async Task RestoreAsync(Func<IStateMachine> stateMachine, string backup)
    {
        if (!IsUsed && await Raft.RestoreAsync(system, stateMachine, settings, backup).ConfigureAwait(false))
        {
            _log.Info("Restored the backup {Backup}. Start the other members with empty data directories.", backup);
        }
        else
        {
            _log.Info("The backup {Backup} is not restored, because this server has data.", backup);
        }
    }

    private async Task RecoverAsync(Func<IStateMachine> stateMachine, string path)
    {
        if (options is not { Journal: { Files: { } files } journal, DataDirectory: { } directory })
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
        var isOver = IsUsed && !Directory.Exists(path);
        if (!isOver && await Raft.RecoverAsync(system, stateMachine, settings, survivor).ConfigureAwait(false))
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
