namespace AkkaRaft.Messages;

/// <summary>Asks a region for its status, after removing a node or giving up lost ones, if any are named. It is safe to repeat.</summary>
internal sealed record RegionRequest(string NodeToRemove = "") : IRaftWireMessage, Akka.Event.IDeadLetterSuppression
{
    /// <summary>The group whose <see cref="RegionAnswer.Replicas"/> are wanted instead of the status, or null.</summary>
    public int? Group { get; init; }

    /// <summary>The entity whose group's replicas are wanted instead of the status, or empty.</summary>
    public string Entity { get; init; } = "";

    /// <summary>The nodes to recover the region without.</summary>
    public IReadOnlyList<string> LostNodes { get; init; } = [];

    /// <summary>Whether this is an operator's order to form the region. It must be repeated until the region has formed.</summary>
    public bool Forms { get; init; }

    public static string ActorNameOf(string region) => $"raft-region-{region}";
}

/// <summary>The answer to a <see cref="RegionRequest"/>. <c>Refusal</c> says why the request has failed.</summary>
internal sealed record RegionAnswer(RegionStatus Status, string? Refusal = null) : IRaftWireMessage, Akka.Event.IDeadLetterSuppression
{
    /// <summary>The actor paths of the requested group's replicas; empty if there is no such group.</summary>
    public IReadOnlyList<string> Replicas { get; init; } = [];

    /// <summary>For a request that names a group or an entity: how many groups of entities the region has.</summary>
    public int GroupCount { get; init; }

    /// <summary>With the status: the other regions of the host that answers. Its nodes are likely to serve those too.</summary>
    public IReadOnlyList<string> OtherRegions { get; init; } = [];

    /// <summary>The groups that the recovery has continued from a survivor.</summary>
    public IReadOnlyList<int> Recovered { get; init; } = [];

    /// <summary>The groups for which the recovery has found no survivor.</summary>
    public IReadOnlyList<int> StillDown { get; init; } = [];

    /// <summary>Whether the node has taken the order to form the region. If it never has, the region already existed.</summary>
    public bool HasOrder { get; init; }
}
