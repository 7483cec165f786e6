using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Wire;

namespace AkkaRaft;

/// <summary>Servers have halted, because their states differ from the one that the leader has answered its clients from.</summary>
/// <param name="LastEqual">The last index at which their states were known to be right, or 0.</param>
/// <param name="FirstDifferent">The first index at which one was found to differ.</param>
/// <param name="Servers">The servers that have halted. The <see cref="RaftStatus.StateMachineFailure"/> of each has the way out.</param>
public sealed record StateDivergence(LogIndex LastEqual, LogIndex FirstDifferent, IReadOnlyList<ServerId> Servers) : IPipedResult
{
    internal const string LikelyCauses =
        "Likely causes: a rule or a setting that changed without a new version, Random, DateTime.Now, Guid.NewGuid, the order of a"
        + " Dictionary or HashSet, or data that snapshots leave out";

    /// <inheritdoc />
    public override string ToString() =>
        $"states diverged between entries {LastEqual} and {FirstDifferent}: the state on {string.Join(", ", Servers)} differs from the"
        + " digest in the log. The status there has the way out";

    internal static StateDivergence? Of(ProtocolView protocol)
    {
        if (protocol.DivergedMembers is not { Count: > 0 } reports)
        {
            return null;
        }

        var first = reports.Select(report => report.Divergence!).MinBy(divergence => divergence.Compared)!;
        return new StateDivergence(first.LastEqual, first.Compared, [.. reports.Select(report => report.From).Order()]);
    }
}
