using System.CommandLine;
using System.Text.Json;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Terminal;
using Spectre.Console;

namespace AkkaRaft.Node.Commands.Administration;

/// <summary>The command <c>member</c>, which lists, adds, removes, promotes and moves members.</summary>
internal static class MemberCommand
{
    public static Command Create()
    {
        const string listHelp = "Shows the members according to the leader, with their lag and health; exit code 1 if it prints an error.";
        const string addHelp = "Adds a server that runs with akka-raft.join = on, and waits until it becomes a voter.";
        var name = Parameters.Text("NAME", "The member's name: akka-raft.server-id in its configuration.");
        var address = Parameters.Text("ADDRESS", "The member's address: host:port or akka.tcp://system@host:port (akka.ssl.tcp with TLS).");
        var learner = Parameters.Flag("--learner", "Keep the member as a learner, which receives the log but does not vote.");
        var noWait = Parameters.Flag("--no-wait", "Do not wait for the member to catch up. It still becomes a voter afterwards.");
        return new Command("member", "Shows and changes the members of a running cluster.")
        {
            ClientCall.Define("list", listHelp, [], async call =>
                call.Failed = !await WriteAsync(call, await call.NewView().LeaderStatusAsync()), RegionScope.OneGroup),
            ClientCall.Define("add", addHelp, [name, address, learner, noWait], call =>
            {
                var change = new AddMember(IdIn(call), AddressIn(call), Incarnation: 0, call.Get(learner));
                return ChangeAsync(call, change, untilVoter: !call.Get(learner) && !call.Get(noWait));
            }, RegionScope.Members),
            ClientCall.Define("remove", "Removes a member, running or not. It cannot rejoin with the same data directory.", [name], call =>
                ChangeAsync(call, new RemoveMember(IdIn(call))), RegionScope.Members),
            ClientCall.Define("promote", "Waits for a learner to catch up and makes it a voter.", [name, noWait], call =>
                ChangeAsync(call, new PromoteMember(IdIn(call)), untilVoter: !call.Get(noWait)), RegionScope.Members),
            ClientCall.Define("update", "Changes the address of a member that has moved with its data.", [name, address], call =>
                ChangeAsync(call, new UpdateMember(IdIn(call), AddressIn(call))), RegionScope.Members),
        };

        ServerId IdIn(ClientCall call) => new(call.Get(name));

        // Member addresses omit the default actor path.
        string AddressIn(ClientCall call)
        {
            var path = call.PathOf(call.Get(address));
            return path.EndsWith("/user/raft", StringComparison.Ordinal) ? ActorPath.Parse(path).Address.ToString() : path;
        }
    }

    private static async Task ChangeAsync(ClientCall call, MemberChange change, bool untilVoter = false)
    {
        await call.LoginAsync();
        var view = call.NewView();
        await view.ChangeAsync(change);
        var status = untilVoter
            ? await WorkProgress.ShowAsync(call.Json, progress => view.UntilVoterAsync(change.Id, progress))
            : await view.LeaderStatusAsync();
        await WriteAsync(call, status);
    }

    /// <summary>Prints the members. Returns whether all that have answered are healthy.</summary>
    private static async Task<bool> WriteAsync(ClientCall call, RaftStatus status)
    {
        var answers = await Task.WhenAll(status.Members.Select(member => AskAsync(call, member, status)));
        var reports = answers.ToDictionary(report => new ServerId(report.Name));
        var faults = answers.Select(report => report.Status).OfType<RaftStatus>().SelectMany(FaultsOf).Distinct().ToList();
        if (call.Json)
        {
            Console.WriteLine(JsonSerializer.Serialize(new
            {
                cluster = status.ClusterId,
                leader = status.Server.Value,
                changing = status.IsChangingMembers,
                members = status.Members.Select(member => new
                {
                    name = member.Id.Value,
                    address = member.Address,
                    role = RoleOf(member.Id, status),
                    leads = member.Id == status.Server,
                    answers = !status.UnresponsiveMembers.Contains(member.Id),
                    lastIndex = LastIndexOf(member.Id, status)?.Value,
                    lag = StatusReport.LagOf(reports[member.Id], status),
                    healthy = reports[member.Id].Status is { } own ? !FaultsOf(own).Any() : (bool?)null,
                    hasData = !status.MembersWithoutData.Contains(member.Id),
                }),
            }));
            return faults.Count == 0;
        }

        var table = new Table().Border(TableBorder.Rounded).AddColumns("name", "address", "role", "last index", "lag", "state");
        foreach (var member in status.Members)
        {
            var role = member.Id == status.Server ? "leader" : RoleOf(member.Id, status);
            var lag = StatusReport.LagOf(reports[member.Id], status);
            table.AddRow(
                TextOutput.Cell(member.Id.Value), TextOutput.Cell(member.Address), role, LastIndexOf(member.Id, status)?.ToString() ?? "-",
                lag?.ToString() ?? "-", TextOutput.Cell(StateOf(member.Id, status, reports[member.Id].Status, lag)));
        }

        StatusReport.Write(table);
        TextOutput.Print(faults.Select(fault => $"Error: {fault}"));
        return faults.Count == 0;
    }

    /// <summary>The leader knows which entries a member has. Only the member knows what it has applied, and whether it serves.</summary>
    private static async Task<NodeReport> AskAsync(ClientCall call, RaftMember member, RaftStatus leader)
    {
        var own = member.Id == leader.Server ? leader : null;
        if (own is null && member.Address.Length > 0 && !leader.UnresponsiveMembers.Contains(member.Id))
        {
            own = await StatusReport.ReachAsync(call.Client, ContactPoint.Parse(member.Address), call.ConnectTimeout);
        }

        // From this machine, the member's address may lead to another server.
        return new NodeReport(member.Address, member.Id.Value, own?.Server == member.Id ? own : null);
    }

    private static IEnumerable<string> FaultsOf(RaftStatus own) => own.DownReason is { } why
        ? [$"{own.Server} is down: {why}"]
        : own.Problems.Where(problem => problem.MakesUnhealthy).Select(problem => problem.Description);

    private static string RoleOf(ServerId member, RaftStatus status) => status.Learners.Contains(member) ? "learner" : "voter";

    /// <summary>A member's last index; null if it has not answered this leader yet.</summary>
    private static LogIndex? LastIndexOf(ServerId member, RaftStatus status) => member == status.Server
        ? status.LastLogIndex
        : status.Progress.FirstOrDefault(progress => progress.Id == member && progress.MatchIndex.Value > 0)?.MatchIndex;

    private static string StateOf(ServerId member, RaftStatus status, RaftStatus? own, long? lag) =>
        status.Progress.FirstOrDefault(each => each.Id == member) switch
        {
            _ when StatusReport.OutdatedText(own, status) is { } outdated => outdated,
            _ when status.MembersWithoutData.Contains(member) => "has lost its data and is rejoining",
            _ when status.UnresponsiveMembers.Contains(member) => "does not answer",
            { Installing: not null } installing => StatusReport.InstallText(installing),
            _ when own is not null && FaultsOf(own).Any() => "unhealthy",
            { MatchIndex.Value: 0 } => "has not answered the new leader yet",
            var progress when lag > 0 || progress?.MatchIndex < status.CommitIndex => "catching up",
            _ when own is null => "has all entries, but does not answer this command",
            _ => "up to date",
        };
}
