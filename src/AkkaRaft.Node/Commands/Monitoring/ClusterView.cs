using System.Diagnostics;
using AkkaRaft.Core;
using AkkaRaft.Core.Leader;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Node.Commands.Monitoring;

internal sealed class ClusterView(RaftClient client, IReadOnlyList<string> contacts, TimeSpan patience)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);
    private readonly HashSet<string> _known = [.. contacts];
    private IReadOnlyList<string> _unresponsive = [];

    public async Task<RaftStatus> LeaderStatusAsync(CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        while (true)
        {
            if (await TryLeaderStatusAsync(cancellation) is { } found)
            {
                return found;
            }

            if (waited.Elapsed > patience)
            {
                throw new NodeException(
                    $"No leader found; asked {string.Join(", ", _known.Select(ContactPoint.ShortName))}.", ExitCodes.Failure)
                {
                    Unresponsive = [.. _unresponsive],
                };
            }

            await Task.Delay(Interval, cancellation);
        }
    }

    /// <summary>If a leader change leaves the outcome unknown, checks the next leader's status and retries if necessary.</summary>
    public async Task ChangeAsync(MemberChange change, CancellationToken cancellation)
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
                when (waited.Elapsed < patience && (mayBeDone || failure is AdministrationIndeterminateException))
            {
                mayBeDone = true;
                if (IsDone(change, await SettledStatusAsync(waited, cancellation)))
                {
                    return;
                }
            }
        }
    }

    public async Task<RaftStatus> UntilVoterAsync(ServerId member, WorkProgress shown, CancellationToken cancellation)
    {
        var told = "";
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

            var progress = status.Progress.FirstOrDefault(other => other.Id == member);
            Show(member, progress, status, shown);
            var words = Describe(member, progress, status);
            if (words != told)
            {
                told = words;
                sinceChange.Restart();
            }

            if (sinceChange.Elapsed > patience)
            {
                throw new NodeException(
                    $"{words}, and has made no progress for {patience.TotalSeconds:0.#} seconds. It stays a learner, and becomes a voter"
                    + " automatically once it has caught up.",
                    ExitCodes.Failure);
            }

            await Task.Delay(Interval, cancellation);
        }
    }

    private async Task<RaftStatus> SettledStatusAsync(Stopwatch waited, CancellationToken cancellation)
    {
        while (true)
        {
            if (await TryLeaderStatusAsync(cancellation) is { IsChangingMembers: false } status)
            {
                return status;
            }

            if (waited.Elapsed > patience)
            {
                throw new NodeException(
                    $"No leader confirmed the change within {patience.TotalSeconds:0.#} seconds. It may still take effect."
                    + " Check with akkaraft member list.",
                    ExitCodes.InDoubt)
                {
                    Unresponsive = [.. _unresponsive],
                };
            }

            await Task.Delay(Interval, cancellation);
        }
    }

    private static bool IsDone(MemberChange change, RaftStatus status) => change switch
    {
        AddMember => status.Members.Any(member => member.Id == change.Id),
        RemoveMember => status.Members.All(member => member.Id != change.Id),
        MoveMember move => status.Members.Any(member => member.Id == move.Id && member.Address == move.Address),
        PromoteMember => !status.Learners.Contains(change.Id),
        _ => false,
    };

    private static void Show(ServerId member, RaftMemberProgress? progress, RaftStatus status, WorkProgress shown)
    {
        if (progress is { InstallingIndex.Value: > 0 })
        {
            shown.Report($"{member} is receiving the snapshot", ProgressUnit.Bytes, progress.InstalledBytes, progress.SnapshotBytes);
        }
        else
        {
            shown.Report(
                $"{member} is receiving the log", ProgressUnit.Entries, progress?.MatchIndex.Value ?? 0, status.LastLogIndex.Value);
        }
    }

    private static string Describe(ServerId member, RaftMemberProgress? progress, RaftStatus status) =>
        progress is { InstallingIndex.Value: > 0 } ? $"{member} {StatusReport.InstallText(progress)}"
        : status.Learners.Contains(member)
        ? $"{member} is a learner and has {progress?.MatchIndex ?? LogIndex.Zero} of {status.LastLogIndex} entries"
        : $"{member} is becoming a voter";

    private async Task<RaftStatus?> TryLeaderStatusAsync(CancellationToken cancellation)
    {
        var asked = _known.ToList();
        var statuses = await Task.WhenAll(asked.Select(contact => StatusReport.AskAsync(client, contact, cancellation)));
        _unresponsive = [.. asked.Where((_, i) => statuses[i] is null)];
        foreach (var status in statuses.OfType<RaftStatus>())
        {
            _known.UnionWith(
                status.Members.Where(member => member.Address.Length > 0).Select(member => ContactPoint.Parse(member.Address)));
        }

        return statuses.OfType<RaftStatus>().Where(status => status is { Role: RaftRole.Leader, Down: null }).MaxBy(status => status.Term);
    }
}

/// <summary>Committed entries per second over a sliding window.</summary>
internal sealed class CommitRate
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(2);
    private readonly Queue<(long At, long Commit)> _seen = new();

    public double? Next(IReadOnlyList<NodeReport> reports) =>
        Next(reports.Max(report => report.Status?.CommitIndex ?? LogIndex.Zero), Stopwatch.GetTimestamp());

    public double? Next(LogIndex commit, long now)
    {
        while (_seen.Count > 1 && Stopwatch.GetElapsedTime(_seen.Peek().At, now) > Window)
        {
            _seen.Dequeue();
        }

        var known = _seen.TryPeek(out var first);
        _seen.Enqueue((now, commit.Value));
        var seconds = Stopwatch.GetElapsedTime(first.At, now).TotalSeconds;
        return known && seconds > 0 ? Math.Max(0, commit.Value - first.Commit) / seconds : null;
    }
}
