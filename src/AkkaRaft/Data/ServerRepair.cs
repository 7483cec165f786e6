using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Settings;
using AkkaRaft.Tables;
using AkkaRaft.Transport;

namespace AkkaRaft.Data;

/// <summary>Repairs a single server, once a majority of the voters is running with intact data.</summary>
internal sealed class ServerRepair(DataDirectory directory, RaftSettings settings) : DataRepair(directory, settings.Repairs)
{
    /// <summary>How long a member may take to report its status.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    /// <summary>The other members. The settings may be outdated, so this also holds those that the log and the others name.</summary>
    private readonly HashSet<RaftMember> _others = [.. settings.Members.Where(member => member.Id != settings.ServerId)];

    /// <summary>The history according to the readable part of the journal, or else to the identity; 0 if neither has it.</summary>
    private long _history = directory.History;

    protected override string Condition => "a majority of members is running with intact data";

    private string ActorPath => NamedSettings.PathOf(settings.Name);

    protected override async Task<bool> KnowsOthersAsync()
    {
        if (await TryInspectAsync().ConfigureAwait(false) is { Configuration: { } members } journal)
        {
            AddOthers(members.Members.Select(id => new RaftMember(id, members.Addresses.GetValueOrDefault(id, ""))));

            // After a restore or a trim, the readable part may name the members, but end before the history.
            if (journal.State.History != 0)
            {
                _history = journal.State.History;
            }
        }

        // In a cluster of two, the other member alone is not a majority.
        return _others.DistinctBy(member => member.Id).Count() >= 2;
    }

    protected override async Task WaitForOthersAsync(ActorSystem system, CancellationToken cancellation)
    {
        using var client = CreateClient(system);
        await WaitWhileAsync(async () => ObstacleIn(await StatusesAsync(client, cancellation).ConfigureAwait(false)), cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>The snapshots' folder, unless it also holds a journal or other folders, which may belong to another server.</summary>
    protected override IEnumerable<string> OtherFiles()
    {
        var folder = settings.SnapshotDirectory;
        if (!Directory.Exists(folder))
        {
            return [];
        }

        var rows = SnapshotFolder.AllRowsIn(folder);
        var others = Directory.GetDirectories(folder).Except(rows).Except(WorkFolder.AllIn(folder));
        var isShared = others.Any() || Path.GetRelativePath(Data.Path, folder) == ".";
        return isShared ? [.. Directory.GetFiles(folder, $"*{SnapshotFolder.Ending}"), .. rows] : [folder];
    }

    private static Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;

    private RaftClient CreateClient(ActorSystem system)
    {
        var ofServer = RaftClientSettings.From(system.Settings.Config) with
        {
            ClusterId = settings.ClusterId,
            Home = settings.ServerId,
            Timeout = MaxWait,
            Session = false,
        };

        // Each request names its server, so the first contact point does not matter. With discovery there may be none yet.
        return RaftClient.Create(system, ofServer, [$"{AddressOf(system)}{ActorPath}"]);
    }

    private IEnumerable<string> ContactsIn(ActorSystem system)
    {
        // The log may have addresses from before TLS was turned on or off.
        var listed = _others.Where(member => member.Address.Length > 0)
            .Select(member => NodeAddress.WithProtocol(member.ContactPath, AddressOf(system).Protocol));
        return settings.Discovery == MemberDiscovery.Cluster
            ? listed.Union(KnownServers.NodesOf(system, settings.DiscoveryRole).Current().Select(node => $"{node.Address}{ActorPath}"))
            : listed.Distinct();
    }

    /// <summary>
    /// Returns why the repair must wait. Returns null if a majority of one history's voters is running with its data, without counting this
    /// server.
    /// </summary>
    private string? ObstacleIn(IEnumerable<RaftStatus> statuses)
    {
        // A member that has moved may answer under two addresses.
        var majorities = statuses.Where(status => status is { DownReason: null, History: not 0 } && status.Server != settings.ServerId)
            .DistinctBy(status => status.Server)
            .GroupBy(status => status.History)
            .Where(IsMajority)
            .ToList();
        if (majorities.Count == 0)
        {
            return "no majority of members is running with intact data";
        }

        // Members that lost their disks may have begun again, empty. An undamaged server would not give way to them either.
        var mayReplace = majorities.Exists(running => _history == 0 || running.Key <= _history || running.Any(each => each.IsRestored));
        return mayReplace ? null : "the other members have formed a new cluster, which does not have this server's data";
    }

    private static bool IsMajority(IEnumerable<RaftStatus> running)
    {
        var latest = running.MaxBy(status => status.CommitIndex)!;
        var voters = latest.Members.Select(member => member.Id).Except(latest.Learners).ToList();
        var intact = running.Count(status => status.Membership == MembershipStatus.Voter && voters.Contains(status.Server));
        return intact > voters.Count / 2;
    }

    private async Task<IEnumerable<RaftStatus>> StatusesAsync(RaftClient client, CancellationToken cancellation)
    {
        var contacts = ContactsIn(client.System).ToList();
        var statuses = await Task.WhenAll(contacts.Select(contact => StatusOfAsync(client, contact, cancellation))).ConfigureAwait(false);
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

    /// <summary>Returns the readable part of the journal, or null if it cannot be opened.</summary>
    private async Task<InspectedJournal?> TryInspectAsync()
    {
        var journal = Data.Journal.Files!;
        if (!journal.Exists(settings.ServerId.Value))
        {
            return null;
        }

        try
        {
            return await InspectedJournal.OfFilesAsync(journal, Data.Owner, isInUse: true).ConfigureAwait(false);
        }
        catch (RaftJournalException)
        {
            // This is the damage that the repair is about, and it is reported with the repair's outcome.
            return null;
        }
    }
}
