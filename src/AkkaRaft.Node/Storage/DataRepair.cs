using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.Journal.Files;
using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Commands.Monitoring;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Node.Inspection;
using AkkaRaft.Node.Tls;
using AkkaRaft.Settings;
using AkkaRaft.Storage;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Node.Storage;

/// <summary>
/// Moves a damaged node's journal and snapshots aside, so that the node can catch up from the others. It first waits until a majority of
/// the voters is running with intact data.
/// </summary>
internal sealed class DataRepair(Config config, RaftSettings settings, Func<TlsIdentity?> identity)
{
    public const string Key = "repair";
    private const string Mark = ".damaged-";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private bool _othersHaveData;

    /// <summary>The other members, by their contact paths. The file may be outdated, so this also holds those that the log names.</summary>
    private readonly HashSet<string> _others =
        [.. settings.Members.Where(member => member.Id != settings.ServerId).Select(member => member.ContactPath)];

    public bool HasSetAside { get; private set; }

    /// <summary>Whether repair is enabled, the journal is stored in local files, and the other members can form a majority.</summary>
    public async Task<bool> IsPossibleAsync()
    {
        var hasFiles = SqliteJournal.IsUsedBy(config) || NodeStorage.PluginOf(config) == RaftLogJournalSettings.Plugin;
        if (!hasFiles || !SwitchReader.Of(config, $"akkaraft.{Key}", byDefault: true))
        {
            return false;
        }

        AddOthers(await LoggedMembersAsync());

        // In a cluster of two, the other member alone is not a majority.
        return _others.Count >= 2;
    }

    public static bool IsSetAside(string path) => Path.GetFileName(path).Contains(Mark, StringComparison.Ordinal);

    public async Task UntilOthersHaveDataAsync(DataDamagedException damage, CancellationToken cancellation)
    {
        if (_othersHaveData)
        {
            return;
        }

        Console.Error.WriteLine(
            $"{settings.ServerId}: {damage.Message} The node will repair itself once a majority of members is running with intact data.");
        await using var session = ClusterConnection.Start([.. _others], Patience, identity());
        while (!HaveData(settings.ServerId, await StatusesAsync(session.Client, cancellation)))
        {
            await Task.Delay(Interval, cancellation);
        }

        _othersHaveData = true;
    }

    public void SetAside(DateTimeOffset now)
    {
        _othersHaveData = false;
        HasSetAside = true;

        // A pooled connection would keep using the renamed file.
        SqliteConnection.ClearAllPools();
        var suffix = $"{Mark}{now.UtcDateTime:yyyyMMdd-HHmmss}";
        var identityFile = DataDirectory.IdentityFileIn(config.GetString("akkaraft.data-directory"));
        string[] paths = [identityFile, settings.SnapshotDirectory, .. JournalPaths()];
        foreach (var path in paths.Where(Path.Exists).Select(Path.GetFullPath))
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

    /// <summary>Whether a majority of one history's voters is running with its data, without counting this server.</summary>
    internal static bool HaveData(ServerId self, IEnumerable<RaftStatus> statuses)
    {
        var histories = statuses.Where(status => status is { Down: null, History: not 0 } && status.Server != self)
            .ToLookup(status => status.History);
        return histories.Any(running =>
        {
            var latest = running.MaxBy(status => status.CommitIndex)!;
            var voters = latest.Members.Select(member => member.Id).Except(latest.Learners).ToList();
            var intact = running.Count(status => status.Membership == MembershipStatus.Voter && voters.Contains(status.Server));
            return intact > voters.Count / 2;
        });
    }

    private async Task<IEnumerable<RaftStatus>> StatusesAsync(RaftClient client, CancellationToken cancellation)
    {
        var statuses = await Task.WhenAll(
            _others.Select(contact => StatusReport.AskAsync(client, contact, withDigest: false, cancellation)));
        cancellation.ThrowIfCancellationRequested();
        var ofCluster = statuses.OfType<RaftStatus>().Where(status => status.ClusterId == settings.ClusterId).ToList();
        AddOthers(ofCluster.SelectMany(status => status.Members));
        return ofCluster;
    }

    private void AddOthers(IEnumerable<RaftMember> members)
    {
        var protocol = SettingsChecks.ProtocolOf(config);
        _others.UnionWith(
            from member in members
            where member.Id != settings.ServerId && member.Address.Length > 0
            select NodeAddress.WithProtocol(member.ContactPath, protocol));
    }

    /// <summary>The members according to the readable part of the journal, or none if it cannot be opened.</summary>
    private async Task<IEnumerable<RaftMember>> LoggedMembersAsync()
    {
        try
        {
            var owner = new DirectoryIdentity(DirectoryIdentity.LatestFormat, settings.ClusterId, settings.ServerId.Value);
            var location = SqliteJournal.IsUsedBy(config) ? SqliteJournal.FileOf(config)! : RaftLogStorage.SettingsOf(config).Directory;
            var journal = await JournalInspection.OfAsync(location, owner, isInUse: true);
            return journal.Configuration?.Addresses.Select(pair => new RaftMember(pair.Key, pair.Value)) ?? [];
        }
        catch (NodeException)
        {
            // This is the damage that the repair is about, and it is reported with the repair's outcome.
            return [];
        }
    }

    private string[] JournalPaths() => SqliteJournal.IsUsedBy(config) && SqliteJournal.FileOf(config) is { } file
        ? [$"{file}-end", $"{file}-wal", $"{file}-shm", file]
        : [LogFolder.Of(RaftLogStorage.SettingsOf(config).Directory, settings.ServerId.Value)];
}
