using AkkaRaft.Core;

namespace AkkaRaft.Node.Commands.Monitoring;

/// <summary>A cluster that cannot elect a leader because too many members have lost their data.</summary>
internal sealed record LostMajority(IReadOnlyList<ServerId> WithoutData, IReadOnlyList<(ServerId Id, LogIndex Last)> Survivors)
{
    public static LostMajority? Of(IReadOnlyList<NodeReport> reports)
    {
        var up = reports.Select(report => report.Status).OfType<RaftStatus>().Where(status => status.Down is null).ToList();
        var survivors = up.Where(status => status.History != 0).ToList();
        if (survivors.Count == 0 || survivors.Exists(status => status.Role == RaftRole.Leader))
        {
            return null;
        }

        var latest = survivors.MaxBy(status => status.LastLogIndex)!;
        var voters = latest.Members.Select(member => member.Id).Except(latest.Learners).ToList();
        var withoutData = voters.Where(latest.MembersWithoutData.Contains).ToList();
        return 2 * (voters.Count - withoutData.Count) > voters.Count
            ? null
            : new LostMajority(withoutData, [.. survivors.Select(status => (status.Server, status.LastLogIndex))]);
    }

    public string ToText() =>
        $"{string.Join(", ", WithoutData)} lost their data, and a majority is needed to continue. The cluster has stopped."
        + " Remaining data: "
        + $"{string.Join(", ", Survivors.Select(survivor => $"{survivor.Id} up to entry {survivor.Last}"))}."
        + " If the lost disks cannot be restored,"
        + " stop all nodes and recover from the survivor with the latest entry: akkaraft recover DATA_DIR --config NODE.conf";
}
