using AkkaRaft.Core;
using AkkaRaft.Server.Inspection;
using AkkaRaft.Server.Snapshots;
using AkkaRaft.Settings;
using AkkaRaft.Storage;

namespace AkkaRaft.Server.Repair;

/// <summary>
/// Moves a damaged server's journal and snapshots aside, so that the server can catch up from the others. It first waits until a majority
/// of the voters is running with intact data.
/// </summary>
/// <param name="settings">The damaged server's settings.</param>
/// <param name="directory">Its data directory. Other servers may have theirs inside it.</param>
/// <param name="journal">Its journal.</param>
/// <param name="protocol">The protocol of remoting. The log may have addresses from before TLS was turned on or off.</param>
/// <param name="warn">Tells the operator what happens.</param>
internal sealed class DataRepair(RaftSettings settings, string directory, IJournalFiles journal, string protocol, Action<string> warn)
{
    /// <summary>How long a member may take to report its status.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private const string Mark = ".damaged-";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The other members. The settings may be outdated, so this also holds those that the log and the others name.</summary>
    private readonly HashSet<RaftMember> _others = [.. settings.Members.Where(member => member.Id != settings.ServerId)];

    /// <summary>Returns the contact points that Akka.Cluster knows. With that discovery, members have no addresses.</summary>
    public Func<IEnumerable<string>> Discovered { get; init; } = () => [];

    public IReadOnlyList<string> Contacts =>
    [
        .. _others.Where(member => member.Address.Length > 0)
            .Select(member => NodeAddress.WithProtocol(member.ContactPath, protocol))
            .Union(Discovered()),
    ];

    public static bool IsSetAside(string path) => Path.GetFileName(path).Contains(Mark, StringComparison.Ordinal);

    /// <summary>Whether a repair has ever set aside the identity of this directory.</summary>
    public static bool HasRunIn(string directory) => Directory.GetFiles(directory, $"{DirectoryIdentity.FileName}{Mark}*").Length > 0;

    /// <summary>Whether the other members can form a majority.</summary>
    public async Task<bool> IsPossibleAsync()
    {
        AddOthers(await LoggedMembersAsync().ConfigureAwait(false));

        // In a cluster of two, the other member alone is not a majority.
        return _others.DistinctBy(member => member.Id).Count() >= 2;
    }

    public async Task UntilOthersHaveDataAsync(DataDamagedException damage, RaftClient client, CancellationToken cancellation)
    {
        warn($"{settings.ServerId}: {damage.Message} The node will repair itself once a majority of members is running with intact data.");
        while (!HaveData(await StatusesAsync(client, cancellation).ConfigureAwait(false)))
        {
            await Task.Delay(Interval, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Renames the server's files. Its journal plugin must have closed them.</summary>
    /// <exception cref="RaftJournalException">A file cannot be renamed.</exception>
    public void SetAside(DateTimeOffset now)
    {
        journal.ClosePool();
        var identity = Path.Combine(directory, DirectoryIdentity.FileName);
        string[] candidates = [identity, .. SnapshotPaths(), .. journal.PathsOf(settings.ServerId.Value)];
        var paths = candidates.Where(Path.Exists).Select(path => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)));
        var suffix = $"{Mark}{now.UtcDateTime:yyyyMMdd-HHmmss}";
        foreach (var path in paths)
        {
            try
            {
                Directory.Move(path, path + suffix);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                throw new RaftJournalException($"{path} cannot be renamed to {path}{suffix}: {failure.Message}", failure);
            }

            warn($"{settings.ServerId}: renamed {path} to {Path.GetFileName(path)}{suffix}. Keep it until this node votes again.");
        }
    }

    /// <summary>The folder, unless it also holds a journal or other folders, which may belong to another server.</summary>
    private string[] SnapshotPaths()
    {
        var folder = settings.SnapshotDirectory;
        if (!Directory.Exists(folder))
        {
            return [];
        }

        var isShared = Directory.GetDirectories(folder).Length > 0 || Path.GetRelativePath(directory, folder) == ".";
        return isShared ? Directory.GetFiles(folder, $"*{SnapshotFolder.Ending}") : [folder];
    }

    /// <summary>Whether a majority of one history's voters is running with its data, without counting this server.</summary>
    private bool HaveData(IEnumerable<RaftStatus> statuses)
    {
        // A member that has moved may answer under two addresses.
        var histories = statuses.Where(status => status is { Down: null, History: not 0 } && status.Server != settings.ServerId)
            .DistinctBy(status => status.Server)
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
        var statuses = await Task.WhenAll(Contacts.Select(contact => StatusOfAsync(client, contact, cancellation))).ConfigureAwait(false);
        var ofCluster = statuses.OfType<RaftStatus>().Where(status => status.ClusterId == settings.ClusterId).ToList();
        AddOthers(ofCluster.SelectMany(status => status.Members));
        return ofCluster;
    }

    private static async Task<RaftStatus?> StatusOfAsync(RaftClient client, string contact, CancellationToken cancellation)
    {
        try
        {
            return await client.StatusAsync(contact, withDigest: false, cancellation).ConfigureAwait(false);
        }
        catch (ContactUnreachableException)
        {
            // The member is down. It does not count, and is asked again.
            return null;
        }
    }

    private void AddOthers(IEnumerable<RaftMember> members) => _others.UnionWith(members.Where(member => member.Id != settings.ServerId));

    /// <summary>The members according to the readable part of the journal, or none if it cannot be opened.</summary>
    private async Task<IEnumerable<RaftMember>> LoggedMembersAsync()
    {
        if (!journal.Exists(settings.ServerId.Value))
        {
            return [];
        }

        try
        {
            var owner = new DirectoryIdentity(DirectoryIdentity.LatestFormat, settings.ClusterId, settings.ServerId.Value);
            var inspected = await InspectedJournal.OfFilesAsync(journal, owner, isInUse: true).ConfigureAwait(false);
            var members = inspected.Configuration;
            return members?.Members.Select(id => new RaftMember(id, members.Addresses.GetValueOrDefault(id, ""))) ?? [];
        }
        catch (RaftJournalException)
        {
            // This is the damage that the repair is about, and it is reported with the repair's outcome.
            return [];
        }
    }
}
