using System.IO.Hashing;
using System.Text;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>
/// Forms a region once. Akka.Cluster remembers nothing after a full restart, so its first view proves nothing. Instead, every member must
/// answer that it has no region, and all must name the same nodes. One node with data is enough to prevent a second region.
/// Beyond loopback, the region also needs an operator's order, because all its nodes may have been started in the wrong place.
/// </summary>
/// <param name="name">The region's name.</param>
/// <param name="self">This node.</param>
/// <param name="initialNodes">See <see cref="RaftRegionOptions.InitialNodes"/>.</param>
/// <param name="joins">Whether this node forms a region only from a backup.</param>
/// <param name="listensUntil">A node with data may know this address, and be outside the Akka.Cluster. It gets this long to speak.</param>
internal sealed class RegionFormation(string name, FormingNode self, int initialNodes, bool joins, TimeSpan listensUntil)
{
    // Limited because any process can claim to have a region.
    private const int MaxWithRegion = 64;

    private const string Options = nameof(RaftRegionOptions);

    private readonly SortedSet<string> _withRegion = new(StringComparer.Ordinal);
    private bool _hasAgreed;
    private TimeSpan _orderEndsAt;
    private ulong _orderedView;

    /// <summary>The node's data directory, which shows an operator whether the node runs in the wrong place.</summary>
    public string Directory { get; init; } = "";

    /// <summary>The path of the backup that this node has restored, or null.</summary>
    public string? Backup { get; init; }

    /// <summary>Whether only an operator's order is missing.</summary>
    public bool NeedsOperator { get; private set; }

    /// <summary>A hash of the region that this node would form; 0 if it would form none.</summary>
    public ulong View { get; private set; }

    public string WaitReason { get; private set; } = "the node is starting";

    /// <summary>What is wrong with the nodes' settings, or null. Waiting does not end it.</summary>
    public string? ConfigurationError { get; private set; }

    /// <inheritdoc cref="RegionStatus.IsUnformed" />
    /// <remarks>Once this node has agreed to a formation, a node with a region is just its founder.</remarks>
    public bool IsUnformed(TimeSpan now) => !joins && !self.HasBackup && now >= listensUntil && (_withRegion.Count == 0 || _hasAgreed);

    /// <summary>Whether this node has an order. It holds only for the nodes that it was given for, so it cannot form two regions.</summary>
    public bool HasOrder(TimeSpan now) => now < _orderEndsAt && _orderedView == View;

    /// <summary>Takes an operator's order, unless something else prevents the region. The operator repeats it while waiting.</summary>
    /// <param name="endsAt">When the order ends, on a monotonic clock.</param>
    public bool TryTakeOrder(TimeSpan endsAt)
    {
        if (View == 0)
        {
            return false;
        }

        _orderedView = View;
        _orderEndsAt = endsAt;
        return true;
    }

    /// <summary>Why a node with a restored backup accepts no placement from others. Joining them would discard the backup.</summary>
    public static string WhyNotJoin(string address) =>
        $"this node has restored a backup, but {address} already belongs to a region. To use the backup, stop the other nodes, move"
        + $" their data directories aside, and start all nodes again. To join them, unset {Options}.RestoreFrom and delete this node's"
        + " data directory";

    /// <summary>
    /// Records whether the node at an address has a region. Call this for each message. A node's silence proves nothing, so only its own
    /// word says that it has no region.
    /// </summary>
    public void OnHeard(string address, bool hasRegion)
    {
        if (!hasRegion)
        {
            _withRegion.Remove(address);
        }
        else if (_withRegion.Count < MaxWithRegion)
        {
            _withRegion.Add(address);
        }
    }

    /// <summary>Returns the first placement if this node is the founder, and all others agree.</summary>
    /// <param name="others">The nodes that this one has a link to.</param>
    /// <param name="members">The addresses of the other members of the Akka.Cluster, or of its seed nodes while it forms.</param>
    /// <param name="now">The time on a monotonic clock.</param>
    /// <param name="history">The id for a new region.</param>
    public PlacementMap? TryForm(IReadOnlyList<FormingNode> others, IEnumerable<string> members, TimeSpan now, long history)
    {
        View = 0;
        NeedsOperator = false;
        List<FormingNode> nodes = [.. others.Append(self).OrderBy(node => node.Id.Value)];
        ConfigurationError = _withRegion.Count == 0 ? ConfigurationErrorIn(nodes) : null;
        var obstacle = WhyNot(nodes, [.. members.Except(others.Select(node => node.Address))], now);
        if (obstacle is not null)
        {
            WaitReason = $"the region '{name}' is not formed yet: {obstacle}";
            return null;
        }

        var restorer = nodes.Find(node => node.HasBackup);
        var described = $"{self.Groups} {restorer?.Id} {string.Join(' ', nodes.Select(node => node.Id))}";
        View = XxHash64.HashToUInt64(Encoding.ASCII.GetBytes(described)) | 1;
        _hasAgreed = true;
        var undecided = others.Where(node => node.View != View).Select(node => node.Address).ToList();
        var isOrdered = HasOrder(now) || others.Any(node => node.HasOrder);
        if (undecided.Count == 0 && !isOrdered && nodes.Exists(node => node.IsBeyondLoopback))
        {
            NeedsOperator = true;
            WaitReason = $"the region '{name}' is not formed yet: {WaitsForOperator(restorer)}";
            return null;
        }

        WaitReason = undecided.Count == 0
            ? $"the region '{name}' is being formed"
            : $"the region '{name}' is not formed yet: it waits for {string.Join(", ", undecided)}, whose status says why";
        if ((restorer ?? nodes[0]) != self || undecided.Count > 0)
        {
            return null;
        }

        List<PlacedNode> placed = [.. nodes.Select(node => new PlacedNode(node.Id, node.Address, RegionNodeState.Active))];
        var format = nodes.Min(node => node.LatestFormat);
        return PlacementMap.First(history, placed, self.Groups, restorer?.Id) with
        {
            SampleGroups = [.. self.SampleGroups],
            Format = format,
            FirstFormat = format,
        };
    }

    private string WaitsForOperator(FormingNode? restorer)
    {
        const string waits = "is waiting for an operator to form the region";
        var form = OperatorCommands.At(self.Address).Quote($"form --region {name}");
        if (restorer == self)
        {
            return $"this node has restored the backup {Backup} in {Directory}, and {waits}. To go back to that backup, run {form}. If you"
                + $" have not asked for a restore, unset {Options}.RestoreFrom, move that directory aside, and start the node again";
        }

        var advice = restorer is null
            ? $"If the region is new, run {form}. If it has run before, start its nodes on their data directories instead, or restore a"
                + " backup"
            : $"To go back to the backup that {restorer.Address} has restored, run {form}";
        return $"this node has no data in {Directory}, and {waits}. {advice}";
    }

    private string? ConfigurationErrorIn(List<FormingNode> nodes)
    {
        var restorers = nodes.FindAll(node => node.HasBackup).ConvertAll(node => node.Address);
        if (restorers.Count > 1)
        {
            return $"{string.Join(" and ", restorers)} have each restored a backup. On all but one of them, unset {Options}.RestoreFrom"
                + " and delete the data directory";
        }

        if (nodes.Find(node => node.Groups != self.Groups) is { } other)
        {
            return $"{other.Address} has {other.Groups} groups, and this node {self.Groups}. Give all nodes the same extractor";
        }

        foreach (var node in nodes)
        {
            if (SampleIds.Difference(node.SampleGroups, self.SampleGroups) is { } difference)
            {
                return $"the extractor of {node.Address} {difference}. Give all nodes the same extractor. {SampleIds.Advice}";
            }
        }

        return null;
    }

    private string? WhyNot(List<FormingNode> nodes, List<string> silent, TimeSpan now)
    {
        const string waits = "this node has no data, and waits for the placement from another node";
        if (_withRegion.Min is { } formed)
        {
            return self.HasBackup ? WhyNotJoin(formed) : $"{waits}: {formed} has a region";
        }

        if (ConfigurationError is not null)
        {
            return ConfigurationError;
        }

        // Join prevents only an empty region. The node with a backup needs the others to restore it.
        if (joins && !nodes.Exists(node => node.HasBackup))
        {
            return waits;
        }

        if (silent.Count > 0)
        {
            return $"there is no answer from {string.Join(", ", silent)}. If that member does not run the region, set {Options}.Role."
                + " Otherwise it is starting, down or cut off";
        }

        if (nodes.Count < initialNodes)
        {
            var alone = nodes.Count == 1 ? $". {RaftRegionOptions.SingleNodeAdvice}" : "";
            return $"it needs {initialNodes} nodes of the Akka.Cluster ({Options}.InitialNodes), and has {nodes.Count}{alone}";
        }

        return now < listensUntil ? "it is listening for nodes with data" : null;
    }
}

/// <summary>What a node without a region says about itself.</summary>
internal sealed record FormingNode(NodeId Id, string Address, int Groups, bool HasBackup)
{
    /// <inheritdoc cref="RegionFormation.View" />
    public ulong View { get; init; }

    /// <summary>Whether its address names a host other than loopback.</summary>
    public bool IsBeyondLoopback { get; init; }

    /// <inheritdoc cref="RegionFormation.HasOrder" />
    public bool HasOrder { get; init; }

    /// <inheritdoc cref="KnownNode.LatestFormat" />
    public int LatestFormat { get; init; } = ClusterFormat.Base;

    /// <summary>The groups of the <see cref="SampleIds"/>, by its extractor.</summary>
    public IReadOnlyList<int> SampleGroups { get; init; } = [];
}
