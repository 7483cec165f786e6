using AkkaRaft.Core;

namespace AkkaRaft;

/// <summary>
/// An entry that the state machine cannot apply. The server keeps voting and replicating, and applies nothing from this entry on. Deploy
/// code that can apply it, or call <see cref="RaftAdministration.SkipEntryAsync"/>.
/// </summary>
/// <param name="Index">The entry.</param>
/// <param name="Error">The type and message of the exception, and the type of the command.</param>
/// <param name="Servers">The servers that have reported a failure at this entry.</param>
/// <param name="Members">How many members the cluster has.</param>
public sealed record StateMachineFailure(LogIndex Index, string Error, IReadOnlyList<ServerId> Servers, int Members)
{
    /// <inheritdoc />
    public override string ToString() =>
        $"the state machine failed on {Servers.Count} of {Members} servers at entry {Index}: {Error}. Deploy code that can apply the"
        + $" entry, or leave it out: akkaraft skip {Index}";
}

/// <summary>Servers have different states after applying the same entries.</summary>
/// <param name="LastEqual">The last index at which the states were known to be equal, or 0.</param>
/// <param name="FirstDifferent">The first index at which they were found to differ.</param>
/// <param name="Servers">The servers that differ from the majority. Without a majority, all servers that were compared.</param>
/// <param name="Majority">A majority of the voters that have equal states; empty if there is none.</param>
public sealed record StateDivergence(
    LogIndex LastEqual, LogIndex FirstDifferent, IReadOnlyList<ServerId> Servers, IReadOnlyList<ServerId> Majority)
{
    internal const string LikelyCauses =
        "Likely causes: Random, DateTime.Now, Guid.NewGuid, the order of a Dictionary or HashSet, data that snapshots leave out, or a rule"
        + " that changed without a new version";

    /// <inheritdoc />
    public override string ToString() => $"states diverged between entries {LastEqual} and {FirstDifferent}: " + (Majority.Count > 0
        ? $"the state on {string.Join(", ", Servers)} differs from the majority ({string.Join(", ", Majority)}). {LikelyCauses}"
        : $"no majority agrees among {string.Join(", ", Servers)}. {LikelyCauses}");
}
