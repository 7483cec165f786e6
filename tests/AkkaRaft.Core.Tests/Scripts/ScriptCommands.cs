using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests.Scripts;

/// <summary>The commands that a script can use. docs/internals/testing.md describes them.</summary>
internal static class ScriptCommands
{
    private static readonly Dictionary<string, (string Usage, Action<ScriptLine, ScriptRun> Run)> All = new()
    {
        ["options"] = ("options [SERVER] KEY=VALUE ..., for servers that start from here on", ScriptSettings.SetOptions),
        ["servers"] = ("servers COUNT [term=T] [SERVER=TERM,TERM,...] ...", ScriptSettings.Servers),
        ["join"] = ("join SERVER", ScriptSettings.Join),
        ["wipe"] = ("wipe SERVER", ScriptSettings.Wipe),
        ["timeout"] = ("timeout SERVER", OnTimeout),
        ["heartbeat"] = ("heartbeat SERVER", OnHeartbeat),
        ["retry-reads"] = ("retry-reads SERVER", OnRetryReads),
        ["pass"] = ("pass TIME", OnPass),
        ["elect"] = ("elect SERVER", OnElect),
        ["deliver"] = ("deliver all|WAY [KIND] [first|last]", OnDeliver),
        ["settle"] = ("settle", OnSettle),
        ["drop"] = ("drop all|WAY [KIND] [first|last]", OnDrop),
        ["duplicate"] = ("duplicate all|WAY [KIND] [first|last]", OnDuplicate),
        ["hold"] = ("hold all|WAY [KIND] [first|last]", OnHold),
        ["release"] = ("release all|WAY [KIND] [first|last]", OnRelease),
        ["cut"] = ("cut SERVER, cut SERVER SERVER, cut SERVER ... | SERVER ..., or cut WAY", OnCut),
        ["heal"] = ("heal or heal SERVER SERVER", OnHeal),
        ["propose"] = ("propose SERVER COMMAND ...", OnPropose),
        ["read"] = ("read SERVER linearizable|linearizable-local|local, or stale max-age=TIME, or at-index index=N", OnRead),
        ["change"] = ("change SERVER add|add-learner|promote|remove SERVER ...", OnChange),
        ["transfer"] = ("transfer SERVER [SERVER]", OnTransfer),
        ["snapshot"] = ("snapshot SERVER", OnSnapshot),
        ["disk"] = ("disk SERVER stall|catch-up|full|free", OnDisk),
        ["disconnect"] = ("disconnect SERVER SERVER, the first sees its connection with the second end", OnDisconnect),
        ["crash"] = ("crash SERVER ...", OnCrash),
        ["restart"] = ("restart SERVER ...", OnRestart),
        ["status"] = ("status [SERVER ...]", (line, run) => ScriptReports.Status(run, Named(line, run))),
        ["logs"] = ("logs [SERVER ...]", (line, run) => ScriptReports.Logs(run, Named(line, run))),
        ["members"] = ("members [SERVER ...]", (line, run) => ScriptReports.Members(run, Named(line, run))),
        ["states"] = ("states [SERVER ...]", (line, run) => ScriptReports.States(run, Named(line, run))),
        ["log"] = ("log SERVER", (line, run) => ScriptReports.Log(run, Up(line, run))),
        ["progress"] = ("progress SERVER", (line, run) => ScriptReports.Progress(run, Up(line, run))),
        ["flight"] = ("flight", (_, run) => ScriptReports.Flight(run)),
    };

    public static void Run(ScriptLine line, ScriptRun run)
    {
        if (!All.TryGetValue(line.Name, out var command))
        {
            throw line.Error($"there is no command '{line.Name}'; the commands are {string.Join(", ", All.Keys)}");
        }

        line.Usage = command.Usage;
        run.Output.IsQuiet = line.IsQuiet;
        try
        {
            command.Run(line, run);
        }
        catch (Exception broken) when (broken is not ScriptException)
        {
            line.Usage = "";
            throw line.Error(broken.Message, broken);
        }

        line.End();
    }

    /// <summary>The servers that are named, or all of them.</summary>
    private static IReadOnlyList<ScriptedNode> Named(ScriptLine line, ScriptRun run)
    {
        var named = line.Servers().Select(id => Known(line, run, id)).ToList();
        return named.Count > 0 ? named : [.. run.Servers];
    }

    private static ScriptedNode Known(ScriptLine line, ScriptRun run, ServerId id) => run.Has(id)
        ? run[id]
        : throw line.Error($"there is no {id}; there are {string.Join(", ", run.Servers.Select(server => server.Id))}");

    /// <summary>Reads the next word, which must name a running server.</summary>
    private static ScriptedNode Up(ScriptLine line, ScriptRun run)
    {
        var server = Known(line, run, line.Server());
        return server.Server is not null ? server : throw line.Error($"{server.Id} is down; 'restart {server.Id}' starts it");
    }

    private static void OnTimeout(ScriptLine line, ScriptRun run)
    {
        var server = Up(line, run);
        run.FireTimer(server.Id, RaftTimer.Election, $"{server.Id}: election timeout");
    }

    private static void OnHeartbeat(ScriptLine line, ScriptRun run)
    {
        var server = Up(line, run);
        run.FireTimer(server.Id, RaftTimer.Heartbeat, $"{server.Id}: heartbeat timeout");
    }

    private static void OnRetryReads(ScriptLine line, ScriptRun run)
    {
        var server = Up(line, run);
        run.FireTimer(server.Id, RaftTimer.Reads, $"{server.Id}: time to ask for read indexes again");
    }

    private static void OnPass(ScriptLine line, ScriptRun run) => run.Cluster.Pass(line.Time(line.Word("a time")));

    private static void OnElect(ScriptLine line, ScriptRun run)
    {
        var server = Up(line, run);
        run.FireTimer(server.Id, RaftTimer.Election, $"{server.Id}: election timeout");
        OnSettle(line, run);
        if (server.Server!.Role != RaftRole.Leader)
        {
            throw line.Error($"{server.Id} is {server.Server.Role} and does not lead");
        }
    }

    private static void OnDeliver(ScriptLine line, ScriptRun run)
    {
        foreach (var message in Chosen(line, run.Cluster.Bag))
        {
            Remove(run.Cluster.Bag, message);
            run.Deliver(message);
        }
    }

    private static void OnSettle(ScriptLine line, ScriptRun run)
    {
        for (var bound = 2_000; run.Cluster.Bag.Count > 0; bound--)
        {
            if (bound == 0)
            {
                throw line.Error($"the servers do not come to rest; on its way is {ScriptMessages.Of(run.Cluster.Bag[0])}");
            }

            var message = run.Cluster.Bag[0];
            run.Cluster.Bag.RemoveAt(0);
            run.Deliver(message);
        }
    }

    private static void OnDrop(ScriptLine line, ScriptRun run)
    {
        foreach (var message in Chosen(line, run.Cluster.Bag))
        {
            Remove(run.Cluster.Bag, message);
            run.Output.AddHeader($"{ScriptMessages.Of(message)} (dropped)");
        }
    }

    private static void OnDuplicate(ScriptLine line, ScriptRun run) =>
        run.Cluster.Bag.AddRange(Chosen(line, run.Cluster.Bag));

    private static void OnHold(ScriptLine line, ScriptRun run) => Move(line, run.Cluster.Bag, run.Late);

    private static void OnRelease(ScriptLine line, ScriptRun run) => Move(line, run.Late, run.Cluster.Bag);

    private static void Move(ScriptLine line, List<RaftMessage> from, List<RaftMessage> to)
    {
        foreach (var message in Chosen(line, from))
        {
            Remove(from, message);
            to.Add(message);
        }
    }

    /// <summary>Removes only one occurrence: a duplicate is a separate message, although it is the same object.</summary>
    private static void Remove(List<RaftMessage> messages, RaftMessage message) =>
        messages.RemoveAt(messages.FindIndex(each => ReferenceEquals(each, message)));

    /// <summary>The messages that a command selects. It is an error if there are none.</summary>
    private static IReadOnlyList<RaftMessage> Chosen(ScriptLine line, List<RaftMessage> messages)
    {
        var (from, to) = line.Take("all") ? (null, null) : line.Way();
        var chosen = messages.Where(message => (from ?? message.From) == message.From && (to ?? message.To) == message.To).ToList();
        if (Array.Find(ScriptMessages.Kinds, line.Take) is { } kind)
        {
            chosen.RemoveAll(message => ScriptMessages.KindOf(message) != kind);
        }

        chosen = line.Take("first") ? [.. chosen.Take(1)] : line.Take("last") ? [.. chosen.TakeLast(1)] : chosen;
        if (line.HasMore)
        {
            throw line.Error($"'{line.Word("")}' is none of the kinds {string.Join(", ", ScriptMessages.Kinds)}, nor first or last");
        }

        return chosen.Count > 0 ? chosen : throw line.Error(
            "there is no such message; there are "
            + (messages.Count == 0
                ? "none"
                : string.Join("; ", messages.Select(message => $"{ScriptMessages.KindOf(message)} {ScriptMessages.Of(message)}"))));
    }

    private static void OnCut(ScriptLine line, ScriptRun run)
    {
        if (line.IsAtWay())
        {
            CutWay(line, run);
            return;
        }

        List<ServerId> ones = [Known(line, run, line.Server()).Id];
        List<ServerId> others = [];
        while (line.HasMore && !line.Take("|"))
        {
            ones.Add(Known(line, run, line.Server()).Id);
        }

        others.AddRange(line.Servers().Select(id => Known(line, run, id).Id));
        if (others.Count == 0)
        {
            others = ones.Count == 1 ? [.. run.Servers.Select(server => server.Id)] : ones[1..];
            ones = ones[..1];
        }

        foreach (var (one, other) in ones.SelectMany(one => others.Select(other => (one, other))))
        {
            run.Cluster.Cut(one, other);
        }
    }

    private static void CutWay(ScriptLine line, ScriptRun run)
    {
        var (from, to) = line.Way();
        foreach (var one in run.Servers.Where(server => from is null || server.Id == from))
        {
            foreach (var other in run.Servers.Where(server => to is null || server.Id == to))
            {
                run.Cluster.CutWay(one.Id, other.Id);
            }
        }
    }

    private static void OnHeal(ScriptLine line, ScriptRun run)
    {
        if (line.HasMore)
        {
            run.Cluster.Heal(Known(line, run, line.Server()).Id, Known(line, run, line.Server()).Id);
        }
        else
        {
            run.Cluster.Heal();
        }
    }

    private static void OnPropose(ScriptLine line, ScriptRun run)
    {
        var id = Up(line, run).Id;
        List<string> commands = [line.Word("a command")];
        while (line.HasMore)
        {
            commands.Add(line.Word(""));
        }

        var proposals = commands.Select(command => new Proposal(run.NextRequest(), Put(command), Forwarded: false)).ToList();
        var names = proposals.Zip(commands, (proposal, command) => $"{command} as {proposal.Request}");
        run.Step(id, new Propose(run.Now, proposals), $"{id}: propose {string.Join(", ", names)}");
    }

    private static void OnRead(ScriptLine line, ScriptRun run)
    {
        var id = Up(line, run).Id;
        var how = line.OneOf("linearizable", "linearizable-local", "local", "stale", "at-index");
        var read = new Read(run.Now, run.NextRequest(), Forwarded: false);
        read = how switch
        {
            "linearizable-local" => read with { Consistency = ReadConsistency.LinearizableLocal },
            "local" => read with { Consistency = ReadConsistency.Local },
            "stale" => read with
            {
                Consistency = ReadConsistency.Stale,
                MaxAge = line.Time(line.Value("max-age") ?? throw line.Error("a stale read lacks max-age=TIME")),
            },
            "at-index" => read with
            {
                Consistency = ReadConsistency.AtIndex,
                Index = new LogIndex(line.Number(line.Value("index") ?? throw line.Error("a read at an index lacks index=N"))),
            },
            _ => read,
        };
        run.Step(id, read, $"{id}: read {read.Request}, {how}");
    }

    private static void OnChange(ScriptLine line, ScriptRun run)
    {
        var id = Up(line, run).Id;
        List<MemberChange> changes = [];
        List<string> words = [];
        do
        {
            var what = line.OneOf("add", "add-learner", "promote", "remove");
            var member = line.Server();
            words.Add($"{what} {member}");
            changes.Add(what switch
            {
                "promote" => new PromoteMember(member),
                "remove" => new RemoveMember(member),
                _ => new AddMember(member, Address: "", run.IncarnationOf(member), AsLearner: what == "add-learner"),
            });
        }
        while (line.HasMore);
        var request = run.NextRequest();
        var change = new ChangeMembers(run.Now, request, changes, Forwarded: false);
        run.Step(id, change, $"{id}: {string.Join(", ", words)} as {request}");
    }

    private static void OnTransfer(ScriptLine line, ScriptRun run)
    {
        var id = Up(line, run).Id;
        var target = line.OptionalServer();
        var request = run.NextRequest();
        var header = $"{id}: transfer the leadership to {target?.Value ?? "the best placed"} as {request}";
        run.Step(id, new TransferLeadership(run.Now, request, target, Forwarded: false), header);
    }

    private static void OnSnapshot(ScriptLine line, ScriptRun run)
    {
        var id = Up(line, run).Id;
        run.Step(id, new SnapshotRequested(run.Now), $"{id}: a snapshot is wanted");
    }

    private static void OnDisk(ScriptLine line, ScriptRun run)
    {
        var server = Up(line, run);
        switch (line.OneOf("stall", "catch-up", "full", "free"))
        {
            case "stall":
                server.DiskIsStalled = true;
                break;
            case "catch-up":
                run.ResumeDisk(server.Id);
                break;
            case "full":
                run.Step(server.Id, new DiskSpaceChanged(run.Now, IsFull: true), $"{server.Id}: the disk is full");
                break;
            default:
                run.Step(server.Id, new DiskSpaceChanged(run.Now, IsFull: false), $"{server.Id}: the disk has room");
                break;
        }
    }

    private static void OnDisconnect(ScriptLine line, ScriptRun run)
    {
        var (server, peer) = (Up(line, run).Id, Known(line, run, line.Server()).Id);
        run.Step(server, new PeerDisconnected(run.Now, peer), $"{server}: its connection with {peer} ends");
    }

    private static void OnCrash(ScriptLine line, ScriptRun run)
    {
        do
        {
            run.Crash(Up(line, run).Id);
        }
        while (line.HasMore);
    }

    private static void OnRestart(ScriptLine line, ScriptRun run)
    {
        do
        {
            var server = Known(line, run, line.Server());
            if (server.Server is not null)
            {
                run.Crash(server.Id);
            }

            run.Start(server.Id);
        }
        while (line.HasMore);
    }
}
