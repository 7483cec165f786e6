using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Server;
using AkkaRaft.Wire;

namespace AkkaRaft.Node.Observer;

/// <summary>Reads the server's state and the end of its log for the dashboard.</summary>
internal sealed class ServerViewer(ActorSystem system, RaftSettings settings, SlowNetwork network)
{
    // Enough entries to fill the dashboard on the widest screen.
    private const int ShownEntries = 80;

    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    private readonly ActorSelection _raft = system.ActorSelection("/user/raft");
    private readonly ActorSelection _server = system.ActorSelection("/user/raft/server");
    private readonly EntryViews _entries = new(new PayloadCodec(system, settings.AllowJsonPayloads));

    public async Task<ObservedNode> ViewAsync(NodeOrder order, CancellationToken cancellation)
    {
        var report = new ObservedNode(Environment.ProcessId);
        if (await AskAsync<Reading>(_server, new ReadCore(server => Read(server, order)), cancellation) is not { } read)
        {
            // The server is recovering, busy, or down after a failure.
            var down = (await StatusAsync(cancellation))?.DownReason;
            return report with { DownReason = down == HealthProbes.Starting ? null : down };
        }

        return report with
        {
            Server = read.Server.Problem is null ? read.Server : await ExplainAsync(read.Server, cancellation),
            Log = order.Watched ? new LogView(read.Entries.ConvertAll(_entries.Of), read.Server.Commit, read.Discarded) : null,
            Proposals = [.. (await Task.WhenAll(read.Outcomes.Select(each => ConfirmAsync(each, cancellation)))).OfType<ProposalReport>()],
        };
    }

    private static List<string> Names(IEnumerable<ServerId> servers) => [.. servers.Select(server => server.Value)];

    /// <summary>Returns null if no answer comes in time. The dashboard shows that.</summary>
    private static async Task<T?> AskAsync<T>(ActorSelection actor, object request, CancellationToken cancellation)
        where T : class
    {
        try
        {
            return await actor.Ask<object>(request, Timeout, cancellation) as T;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private static string? ProblemOf(ProtocolView server) => server switch
    {
        { History: 0 } => "has no cluster yet",
        { UnhealthyReasons: not (UnhealthyReasons.None or UnhealthyReasons.Removed) } => "is unhealthy",
        _ => null,
    };

    private static List<LogEntry> LastEntries(ProtocolView server)
    {
        var first = Math.Max(server.LastIncludedIndex.Value, server.LastLogIndex.Value - ShownEntries) + 1;
        return [.. Enumerable.Range(0, ShownEntries).Select(i => server.EntryAt(new LogIndex(first + i))).OfType<LogEntry>()];
    }

    private async Task<RaftStatus?> StatusAsync(CancellationToken cancellation) =>
        (await AskAsync<Raft.StatusReply>(_raft, new Raft.Status(), cancellation))?.Status;

    /// <summary>Replaces a problem by the words that the command <c>status</c> has for it.</summary>
    private async Task<ServerView> ExplainAsync(ServerView server, CancellationToken cancellation) => await StatusAsync(cancellation) switch
    {
        { Formation: { } formation } status => server with { Problem = FormationText.Of(status.Server, formation, status.Members) },
        { Problems: var all } when all.FirstOrDefault(problem => problem.MakesUnhealthy) is { } problem =>
            server with { Problem = $"{server.Problem}: {problem.Description}" },
        _ => server,
    };

    /// <summary>Adds what the store has made of a committed write. Returns null if this server cannot tell.</summary>
    private async Task<ProposalReport?> ConfirmAsync(ProposalReport report, CancellationToken cancellation)
    {
        if (report.Outcome != Outcome.Committed)
        {
            return report;
        }

        var index = new LogIndex(report.Index);
        return (await AskAsync<StatusAnswer>(_raft, new ReadLogRequest(index, index), cancellation))?.Log?.Entries switch
        {
            not [{ Outcome: not LogReader.UnknownOutcome }] => null,
            [{ Error: null, Outcome: "" }] => report,
            [var refused] => report with
            {
                Outcome = Outcome.Rejected,
                Detail = $"Its entry {index} changed nothing ({refused.Error ?? refused.Outcome}).",
            },
        };
    }

    /// <summary>This runs in the server's actor, so it leaves the description of entries to the caller.</summary>
    private Reading Read(ProtocolView server, NodeOrder order)
    {
        var members = server.Configuration;
        var electionTimeout = settings.Protocol.ElectionTimeoutMax;
        var view = new ServerView(
            server.Role, server.CurrentTerm.Value, server.Leader?.Value, server.LastLogIndex.Value, server.LastLogTerm.Value,
            Names(members.Voters))
        {
            History = server.History,
            VotedFor = server.VotedFor?.Value,
            Commit = server.CommitIndex.Value,
            OutgoingVoters = Names(members.OutgoingVoters),
            Learners = Names(members.Learners),
            WithoutData = Names(server.MembersWithoutData),
            Hears = Names(server.Progress.Where(member => member.SinceContact < electionTimeout).Select(member => member.Id)),
            WaitsFor = server.GuardAllowsCampaign ? [] : Names(server.AwaitedVoters.Union(server.UnheardWitnesses)),
            Problem = ProblemOf(server),
            UntilElection = (server.ElectionDeadline - network.Scheduler.HighResMonotonicClock).TotalMilliseconds,
            ElectionTimeout = electionTimeout.TotalMilliseconds,
            Transit = network.Transit.TotalMilliseconds,
        };
        var outcomes =
            from awaited in order.Awaited
            let outcome = ProposalRelay.OutcomeOf(awaited, server)
            where outcome is not null
            select new ProposalReport(awaited.Id, outcome.Value, Index: awaited.Index);
        return new Reading(view, order.Watched ? LastEntries(server) : [], server.LastIncludedIndex.Value, [.. outcomes]);
    }

    private sealed record Reading(ServerView Server, List<LogEntry> Entries, long Discarded, List<ProposalReport> Outcomes);
}
