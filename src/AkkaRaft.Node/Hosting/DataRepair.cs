using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.Journal;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Tls;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Node.Hosting;

/// <summary>
/// Repairs a node whose journal or snapshots are damaged: once a majority of the voters confirms that it has the cluster's data, the damaged files
/// are renamed, and the node starts without data and gets them from the others. Nothing is deleted.
/// </summary>
internal sealed class DataRepair(Config config, RaftSettings settings, Func<TlsIdentity?> identity)
{
    public const string Key = "repair";
    private const string Mark = ".damaged-";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private bool _othersHaveData;

    private IReadOnlyList<string> Others =>
        [.. settings.Members.Where(member => member.Id != settings.ServerId).Select(member => member.ContactPath)];

    /// <summary>
    /// Whether the node repairs itself: the setting is on, and the others can be a majority. A journal in a database is left to its operator.
    /// </summary>
    public bool IsPossible => SwitchReader.Of(config, $"akkaraft.{Key}", byDefault: true)
        && 2 * Others.Count > settings.Members.Count
        && (SqliteJournal.IsUsedBy(config) || NodeStorage.PluginOf(config) == RaftLogJournalSettings.Plugin);

    public static bool IsSetAside(string path) => Path.GetFileName(path).Contains(Mark, StringComparison.Ordinal);

    /// <summary>Waits until a majority of the voters, without this node, has the cluster's data.</summary>
    /// <exception cref="OperationCanceledException">The wait was ended.</exception>
    public async Task UntilOthersHaveDataAsync(DataDamagedException damage, CancellationToken cancellation)
    {
        if (_othersHaveData)
        {
            return;
        }

        Console.Error.WriteLine(
            $"{settings.ServerId}: {damage.Message} It repairs itself as soon as a majority of the members, without this one, runs with data.");
        await using var session = ClientSession.Start(Others, Patience, identity());
        while (!HaveData(settings.ServerId, await StatusesAsync(session.Client, cancellation)))
        {
            await Task.Delay(Interval, cancellation);
        }

        _othersHaveData = true;
    }

    /// <summary>Renames the node's journal and snapshots, so that it starts without data.</summary>
    /// <exception cref="NodeException">A file cannot be renamed.</exception>
    public void SetAside(DateTimeOffset now)
    {
        _othersHaveData = false;

        // A pooled connection would go on with the renamed file.
        SqliteConnection.ClearAllPools();
        var suffix = $"{Mark}{now.UtcDateTime:yyyyMMdd-HHmmss}";
        foreach (var path in Paths().Where(path => File.Exists(path) || Directory.Exists(path)))
        {
            try
            {
                Directory.Move(path, path + suffix);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                throw new NodeException($"{path} cannot be renamed to {path}{suffix}: {failure.Message}", ExitCodes.Failure, failure);
            }

            Console.Error.WriteLine(
                $"{settings.ServerId}: renamed {path} to {Path.GetFileName(path)}{suffix}. Keep it until this node votes again.");
        }
    }

    /// <summary>Whether servers other than this one are a majority of their cluster's voters, and have its data.</summary>
    internal static bool HaveData(ServerId self, IEnumerable<RaftStatus> statuses)
    {
        var histories = statuses.Where(status => status is { Down: null, History: not 0 } && status.Server != self).ToLookup(status => status.History);
        return histories.Any(members =>
        {
            var voters = members.MaxBy(status => status.CommitIndex)!;
            var all = voters.Members.Select(member => member.Id).Except(voters.Learners).ToList();
            return 2 * members.Count(status => status.Membership == Membership.Voter && all.Contains(status.Server)) > all.Count;
        });
    }

    private async Task<IEnumerable<RaftStatus>> StatusesAsync(RaftClient client, CancellationToken cancellation)
    {
        var statuses = await Task.WhenAll(Others.Select(contact => Commands.StatusReport.AskAsync(client, contact, withDigest: false, cancellation)));
        cancellation.ThrowIfCancellationRequested();
        return statuses.OfType<RaftStatus>();
    }

    private IEnumerable<string> Paths()
    {
        yield return DataDirectory.IdentityFileIn(config.GetString("akkaraft.data-directory"));
        if (settings.SnapshotDirectory.Length > 0)
        {
            yield return Path.GetFullPath(settings.SnapshotDirectory);
        }

        if (SqliteJournal.IsUsedBy(config))
        {
            var file = Path.GetFullPath(SqliteJournal.FileOf(config));
            yield return $"{file}-wal";
            yield return $"{file}-shm";
            yield return file;
        }
        else
        {
            yield return Path.GetFullPath(LogFolder.Of(RaftLogStorage.SettingsOf(config).Directory, settings.ServerId.Value));
        }
    }
}
