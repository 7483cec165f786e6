using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>Requests <see cref="CompareStates"/> entries and compares the members' digests at those entries.</summary>
internal sealed class StateComparison(
    ServerContext server, StateMachineFactory stateMachines, ReportTransport reports, RequestBatch batch,
    IPeerDirectory directory)
{
    private const int KeptDigests = 8;

    /// <summary>The time between comparisons. Even if a request is lost, small states are still compared once a minute.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private TimeSpan _comparedAt = server.Now;
    private TimeSpan _nextRequest;

    public StateDivergence? Divergence { get; private set; }

    /// <summary>
    /// Whether a member's digest for the latest comparison is still missing. A member that is down does not count, so that it is not asked
    /// again and again. It sends its digests when it is back.
    /// </summary>
    public bool AwaitsDigests => reports.Digests is [.., var last] && server.Now - _comparedAt < Interval
        && reports.OtherMembers.Any(member => DigestOf(member, last.Index) is null && !directory.Unresponsive().Contains(member));

    /// <summary>The least time between comparisons, so that the cost of a command does not grow with the state.</summary>
    private TimeSpan Rest => stateMachines.HasCheapDigest ? TimeSpan.Zero : server.StateScanInterval;

    public void OnDigest(StateDigest digest)
    {
        _comparedAt = server.Now;
        _nextRequest = server.Now;
        server.Problems.Clear(ProblemKind.ComparisonFails);
        reports.Digests.RemoveAll(known => known.Index >= digest.Index);
        reports.Digests.Add(digest);
        reports.Digests.RemoveRange(0, Math.Max(0, reports.Digests.Count - KeptDigests));
        reports.AskAll();
    }

    public void OnFailed(ComparisonFailed failed)
    {
        _comparedAt = server.Now;
        server.Logger.ComparisonFailed(server.CurrentTerm, failed.What, failed.Cause);
        server.Problems.Report(ProblemKind.ComparisonFails, $"{server.Id} {failed.What}: {FailureText.Of(failed.Cause)}");
    }

    public void OnTick()
    {
        if (NeedsComparison() && server.Now >= _nextRequest)
        {
            // The digest of a large state may take longer than the retry interval.
            _nextRequest = server.Now + RetryInterval + Rest;
            batch.AddOwn(new ProposeRequest(CompareStates.Instance));
        }

        // Ask again for missing digests, because reports can be lost.
        if (AwaitsDigests)
        {
            reports.AskAll();
        }

        Review(isOverdue: server.Now - _comparedAt >= RetryInterval);
    }

    /// <summary>Compares the members' states at the latest index for which enough digests have arrived.</summary>
    public void Review(bool isOverdue)
    {
        var members = server.Protocol.Configuration.Members.ToList();
        var voters = server.Protocol.Configuration.Voters;
        for (var i = reports.Digests.Count - 1; i >= 0; i--)
        {
            var groups = GroupsAt(reports.Digests[i].Index);
            var compared = groups.SelectMany(group => group).Order().ToList();
            var majority = groups.Find(group => group.Count(voters.Contains) > voters.Length / 2) ?? [];

            // Without a majority, wait for the missing digests of the latest comparison: they may still say who is right.
            var isLatest = i == reports.Digests.Count - 1;
            var isConclusive = majority.Count > 0 || compared.Count == members.Count || isOverdue || !isLatest;
            if (groups.Count > 1 && isConclusive)
            {
                Report(i, [.. compared.Except(majority)], majority);
                return;
            }

            // A divergence ends only when the servers that differed agree again, or were removed.
            if (groups.Count == 1 && (Divergence?.Servers.Intersect(members) ?? members).All(compared.Contains))
            {
                if (Divergence is not null && reports.Digests[i].Index >= Divergence.FirstDifferent
                    && compared.Count >= Math.Min(2, members.Count))
                {
                    Divergence = null;
                    server.Logger.Converged(server.CurrentTerm, reports.Digests[i].Index);
                }

                if (compared.Count > 1)
                {
                    return;
                }
            }
        }
    }

    /// <summary>
    /// Whether a comparison is due. States are compared after each snapshot and at intervals, provided that a command has run since.
    /// </summary>
    private bool NeedsComparison()
    {
        var applied = server.Protocol.State;
        var isAfterSnapshot = server.SnapshotIndex > applied.LastCompared;
        var isIntervalOver = server.Protocol.Role == RaftRole.Leader && server.Now - _comparedAt >= Interval;
        var isPossible = stateMachines.HasDigest && server.Protocol.IsStateCurrent && server.Protocol.FailedAt == LogIndex.Zero;
        var isDue = (isAfterSnapshot || isIntervalOver) && server.Now - _comparedAt >= Rest;
        return isDue && isPossible && applied.LastCommand > applied.LastCompared;
    }

    private void Report(int position, List<ServerId> odd, List<ServerId> majority)
    {
        if (Divergence is { } known && known.Servers.SequenceEqual(odd))
        {
            return;
        }

        var earlier = reports.Digests.Take(position + 1).Select(digest => digest.Index).ToList();
        var equal = earlier.FindLast(index => GroupsAt(index) is [{ Count: > 1 } all] && odd.TrueForAll(all.Contains));
        var different = earlier.Find(index => index > equal && GroupsAt(index).Count > 1);
        Divergence = new StateDivergence(Divergence?.LastEqual ?? equal, Divergence?.FirstDifferent ?? different, odd, majority);
        server.Logger.Diverged(server.CurrentTerm, Divergence);
    }

    private List<List<ServerId>> GroupsAt(LogIndex index) =>
    [
        .. server.Protocol.Configuration.Members.Order().GroupBy(member => DigestOf(member, index))
            .Where(group => group.Key is not null).Select(group => group.ToList()),
    ];

    private string? DigestOf(ServerId member, LogIndex index) =>
        reports.DigestsOf(member).FirstOrDefault(digest => digest.Index == index)?.Value;
}
