using AkkaRaft.Core;
using AkkaRaft.Server;
using static AkkaRaft.Dashboard.Html;

namespace AkkaRaft.Dashboard;

/// <summary>Writes the table of a state machine's members. What a member says about itself counts only if the others agree.</summary>
internal static class MemberTable
{
    public static string Render(IReadOnlyList<MemberView> members, ClusterState state)
    {
        var committed = members.Select(member => member.Status?.CommitIndex ?? LogIndex.Zero).DefaultIfEmpty().Max();
        var rows = members.Select(member => member.Status is { DownReason: null } status
            ? RunningRow(member.Member, status, state, committed)
            : AbsentRow(member, state, committed));
        return Table("Members", ["Member", "Role", "Term", "Last entry", "Committed", "Applied", "Lag", "Address"], rows);
    }

    /// <summary>Whether the cluster goes on without a server. A server that is cut off when it is removed never learns of it.</summary>
    public static bool IsOutside(ServerId server, ClusterState state) =>
        state.Best is { History: not 0 } best && best.Members.All(member => member.Id != server);

    private static TableRow RunningRow(RaftMember member, RaftStatus status, ClusterState state, LogIndex committed)
    {
        var (style, role) = status switch
        {
            _ when IsOutside(member.Id, state) => ("bad", "not a member"),
            { History: 0 } => ("", "waiting to join"),
            _ when state.Leader == member.Id => ("leader", "Leader"),
            { Role: RaftRole.Leader } => ("bad", "former leader"),
            _ when state.Best!.Learners.Contains(member.Id) => ("", "Learner"),
            _ => ("", $"{status.Role}"),
        };
        var lag = Math.Max(0, committed - status.LastApplied);
        return Row(style, member.Id, role, status.Term, status.LastLogIndex, status.CommitIndex, status.LastApplied, lag, member.Address);
    }

    private static TableRow AbsentRow(MemberView view, ClusterState state, LogIndex committed)
    {
        var role = view switch
        {
            _ when IsOutside(view.Member.Id, state) => "not a member",
            { Stranger: not null } => "wrong server",
            { Status: null } => "no answer",
            { Status.DownReason: HealthProbes.Starting } => "starting",
            _ => "down",
        };

        // A leader knows how far a silent member has come, unless it has not replied since the election.
        var progress = state.Best?.Progress.FirstOrDefault(member => member.Id == view.Member.Id && member.MatchIndex > LogIndex.Zero);
        var lag = progress is null ? "" : $"{Math.Max(0, committed - progress.MatchIndex)}";
        return Row("bad", view.Member.Id, role, "", $"{progress?.MatchIndex}", "", "", lag, view.Member.Address);
    }
}
