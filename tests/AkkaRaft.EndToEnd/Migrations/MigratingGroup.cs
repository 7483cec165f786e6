using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Migrations;

/// <summary>A cluster of one Raft group. Today's client talks to the servers of both builds, and keeps its session.</summary>
internal abstract class MigratingGroup(ITestOutputHelper output) : MigratingCluster(output)
{
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(3);

    public abstract RaftClient Client { get; }

    public override async Task WhenReadyAsync(params int[] nodes)
    {
        foreach (var node in nodes)
        {
            await UntilAsync(node, "to follow a leader", status => status is { Leader: not null, Membership: MembershipStatus.Voter });
        }
    }

    public override async Task TakeSnapshotAsync(int node)
    {
        var index = await Client.CompareStatesAsync();
        await UntilAsync(node, "to catch up", status => status.LastApplied >= index);
        await Client.TakeSnapshotAsync(ContactOf(node));
    }

    public override async Task<string[]> IdentitiesAsync() =>
        [.. (await StatusesAsync(All)).Select(status => $"{status.Server} {status.Incarnation} of the history {status.History}")];

    public Task<RaftStatus[]> StatusesAsync(params int[] nodes) =>
        Task.WhenAll(nodes.Select(node => UntilAsync(node, "to answer", _ => true)));

    /// <summary>Returns a node's first status that meets a condition.</summary>
    public async Task<RaftStatus> UntilAsync(int node, string what, Func<RaftStatus, bool> condition)
    {
        RaftStatus? found = null;
        await this[node].UntilAsync($"node {node} {what}", async () =>
        {
            found = await TryStatusAsync(node);
            return found is not null && condition(found);
        });
        return found!;
    }

    /// <summary>Asserts that these nodes compute the same digest at a new entry, and that no node has reported a divergence.</summary>
    public async Task AssertAgreeAsync(params int[] nodes)
    {
        var statuses = await ClusterChecks.CompareStatesAsync(Client, [.. nodes.Select(ContactOf)]);
        Assert.NotNull(Assert.Single(statuses.Select(status => status.Digest).Distinct()));
        Assert.All(statuses, status => Assert.Null(status.Divergence));
        Assert.DoesNotContain(
            statuses.SelectMany(status => status.Problems),
            problem => problem.Kind is ProblemKind.Diverged or ProblemKind.StatesDisagree or ProblemKind.ComparisonFails);
        Assert.DoesNotContain(Lines, line => line.Contains("diverge", StringComparison.OrdinalIgnoreCase));
    }

    protected abstract string ContactOf(int node);

    private async Task<RaftStatus?> TryStatusAsync(int node)
    {
        using var deadline = new CancellationTokenSource(StatusTimeout);
        try
        {
            return await Client.StatusAsync(ContactOf(node), withDigest: true, deadline.Token);
        }
        catch (Exception failure) when (failure is ContactUnreachableException or OperationCanceledException)
        {
            return null;
        }
    }
}
