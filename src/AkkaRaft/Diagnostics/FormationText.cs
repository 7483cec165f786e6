using AkkaRaft.Core;
using AkkaRaft.Core.Identity;

namespace AkkaRaft.Diagnostics;

/// <summary>Describes what a server needs before it can form or join a cluster. Callers prepend the server's name.</summary>
internal static class FormationText
{
    public const string OtherHistoryAdvice =
        "Check that each server runs on the right data directory. If so, choose one history to keep, and move the data directories"
        + " of the other history aside. The cluster loses all writes of the discarded history.";

    public static string Of(ServerId server, FormationStatus formation) => formation switch
    {
        { Restored.Count: > 1 } =>
            $"is waiting because {Names(formation.Restored)} all have restored data: keep one, and move the data"
            + " directories of the others aside; writes that exist only in those directories will be lost",
        { Found: { Count: > 0 } found } when formation.Restored.Contains(server) =>
            $"has restored data and will not join, because {Names(found.Select(each => each.Member))} {(found.Count == 1 ? "has" : "have")}"
            + " the cluster's data. To keep that data, move this server's data directory aside. To go back to the restored data,"
            + " move the data directories of all other servers aside: the cluster loses every write since the backup",
        { Found: [var first, ..] } when first.Configuration.Members.Any() && !first.Configuration.IsMember(server) =>
            $"has no data; {first.Member} belongs to a cluster without this server: add it with akkaraft member add",
        { Found.Count: > 0 } =>
            $"has no data and is waiting until the leader of {Names(formation.Found.Select(each => each.Member))} admits it",
        { Disagreeing.Count: > 0 } =>
            $"is waiting because {Names(formation.Disagreeing)} {(formation.Disagreeing.Count == 1 ? "is" : "are")}"
            + " configured with different members: make akka-raft.members the same on all of them",
        { Unresponsive.Count: > 0, Restored.Count: 1 } =>
            $"is waiting for {Names(formation.Unresponsive)} to start, with empty data directories and akka-raft.join = off",
        { Unresponsive.Count: > 0 } =>
            $"is waiting for {Names(formation.Unresponsive)} to start: a cluster is formed once all members confirm that they have no data",
        _ => "is forming the cluster",
    };

    private static string Names(IEnumerable<ServerId> servers) => string.Join(", ", servers);
}
