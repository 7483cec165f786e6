using AkkaRaft.Core;
using AkkaRaft.Hosting;
using AkkaRaft.Soak.Nodes;

namespace AkkaRaft.Soak.Subjects;

/// <summary>A subject that is one Raft group, with the guide's procedures for that.</summary>
internal abstract class SingleGroupSubject(Cluster cluster) : Subject(cluster)
{
    protected abstract RaftClient Client { get; }

    public override async Task<SoakNode?> LeaderAsync()
    {
        var leader = await LeaderStatusAsync();
        return Cluster.Members.FirstOrDefault(node => node.Name == leader?.Server.Value);
    }

    public override async Task<string> PlacementAsync() =>
        string.Join(", ", (await AwaitLeaderAsync()).Members.Select(member => member.Id.Value).Order());

    public override async Task<string> FingerprintAsync() => (await AwaitLeaderAsync()).BuildId;

    public override Task TransferAsync(SoakNode target) =>
        OperateAsync(Cluster.Members.Where(node => node != target), "transfer", target.Name, "--timeout", "5");

    public override Task AdmitAsync(SoakNode node) => ChangeAsync(node, isMember: true, "member", "add", node.Name, node.Address);

    public override Task ExpelAsync(SoakNode node) => ChangeAsync(node, isMember: false, "member", "remove", node.Name);

    /// <summary>The application knows only the first nodes. It must find the later ones by itself.</summary>
    protected void AddContacts(RaftClientOptions client)
    {
        foreach (var node in Cluster.Members)
        {
            client.ContactPoints.Add(node.Address);
        }
    }

    protected override async Task<string?> ProblemAsync()
    {
        foreach (var node in Cluster.Members)
        {
            if (await Cluster.ProbeAsync(node, "readyz") is { Passes: false } probe)
            {
                return $"{node} is not ready: {probe.Text}";
            }

            if (ProblemIn(await StatusAsync(node)) is { } problem)
            {
                return $"{node} {problem}";
            }
        }

        return null;
    }

    private string? ProblemIn(RaftStatus? status)
    {
        if (status is null)
        {
            return "does not answer the application";
        }

        if (status.Problems is [var found, ..])
        {
            return $"reports {found.Kind}: {found.Description}";
        }

        var missing = status.Learners.Concat(status.MembersWithoutData).Concat(status.UnresponsiveMembers).ToList();
        if (missing.Count > 0)
        {
            return $"says that {string.Join(", ", missing)} cannot vote or cannot be reached";
        }

        var isWhole = status is { Membership: MembershipStatus.Voter, IsChangingMembers: false }
            && status.Members.Count == Cluster.Members.Count;
        return isWhole ? null : $"is {status.Membership} among {status.Members.Count} members";
    }

    /// <summary>Repeats a command until the leader shows its effect. A command that has failed may still have had it.</summary>
    private Task ChangeAsync(SoakNode node, bool isMember, params string[] command) => Cluster.UntilAsync(
        $"`{string.Join(' ', command)}` to succeed",
        async () =>
        {
            if (await LeaderStatusAsync() is not { IsChangingMembers: false } leader)
            {
                return "there is no leader, or a change is in progress";
            }

            var isDone = leader.Members.Any(member => member.Id.Value == node.Name) == isMember;
            return isDone ? null : await OperateAsync(Cluster.Members.Where(other => other != node), command);
        });

    private async Task<RaftStatus> AwaitLeaderAsync()
    {
        RaftStatus? leader = null;
        await Cluster.UntilAsync("a leader", async () => (leader = await LeaderStatusAsync()) is null ? "none answers" : null);
        return leader!;
    }

    private async Task<RaftStatus?> LeaderStatusAsync()
    {
        var statuses = await Task.WhenAll(Cluster.Members.Select(StatusAsync));
        return statuses.Where(status => status?.Role == RaftRole.Leader).MaxBy(status => status!.Term.Value);
    }

    private async Task<RaftStatus?> StatusAsync(SoakNode node)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        try
        {
            return node.ProcessId is null ? null : await Client.StatusAsync(node.Address, cancellationToken: deadline.Token);
        }
        catch (Exception failure) when (failure is ContactUnreachableException or OperationCanceledException)
        {
            return null;
        }
    }
}
