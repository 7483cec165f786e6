namespace AkkaRaft.Diagnostics;

/// <summary>Describes what a server without a history is waiting for. Callers prepend the server's name.</summary>
internal static class FormationText
{
    public const string OtherHistoryAdvice =
        "Check that each server runs on the right data directory. If so, choose one history, and move the data directories of the other"
        + " aside: the cluster will lack all writes of that history.";

    public static string Of(ServerId server, FormationStatus formation)
    {
        if (formation.Restored.Count > 1)
        {
            return $"is waiting because {Names(formation.Restored)} all have restored data: keep one, and move the data"
                + " directories of the others aside; the cluster will lack the writes that only they have";
        }

        if (formation.Found.Count > 0)
        {
            return OfFound(server, formation);
        }

        if (formation.Disagreeing.Count > 0)
        {
            return $"is waiting because {Names(formation.Disagreeing)} {(formation.Disagreeing.Count == 1 ? "is" : "are")}"
                + " configured with different members: make akka-raft.members the same on all of them";
        }

        return formation.Unresponsive.Count > 0
            ? $"is waiting for {Names(formation.Unresponsive)} to start:"
                + " a cluster is formed once all members confirm that they have no data"
            : "is forming the cluster";
    }

    private static string OfFound(ServerId server, FormationStatus formation)
    {
        var (first, members) = (formation.Found[0].Member, formation.Found[0].Configuration);
        var names = Names([.. formation.Found.Select(found => found.Member)]);
        if (formation.Restored.Contains(server))
        {
            return $"has restored data and will not join, because {names} {(formation.Found.Count == 1 ? "has" : "have")}"
                + " data of the cluster."
                + " To keep the cluster's data, move this server's data directory aside. To go back to the restored data, move those of"
                + " all others aside: the cluster loses every write since the backup";
        }

        return members.Members.Any() && !members.IsMember(server)
            ? $"has no data; {first} belongs to a cluster without this server: add it with akkaraft member add"
            : $"has no data and is waiting until the leader of {names} admits it";
    }

    private static string Names(IReadOnlyList<ServerId> servers) => string.Join(", ", servers);
}
