using System.Diagnostics;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Terminal;

namespace AkkaRaft.Node.Connection;

/// <summary>Polls the status of the contacts, and of the members that they list, until a condition holds.</summary>
internal sealed class ClusterView(RaftClient client, IReadOnlyList<string> contacts, TimeSpan timeout)
{
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly HashSet<string> _members = [];
    private NodeReport[] _reports = [];

    public async Task<RaftStatus> LeaderStatusAsync(CancellationToken cancellation = default) =>
        await PollAsync(() => _reports.LatestLeader()?.Status, Stopwatch.StartNew(), cancellation)
            ?? throw _reports.Failure($"No leader found; asked {string.Join(", ", _reports.Select(report => report.Name))}.");

    /// <summary>Picks the contact to take a backup from. Prefers a follower, to keep the load off the leader.</summary>
    public async Task<NodeReport> BackupSourceAsync()
    {
        var tried = string.Join(", ", contacts.Select(ContactPoint.ShortName));
        return await PollAsync<NodeReport>(Best, Stopwatch.StartNew(), CancellationToken.None)
            ?? throw _reports.Failure($"No server with a leader responded within {timeout.TotalSeconds:0.#} s. Tried: {tried}.");

        NodeReport? Best() => _reports
            .Where(report => contacts.Contains(report.Contact) && report.Status is { DownReason: null, Leader: not null })
            .MinBy(report => (report.Status!.Problems.Any(problem => problem.MakesUnhealthy), report.Status.Role == RaftRole.Leader));
    }

    /// <summary>Picks the contact to read the log from: the leader if it is one of them, or else the one with the longest log.</summary>
    public async Task<NodeReport> LogSourceAsync()
    {
        var tried = string.Join(", ", contacts.Select(ContactPoint.ShortName));
        return await PollAsync<NodeReport>(Best, Stopwatch.StartNew(), CancellationToken.None)
            ?? throw _reports.Failure($"No running server responded within {timeout.TotalSeconds:0.#} s. Tried: {tried}.");

        NodeReport? Best() => _reports
            .Where(report => contacts.Contains(report.Contact) && report.Status is { DownReason: null })
            .MaxBy(report => (report.Status!.Role == RaftRole.Leader, report.Status.LastLogIndex));
    }

    /// <summary>Picks a node that belongs to a cluster, or else a contact that is waiting to form one.</summary>
    /// <remarks>A contact with restored data comes first. If a cluster prevents that restore, the operator must learn of it.</remarks>
    public async Task<NodeReport> FounderAsync()
    {
        return await PollAsync(Best, Stopwatch.StartNew(), CancellationToken.None)
            ?? throw _reports.Failure($"No node is waiting to form a cluster; tried {string.Join(", ", contacts)}.");

        NodeReport? Best() => Waiting().FirstOrDefault(report => report.Status!.Formation!.Restored.Contains(report.Status.Server))
            ?? _reports.FirstOrDefault(report => report.Status is { History: not 0 })
            ?? Waiting().FirstOrDefault();

        IEnumerable<NodeReport> Waiting() =>
            _reports.Where(report => contacts.Contains(report.Contact) && report.Status is { Formation: not null });
    }

    /// <summary>Changes the membership. If the outcome is unknown, checks the leader's status and retries if necessary.</summary>
    public async Task ChangeAsync(MemberChange change, CancellationToken cancellation = default)
    {
        var mayBeDone = false;
        var waited = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                await client.ChangeMembersAsync([change], cancellation);
                return;
            }
            catch (RaftRequestException failure)
                when (waited.Elapsed < timeout && (mayBeDone || failure is AdministrationIndeterminateException))
            {
                mayBeDone = true;
                if (IsDone(change, await SettledStatusAsync(waited, cancellation)))
                {
                    return;
                }
            }
        }
    }

    public async Task<RaftStatus> UntilVoterAsync(ServerId member, WorkProgress shown, CancellationToken cancellation = default)
    {
        var bestIndex = LogIndex.Zero;
        var installedBytes = 0L;
        var sinceChange = Stopwatch.StartNew();
        while (true)
        {
            var status = await LeaderStatusAsync(cancellation);
            if (status.Members.All(other => other.Id != member))
            {
                throw new NodeException($"{member} is no longer a member.", ExitCodes.Failure);
            }

            if (!status.Learners.Contains(member) && !status.IsChangingMembers)
            {
                return status;
            }

            // Only the member's own progress counts. The end of the leader's log moves even if the member is down.
            var words = ShowProgress(member, status, shown);
            var progress = status.Progress.FirstOrDefault(other => other.Id == member);
            if (progress is not null && (progress.MatchIndex > bestIndex || progress.InstalledBytes != installedBytes))
            {
                bestIndex = LogIndex.Max(bestIndex, progress.MatchIndex);
                installedBytes = progress.InstalledBytes;
                sinceChange.Restart();
            }

            if (sinceChange.Elapsed > timeout)
            {
                throw new NodeException(
                    $"{words}, and has made no progress for {timeout.TotalSeconds:0.#} seconds. It stays a learner, and becomes a voter"
                    + " automatically once it has caught up.",
                    ExitCodes.Failure);
            }

            await Task.Delay(PollInterval, cancellation);
        }
    }

    private async Task<RaftStatus> SettledStatusAsync(Stopwatch waited, CancellationToken cancellation) =>
        await PollAsync(() => _reports.LatestLeader()?.Status is { IsChangingMembers: false } status ? status : null, waited, cancellation)
            ?? throw _reports.Failure(
                $"No leader confirmed the change within {timeout.TotalSeconds:0.#} seconds. It may still take effect."
                    + $" Check with {OperatorCommands.At(contacts).Quote("member list")}.",
                ExitCodes.InDoubt);

    private static bool IsDone(MemberChange change, RaftStatus status) => change switch
    {
        AddMember => status.Members.Any(member => member.Id == change.Id),
        RemoveMember => status.Members.All(member => member.Id != change.Id),
        UpdateMember move => status.Members.Any(member => member.Id == move.Id && member.Address == move.Address),
        PromoteMember => !status.Learners.Contains(change.Id),
        _ => false,
    };

    /// <summary>Updates the progress bar, and returns the same progress in words.</summary>
    private static string ShowProgress(ServerId member, RaftStatus status, WorkProgress shown)
    {
        var progress = status.Progress.FirstOrDefault(other => other.Id == member);
        if (progress is { Installing: not null })
        {
            shown.Report($"{member} is receiving the snapshot", ProgressUnit.Bytes, progress.InstalledBytes, progress.Installing.SizeBytes);
            return $"{member} {StatusReport.InstallText(progress)}";
        }

        var done = progress?.MatchIndex.Value ?? 0;
        var all = status.LastLogIndex.Value;
        shown.Report($"{member} is receiving the log", ProgressUnit.Entries, done, all);
        return $"{member} is " + (status.Learners.Contains(member) ? $"a learner and has {done} of {all} entries" : "becoming a voter");
    }

    /// <summary>Refreshes the reports until <paramref name="find"/> returns something. Returns null when time runs out.</summary>
    private async Task<T?> PollAsync<T>(Func<T?> find, Stopwatch waited, CancellationToken cancellation)
        where T : class
    {
        while (true)
        {
            _reports = (await StatusReport.AskAllAsync(client, contacts.Union(_members), cancellation)).OfCluster(client);
            _members.UnionWith(_reports.MemberContacts());
            var found = find();
            if (found is not null || waited.Elapsed + PollInterval > timeout)
            {
                return found;
            }

            await Task.Delay(PollInterval, cancellation);
        }
    }
}
