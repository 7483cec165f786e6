using System.CommandLine;
using System.Text.Json;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Leader;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using Spectre.Console;
using Command = System.CommandLine.Command;

namespace AkkaRaft.Node.Commands.Administration;

internal static class MemberCommand
{
    public static Command Create() => new("member", "Shows and changes the members of a running cluster.")
    {
        CreateList(), CreateAdd(), CreateRemove(), CreatePromote(), CreateMove(),
    };

    private static Command CreateList()
    {
        var command = new Command("list", "Shows the members according to the leader.");
        var options = new ClientOptions().AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var session = options.StartSession(parsed);
            var view = new ClusterView(session.Client, options.Contacts(parsed), options.Timeout(parsed));
            Write(await view.LeaderStatusAsync(cancellation), options.Json(parsed));
            return ExitCodes.Success;
        });
        return command;
    }

    private static Command CreateAdd()
    {
        var name = Name("The new server's name, akka-raft.server-id in its file.");
        var address = Address();
        var learner = new Option<bool>("--learner") { Description = "Keep it as a learner, which receives the log but does not vote." };
        var noWait = new Option<bool>("--no-wait") { Description = "Return when it is a learner; it becomes a voter automatically." };
        var command = new Command("add", "Adds a server that runs with akka-raft.join = on, and waits until it votes.")
        {
            name, address, learner, noWait,
        };
        var options = new ClientOptions().AddTo(command);
        command.SetAction((parsed, cancellation) =>
        {
            var id = new ServerId(parsed.GetRequiredValue(name));
            var change = new AddMember(id, AddressOf(options, parsed, address), Incarnation: 0, parsed.GetValue(learner));
            var waitFor = parsed.GetValue(learner) || parsed.GetValue(noWait) ? default(ServerId?) : id;
            return ChangeAsync(options, parsed, change, waitFor, cancellation);
        });
        return command;
    }

    private static Command CreatePromote()
    {
        var name = Name("The learner's name.");
        var noWait = new Option<bool>("--no-wait") { Description = "Return at once; it becomes a voter when it has caught up." };
        var command = new Command("promote", "Waits for a learner to catch up and makes it a voter.")
        {
            name, noWait,
        };
        var options = new ClientOptions().AddTo(command);
        command.SetAction((parsed, cancellation) =>
        {
            var id = new ServerId(parsed.GetRequiredValue(name));
            return ChangeAsync(options, parsed, new PromoteMember(id), parsed.GetValue(noWait) ? null : id, cancellation);
        });
        return command;
    }

    private static Command CreateRemove()
    {
        var name = Name("The member's name; it may be the leader, and need not be running.");
        var command = new Command("remove", "Removes a member. It cannot rejoin with the same data directory.") { name };
        var options = new ClientOptions().AddTo(command);
        command.SetAction((parsed, cancellation) =>
            ChangeAsync(options, parsed, new RemoveMember(new ServerId(parsed.GetRequiredValue(name))), waitFor: null, cancellation));
        return command;
    }

    private static Command CreateMove()
    {
        var name = Name("The member's name.");
        var address = Address();
        var command = new Command("move", "Changes the address of a member that has moved with its data.") { name, address };
        var options = new ClientOptions().AddTo(command);
        command.SetAction((parsed, cancellation) =>
        {
            var change = new MoveMember(new ServerId(parsed.GetRequiredValue(name)), AddressOf(options, parsed, address));
            return ChangeAsync(options, parsed, change, waitFor: null, cancellation);
        });
        return command;
    }

    private static Argument<string> Name(string description) => new Argument<string>("NAME") { Description = description }.NotEmpty();

    private static Argument<string> Address() => new Argument<string>("ADDRESS")
    {
        Description = "The member's address: host:port, or akka.tcp://system@host:port, akka.ssl.tcp with TLS.",
    }.NotEmpty();

    /// <summary>Member addresses omit the default actor path.</summary>
    private static string AddressOf(ClientOptions options, ParseResult parsed, Argument<string> address)
    {
        var path = options.PathOf(parsed, parsed.GetRequiredValue(address));
        return path.EndsWith("/user/raft", StringComparison.Ordinal) ? ActorPath.Parse(path).Address.ToString() : path;
    }

    private static async Task<int> ChangeAsync(
        ClientOptions options, ParseResult parsed, MemberChange change, ServerId? waitFor, CancellationToken cancellation)
    {
        var timeout = options.Timeout(parsed);
        await using var session = options.StartSession(parsed);
        var view = new ClusterView(session.Client, options.Contacts(parsed), timeout);
        await view.ChangeAsync(change, cancellation);
        var status = waitFor is { } id
            ? await WorkProgress.ShowAsync(options.Json(parsed), progress => view.UntilVoterAsync(id, progress, cancellation))
            : await view.LeaderStatusAsync(cancellation);
        Write(status, options.Json(parsed));
        return ExitCodes.Success;
    }

    private static void Write(RaftStatus status, bool json)
    {
        if (json)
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
                    role = status.Learners.Contains(member.Id) ? "learner" : "voter",
                    leads = member.Id == status.Server,
                    answers = !status.UnresponsiveMembers.Contains(member.Id),
                    lastIndex = LastIndexOf(member.Id, status)?.Value,
                    hasData = !status.MembersWithoutData.Contains(member.Id),
                }),
            }));
            return;
        }

        var table = new Table().Border(TableBorder.Rounded);
        table.AddColumns("name", "address", "role", "last index", "state");
        foreach (var member in status.Members)
        {
            var role = member.Id == status.Server ? "leader" : status.Learners.Contains(member.Id) ? "learner" : "voter";
            table.AddRow(
                Markup.Escape(member.Id.Value), Markup.Escape(member.Address), role, LastIndexOf(member.Id, status)?.ToString() ?? "-",
                Markup.Escape(StateOf(member.Id, status)));
        }

        StatusReport.Write(table);
    }

    /// <summary>A member's last index; null if it has not answered this leader yet.</summary>
    private static LogIndex? LastIndexOf(ServerId member, RaftStatus status) =>
        member == status.Server ? status.LastLogIndex
        : ProgressOf(member, status) is { MatchIndex.Value: > 0 } progress ? progress.MatchIndex : null;

    private static RaftMemberProgress? ProgressOf(ServerId member, RaftStatus status) =>
        status.Progress.FirstOrDefault(progress => progress.Id == member);

    private static string StateOf(ServerId member, RaftStatus status) => ProgressOf(member, status) switch
    {
        _ when status.MembersWithoutData.Contains(member) => "has lost its data and is rejoining",
        _ when status.UnresponsiveMembers.Contains(member) => "does not answer",
        { InstallingIndex.Value: > 0 } installing => StatusReport.InstallText(installing),
        { MatchIndex.Value: 0 } => "has not answered the new leader yet",
        { } progress when progress.MatchIndex < status.CommitIndex => "catching up",
        _ => "up to date",
    };
}
