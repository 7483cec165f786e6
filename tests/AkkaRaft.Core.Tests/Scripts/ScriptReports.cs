using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Tests.Harness;

namespace AkkaRaft.Core.Tests.Scripts;

/// <summary>Tables that show the state of the servers.</summary>
internal static class ScriptReports
{
    /// <summary>Roles, terms, votes and positions.</summary>
    public static void Status(ScriptRun run, IEnumerable<ScriptedNode> servers)
    {
        List<IReadOnlyList<string>> rows = [["server", "role", "term", "vote", "leader", "last", "commit", "applied"]];
        foreach (var each in servers)
        {
            rows.Add(each.Server is not { } server
                ? [each.Id.Value, "down"]
                :
                [
                    each.Id.Value, server.Role.ToString(), server.CurrentTerm.ToString(), NameOf(server.VotedFor), NameOf(server.Leader),
                    server.LastLogIndex.ToString(), server.CommitIndex.ToString(), server.LastApplied.ToString(),
                ]);
        }

        run.Output.AddTable(rows);
    }

    /// <summary>The term of each entry, by index, as in the paper's figures. A dot stands for an entry that only a snapshot has.</summary>
    public static void Logs(ScriptRun run, IReadOnlyList<ScriptedNode> servers)
    {
        var last = servers.Max(server => server.Server?.LastLogIndex.Value ?? 0);
        var indexes = Enumerable.Range(1, (int)last).Select(index => new LogIndex(index)).ToList();
        List<IReadOnlyList<string>> rows = [["index", .. indexes.Select(index => index.ToString())]];
        foreach (var each in servers)
        {
            rows.Add(each.Server is { } server ? [each.Id.Value, .. indexes.Select(index => CellOf(server, index))] : [each.Id.Value, "down"]);
        }

        run.Output.AddTable(rows);
    }

    /// <summary>The entries of one server, with their payloads.</summary>
    public static void Log(ScriptRun run, ScriptedNode server)
    {
        foreach (var entry in server.Log())
        {
            run.Output.Add($"{ScriptText.Of(entry)}{(entry.Index <= server.Server!.CommitIndex ? "" : " (not committed)")}");
        }
    }

    /// <summary>The latest configuration in each server's log.</summary>
    public static void Members(ScriptRun run, IEnumerable<ScriptedNode> servers)
    {
        foreach (var each in servers)
        {
            run.Output.Add($"{each.Id}: {each.Server?.Configuration.ToString() ?? "down"}");
        }
    }

    /// <summary>The leader's matchIndex and nextIndex for each other member.</summary>
    public static void Progress(ScriptRun run, ScriptedNode leader)
    {
        List<IReadOnlyList<string>> rows = [["member", "match", "next"]];
        rows.AddRange(leader.Server!.Progress.Select(
            member => (IReadOnlyList<string>)[member.Id.Value, member.MatchIndex.ToString(), member.NextIndex.ToString()]));
        run.Output.AddTable(rows);
    }

    /// <summary>What each state machine has applied.</summary>
    public static void States(ScriptRun run, IEnumerable<ScriptedNode> servers)
    {
        foreach (var each in servers)
        {
            run.Output.Add($"{each.Id}: {(each.Server is null ? "down" : ScriptText.StateOf(each))}");
        }
    }

    public static void Flight(ScriptRun run)
    {
        foreach (var message in run.Cluster.Bag)
        {
            run.Output.Add(ScriptMessages.Of(message));
        }

        foreach (var message in run.Late)
        {
            run.Output.Add($"{ScriptMessages.Of(message)} (late)");
        }
    }

    private static string CellOf(ProtocolView server, LogIndex index) =>
        server.EntryAt(index) is { } entry ? entry.Term.ToString() : index <= server.LastLogIndex ? "." : "";

    private static string NameOf(ServerId? id) => id?.Value ?? "-";
}
