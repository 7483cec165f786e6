using Akka.Cluster.Sharding;
using Akka.Hosting;
using AkkaRaft.Sharding;
using AkkaRaft.Soak.Load;
using AkkaRaft.Soak.Nodes;

namespace AkkaRaft.Soak.Subjects;

/// <summary>Hosts with a region of <see cref="Ledger"/> entities, and an application with a proxy outside their Akka.Cluster.</summary>
internal sealed class RegionSubject(Cluster cluster) : Subject(cluster)
{
    public const string Name = "ledgers";

    /// <summary>What the report calls a restart by hand.</summary>
    public const string Operator = "operator";

    private const string Downed = "Akka.Cluster has downed this node";

    /// <summary>The last status that a node gave.</summary>
    private volatile RegionStatus? _status;

    protected override string[] Selection => ["--region", Name];

    private RaftRegion Region => RaftRegion.Get(System);

    private LedgerClient Ledger => new(
        Cluster,
        (entity, command) => Region.ProposeAsync(entity, command),
        (entity, query) => Region.QueryAsync(entity, query),
        ["ticker1", "ticker2", "ticker3"]);

    public static IMessageExtractor ExtractorFor(SoakOptions options) => HashCodeMessageExtractor.Create(options.Groups, _ => null);

    public override Task FollowAsync(Action<string, Content> onChange, CancellationToken stop)
    {
        // Whatever the number of groups, about four subscriptions begin each second.
        var period = TimeSpan.FromSeconds(Math.Max(3, Region.Groups / 4));
        var subscribers = Enumerable.Range(0, Region.Groups).Select(group => new Background(
            Cluster.Log, end => LedgerClient.FollowAsync(Region.ClientOf(group), () => AnyReplicaOf(group), period, onChange, end)));
        return StopOnAsync([.. subscribers], stop);
    }

    public override Task<bool> SendCostlyAsync(int number) => Ledger.SendCostlyAsync(number);

    public override Task StartTimersAsync() => Ledger.StartTimersAsync();

    public override Task AwaitTimersAsync() => Ledger.AwaitTimersAsync();

    public override async Task<SoakNode?> LeaderAsync() =>
        await StatusAsync() is { } status ? Cluster.Members.MaxBy(node => status.LeadersOn(IdOf(node) ?? "")) : null;

    public override Task AwaitLeadersAsync() => Cluster.UntilAsync("a leader of each group", async () =>
    {
        if (await StatusAsync() is not { } status)
        {
            return "the proxy has no status";
        }

        var leaderless = status.Groups.Count(group => group.Leader is null);
        return leaderless == 0 ? null : $"{leaderless} groups have none";
    });

    public override Task<string> PlacementAsync() =>
        Task.FromResult(string.Join("; ", _status!.Groups.Select(group => string.Join(' ', group.Nodes.Order()))));

    public override Task<string> FingerprintAsync() => Task.FromResult(_status!.Nodes.First(node => node.IsReachable).BuildId);

    public override Task TransferAsync(SoakNode target)
    {
        var id = IdOf(target);
        var group = _status!.EntityGroups.FirstOrDefault(group => group.Nodes.Contains(id) && group.Leader != id);
        return group is null
            ? Task.CompletedTask
            : OperateAsync(Cluster.Members.Where(node => node != target), "transfer", id!, "--group", $"{group.Number}", "--timeout", "5");
    }

    /// <summary>A region admits a node by itself.</summary>
    public override Task AdmitAsync(SoakNode node) => Task.CompletedTask;

    public override async Task ExpelAsync(SoakNode node)
    {
        var id = IdOf(node)!;
        if (node.ProcessId is null)
        {
            // After ReplaceAfter, the region moves the replicas and forgets the node.
            await Cluster.UntilAsync($"the region to replace {node}", async () =>
                await StatusAsync() is { } status && status.GroupsUsing(id) == 0 ? null : "it still has replicas");
            return;
        }

        var others = Cluster.Members.Where(other => other != node);
        await Cluster.UntilAsync($"the removal of {node}", () => OperateAsync(others, "groups", "--remove-node", id));
    }

    protected override void Configure(AkkaConfigurationBuilder akka) => akka.WithRaftRegionProxy<IStateMachine>(
        Name,
        ExtractorFor(Cluster.Options),
        proxy =>
        {
            foreach (var node in Cluster.Members)
            {
                proxy.ContactPoints.Add(node.Address);
            }
        });

    protected override Task<Reply> ExecuteAsync(Request request) => Ledger.ExecuteAsync(request);

    protected override Task RestoreAsync(string backup)
    {
        var first = Cluster.Members[0];
        Cluster.Start(first, Cluster.SettingsOf(first) with { RestoreFrom = backup });
        Cluster.Joins = true;
        Cluster.Start(Cluster.Members.Skip(1));
        return Task.CompletedTask;
    }

    protected override async Task<string?> ProblemAsync()
    {
        SoakNode? downed = null;
        foreach (var node in Cluster.Members)
        {
            var probe = await Cluster.ProbeAsync(node, "readyz");
            if (probe.Passes && probe.Text.Contains(Downed))
            {
                downed ??= node;
            }
            else if (!probe.Text.StartsWith("Healthy", StringComparison.Ordinal))
            {
                return $"{node} is not healthy: {probe.Text}";
            }
        }

        if (ProblemIn(await StatusAsync()) is { } problem)
        {
            return problem;
        }

        // From now on, a node without data must not form another region.
        Cluster.Joins = true;
        return downed is null ? null : await RestartAsync(downed);
    }

    private static async Task StopOnAsync(Background[] subscribers, CancellationToken stop)
    {
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(subscribers.Select(subscriber => subscriber.DisposeAsync().AsTask()));
    }

    /// <summary>This needs an operator: Akka.Cluster never takes back an actor system that it has downed.</summary>
    private async Task<string> RestartAsync(SoakNode downed)
    {
        await Cluster.Log.DuringAsync(Operator, $"restarts {downed}, which Akka.Cluster has downed", downed.StopAsync);
        Cluster.Start(downed);
        return $"{downed} is starting again";
    }

    private string? ProblemIn(RegionStatus? status)
    {
        if (status is null or { IsUnformed: true })
        {
            return "the proxy has no status";
        }

        if (status.Groups.FirstOrDefault(group => group.IsMoving || group.Problem is not null) is { } troubled)
        {
            return $"group {troubled.Number}: {troubled.Problem ?? "it is moving"}";
        }

        var active = status.Nodes.Where(node => node.State == RegionNodeState.Active).Select(node => node.Id).ToList();
        var isEven = active.Count == Cluster.Members.Count
            && active.Max(status.ReplicasOn) - active.Min(status.ReplicasOn) <= 1
            && active.Max(status.LeadersOn) - active.Min(status.LeadersOn) <= 1;
        var shares = active.Select(node => $"{status.ReplicasOn(node)} replicas and {status.LeadersOn(node)} leaders");
        return isEven ? null : $"the active nodes have {string.Join(", ", shares)}";
    }

    private string? IdOf(SoakNode node) =>
        _status?.Nodes.FirstOrDefault(known => known.Address == node.Address && known.State == RegionNodeState.Active)?.Id;

    private string AnyReplicaOf(int group)
    {
        var nodes = _status!.Groups.Single(known => known.Number == group).Nodes;
        return nodes[Random.Shared.Next(nodes.Count)];
    }

    private async Task<RegionStatus?> StatusAsync()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(5));
        try
        {
            var status = await Region.StatusAsync(deadline.Token);
            _status = status.Groups.Count > 0 ? status : _status;
            return status.Groups.Count > 0 ? status : null;
        }
        catch (Exception failure) when (failure is RaftRequestException or OperationCanceledException)
        {
            return null;
        }
    }
}
