using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Identity;

/// <summary>Why a server is still waiting to form or join a cluster. A member "has a history" once it has done either.</summary>
/// <param name="Unresponsive">Members that have not reported whether they have a history.</param>
/// <param name="Disagreeing">Members without a history that have a different member list.</param>
/// <param name="Restored">Members with restored or recovered data. At most one is allowed.</param>
/// <param name="Found">Members that have a history. Their leader has to admit this server.</param>
public sealed record FormationStatus(
    IReadOnlyList<ServerId> Unresponsive,
    IReadOnlyList<ServerId> Disagreeing,
    IReadOnlyList<ServerId> Restored,
    IReadOnlyList<HistoryFound> Found)
{
    /// <summary>Whether the cluster forms only when an operator says so, and none has.</summary>
    public bool NeedsOperator { get; init; }

    /// <summary>The absolute path of the server's data directory; empty if it has none.</summary>
    public string DataDirectory { get; init; } = "";

    /// <summary>The backup that the server has restored at its start, and would form the cluster from; otherwise empty.</summary>
    public string Backup { get; init; } = "";

    /// <summary>Compares by content.</summary>
    public bool Equals(FormationStatus? other) =>
        other is not null && Unresponsive.SequenceEqual(other.Unresponsive) && Disagreeing.SequenceEqual(other.Disagreeing)
        && Restored.SequenceEqual(other.Restored) && Found.SequenceEqual(other.Found)
        && NeedsOperator == other.NeedsOperator && DataDirectory == other.DataDirectory && Backup == other.Backup;

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(Unresponsive.Count, Disagreeing.Count, Restored.Count, Found.Count);
}

/// <summary>A member that belongs to a different history.</summary>
/// <param name="Member">The member.</param>
/// <param name="History">Its history id (<see cref="ClusterConfiguration.History"/>).</param>
/// <param name="Configuration">The earliest configuration that the member has.</param>
public sealed record HistoryFound(ServerId Member, long History, ClusterConfiguration Configuration);
