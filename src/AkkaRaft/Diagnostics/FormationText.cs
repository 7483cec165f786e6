using AkkaRaft.Core;
using AkkaRaft.Core.Identity;

namespace AkkaRaft.Diagnostics;

/// <summary>Describes what a server needs before it can form or join a cluster. Callers prepend the server's name.</summary>
internal static class FormationText
{
    public const string OtherHistoryAdvice =
        "Check that each server runs on the right data directory. If so, choose one history to keep, and move the data directories"
        + " of the other history aside. The cluster loses all writes of the discarded history.";

    private const int MaxContacts = 3;

    private static readonly OperatorCommands AnyMember = new(" --contact MEMBER");

    public static string Of(ServerId server, FormationStatus formation, IReadOnlyList<RaftMember> members) => formation switch
    {
        { Restored.Count: > 1 } =>
            $"is waiting because {Names(formation.Restored)} all have restored data: keep one, and move the data"
            + " directories of the others aside; writes that exist only in those directories will be lost",
        { Found: { Count: > 0 } found, Backup.Length: > 0 } =>
            $"has restored the backup {formation.Backup} and will not join, because {Names(found.Select(each => each.Member))}"
            + $" {(found.Count == 1 ? "has" : "have")} the cluster's data. To keep that data, {DiscardBackup(formation)}. To go back to the"
            + " backup, move the data directories of all other servers aside: the cluster loses every write since the backup",
        { Found: { Count: > 0 } found } when formation.Restored.Contains(server) =>
            $"has restored data and will not join, because {Names(found.Select(each => each.Member))} {(found.Count == 1 ? "has" : "have")}"
            + " the cluster's data. To keep that data, move this server's data directory aside. To go back to the restored data,"
            + " move the data directories of all other servers aside: the cluster loses every write since the backup",
        { Found: [var first, ..] } when first.Configuration.Members.Any() && !first.Configuration.IsMember(server) =>
            $"has no data; {first.Member} belongs to a cluster without this server. {HowToAdd(server, members, first.Member)}",
        { Found.Count: > 0 } =>
            $"has no data and is waiting until the leader of {Names(formation.Found.Select(each => each.Member))} admits it",
        { Disagreeing.Count: > 0 } =>
            $"is waiting because {Names(formation.Disagreeing)} {(formation.Disagreeing.Count == 1 ? "is" : "are")}"
            + " configured with different members: make akka-raft.members the same on all of them",
        { NeedsOperator: true } => WaitsForOperator(server, formation, members),
        { Unresponsive.Count: > 0, Restored.Count: 1 } =>
            $"is waiting for {Names(formation.Unresponsive)} to start, with empty data directories and akka-raft.join = off",
        { Unresponsive.Count: > 0 } =>
            $"is waiting for {Names(formation.Unresponsive)} to start: a cluster is formed once all members confirm that they have no data",
        _ => "is forming the cluster",
    };

    /// <summary>Says why an operator's order has not formed a cluster.</summary>
    public static string NotFormed(RaftStatus status)
    {
        var why = status.Formation is { } formation
            ? Of(status.Server, formation with { NeedsOperator = false }, status.Members)
            : $"is down: {status.DownReason}";
        return $"The cluster is not formed, because {status.Server} {why.TrimEnd('.')}. Try again when that has changed.";
    }

    /// <summary>
    /// Says how to add a server. The settings of a server that joins may name no other member, so that the contact is unknown.
    /// </summary>
    /// <param name="server">The server.</param>
    /// <param name="members">The members in its settings, including itself.</param>
    /// <param name="known">A server that is known to be a member, or null.</param>
    public static string HowToAdd(ServerId server, IReadOnlyList<RaftMember> members, ServerId? known = null)
    {
        var addressed = members.Where(member => member.Address.Length > 0).ToList();
        if (addressed.Find(member => member.Id == server) is not { } self)
        {
            return "The leader has to add it";
        }

        var others = addressed.Where(member => member != self).OrderBy(member => member.Id != known).Take(MaxContacts).ToList();
        var commands = others.Count > 0 ? OperatorCommands.At(others.Select(member => member.ContactPath)) : AnyMember;
        var add = commands.Quote("member add", $"{server} {self.ContactPath}");
        return others.Count > 0 ? $"Add it with {add}" : $"Add it with {add}, where MEMBER is the address of any member";
    }

    private static string WaitsForOperator(ServerId server, FormationStatus formation, IReadOnlyList<RaftMember> members)
    {
        var own = members.Where(member => member.Id == server).Select(member => member.ContactPath);
        var form = OperatorCommands.At(own).Quote("form");
        var place = formation.DataDirectory.Length > 0 ? $" in {formation.DataDirectory}" : "";
        var silent = formation.Unresponsive.Count > 0 ? $", and for {Names(formation.Unresponsive)} to start" : "";
        var waits = $"is waiting for an operator to form the cluster{silent}";
        return formation switch
        {
            { Backup.Length: > 0 } =>
                $"has restored the backup {formation.Backup}{place}, and {waits}. To go back to that backup, run {form}."
                + $" If you have not asked for a restore, {DiscardBackup(formation)}",
            { Restored: [var holder] } =>
                $"has no data{place}, and {waits}. To go back to the backup that {holder} has restored, run {form}",
            _ => $"has no data{place}, and {waits}. If the cluster is new, run {form}."
                + " If it has run before, start its servers on their data directories instead, or restore a backup",
        };
    }

    private static string DiscardBackup(FormationStatus formation) =>
        $"remove {nameof(RaftServerOptions.RestoreFrom)} or the call of {nameof(Raft.RestoreAsync)}, move {formation.DataDirectory} aside,"
        + " and start the server again";

    private static string Names(IEnumerable<ServerId> servers) => string.Join(", ", servers);
}
