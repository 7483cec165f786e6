using Google.Protobuf;

namespace AkkaRaft.Wire;

internal static class MemberSchema
{
    public static IMessage Write(MemberProbe probe) => new Proto.MemberProbe { Number = probe.Number };

    public static MemberProbe Read(Proto.MemberProbe probe) => new(probe.Number);

    public static IMessage Write(StateReport report) => new Proto.StateReport
    {
        ClusterId = report.Route.ClusterId,
        From = report.Route.From.Value,
        To = report.Route.To.Value,
        LastApplied = report.LastApplied.Value,
        WantsReply = report.WantsReply,
        FailedAt = report.FailedAt.Value,
        History = report.History,
        LatestRules = report.LatestRules,
        Digests = { report.Digests.ToDictionary(digest => digest.Index.Value, digest => digest.Value) },
    };

    public static StateReport Read(Proto.StateReport report) => new(
        new Forwarding(report.ClusterId, new ServerId(report.From), new ServerId(report.To)),
        report.History,
        Checked.Index(report.LastApplied),
        Checked.Index(report.FailedAt),
        report.LatestRules,
        [.. report.Digests.Select(digest => new StateDigest(Checked.Index(digest.Key), digest.Value))],
        report.WantsReply);

    public static IMessage Write(MemberProbeAnswer answer)
    {
        var result = new Proto.MemberProbeAnswer
        {
            Number = answer.Number,
            ClusterId = answer.ClusterId,
            Server = answer.Server.Value,
            Incarnation = answer.Incarnation,
            LastLogIndex = answer.LastLogIndex.Value,
            IsWaiting = answer.IsWaiting,
        };
        if (answer.Down is { } down)
        {
            result.Down = down;
        }

        return result;
    }

    public static MemberProbeAnswer Read(Proto.MemberProbeAnswer answer) =>
        new(answer.Number, answer.ClusterId, new ServerId(answer.Server))
        {
            Incarnation = Checked.Number(answer.Incarnation),
            LastLogIndex = Checked.Index(answer.LastLogIndex),
            IsWaiting = answer.IsWaiting,
            Down = answer.HasDown ? answer.Down : null,
        };
}
