using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Upgrades;

/// <summary>One Raft group of a <see cref="MixedCluster"/>, as an operator sees it.</summary>
/// <param name="connection">A connection to the replicas, which this class then owns.</param>
/// <param name="replicas">The actor path of each replica, by its node.</param>
internal sealed class ReplicaGroup(ClusterConnection connection, IReadOnlyDictionary<int, string> replicas) : IAsyncDisposable
{
    public IEnumerable<int> Nodes => replicas.Keys;

    private RaftClient Client => connection.Client;

    /// <summary>Waits until a replica answers with a status that meets a condition.</summary>
    public async Task<RaftStatus> AwaitAsync(int node, string what, Func<RaftStatus, bool> condition)
    {
        RaftStatus? last = null;
        await Eventually.IsTrueAsync(
            () => $"{replicas[node]} {what}. Its status is {last}, with the problems [{string.Join(", ", last?.Problems ?? [])}]",
            async () => (last = await StatusReport.AskAsync(Client, replicas[node])) is { DownReason: null } && condition(last));
        return last!;
    }

    public Task<RaftStatus> StatusAsync(int node) => AwaitAsync(node, "to answer", _ => true);

    /// <summary>Waits until each replica votes, has a leader, and reports no problem that an upgrade does not explain.</summary>
    public Task AwaitHealthAsync() => Task.WhenAll(Nodes.Select(node => AwaitAsync(node, "to be healthy", status =>
        status is { Membership: MembershipStatus.Voter, Leader: not null, MembersWithoutData: [], UnresponsiveMembers: [] }
        && status.Problems.All(problem => problem.Kind == ProblemKind.MixedFormats))));

    /// <summary>Makes all replicas compute a digest at one new entry, and asserts that the digests are equal.</summary>
    public async Task AssertAgreesAsync()
    {
        var statuses = await ClusterChecks.CompareStatesAsync(Client, [.. replicas.Values]);
        Assert.NotNull(Assert.Single(statuses.Select(status => status.Digest).Distinct()));
        Assert.All(statuses, status => Assert.Null(status.Divergence));
    }

    public async Task MakeLeaderAsync(int node)
    {
        await Client.TransferLeadershipAsync((await StatusAsync(node)).Server);
        await AwaitAsync(node, "to lead", status => status.Role == RaftRole.Leader);
    }

    /// <summary>Makes a replica write a snapshot of at least what it has applied so far.</summary>
    public async Task TakeSnapshotAsync(int node)
    {
        var applied = (await StatusAsync(node)).LastApplied;
        var after = await Client.TakeSnapshotAsync(replicas[node]);
        Assert.True(after.SnapshotIndex >= applied, $"{replicas[node]} has no snapshot of entry {applied}.");
    }

    public ValueTask DisposeAsync() => connection.DisposeAsync();
}
