using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Hosting;
using AkkaRaft.Server;

namespace AkkaRaft.Dashboard;

/// <summary>Asks the host's servers and their members for their status. Requests that overlap share one round.</summary>
internal sealed class ClusterReader(ActorSystem system)
{
    public const int ShownCommands = 10;

    private const int EntriesPerRead = 15;

    /// <summary>Limits the search for commands, which the page repeats each second.</summary>
    private const int MaxReads = 10;

    /// <summary>How long a member has to answer. One that is down delays the page by this much.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly List<Source> _sources = [.. HostedServers.Of(system).All.Select(server => SourceOf(system, server))];
    private Task<ClusterOverview[]>? _round;

    public Task<ClusterOverview[]> ReadAsync()
    {
        using var scope = _gate.EnterScope();
        if (_round is not { IsCompleted: false })
        {
            _round = Task.WhenAll(_sources.Select(ReadAsync));
        }

        return _round;
    }

    private static Source SourceOf(ActorSystem system, HostedServer server)
    {
        var client = HostedClients.Create(system, server.Name, settings => settings with { Timeout = MaxWait });
        return new Source(server.Name, client, ((ExtendedActorSystem)system).Provider.DefaultAddress + server.ActorPath);
    }

    private static async Task<ClusterOverview> ReadAsync(Source source)
    {
        if (await StatusAsync(source.Client, source.Address).ConfigureAwait(false) is not { } own)
        {
            return new ClusterOverview(source.Name, Own: null, Members: []);
        }

        var asked = AskMembersAsync(source, own);
        var view = await WithEntriesAsync(source, new ClusterOverview(source.Name, own, Members: [])).ConfigureAwait(false);
        return view with { Members = await asked.ConfigureAwait(false) };
    }

    private static async Task<MemberView[]> AskMembersAsync(Source source, RaftStatus own)
    {
        // A server that has been removed, or has yet to be added, does not list itself.
        var known = own.Members.Append(new RaftMember(own.Server, own.Address)).DistinctBy(member => member.Id).ToList();
        var views = await Task.WhenAll(known.Select(AskAsync)).ConfigureAwait(false);

        // This server may lag behind a change of the members, and the leader may be one of the new ones.
        var best = ClusterState.Of([.. views.Select(view => view.Status).OfType<RaftStatus>()]).Best ?? own;
        var added = best.Members.ExceptBy(known.Select(member => member.Id), member => member.Id);
        return [.. views, .. await Task.WhenAll(added.Select(AskAsync)).ConfigureAwait(false)];

        async Task<MemberView> AskAsync(RaftMember member) => MemberView.Of(
            member, member.Id == own.Server ? own : await StatusAsync(source.Client, member.Address).ConfigureAwait(false), own);
    }

    private static async Task<ClusterOverview> WithEntriesAsync(Source source, ClusterOverview view)
    {
        try
        {
            return view with { Entries = await LatestEntriesAsync(source, view.Own!).ConfigureAwait(false) };
        }
        catch (Exception failure) when (failure is InvalidOperationException or ContactUnreachableException)
        {
            // With authentication on, the key-value store shows its entries only to root.
            return view with { WhyNoEntries = failure.Message };
        }
    }

    /// <summary>
    /// Reads the end of the log, backwards until it has enough commands, because AkkaRaft's own entries can outnumber the commands.
    /// </summary>
    private static async Task<List<RaftLogEntry>> LatestEntriesAsync(Source source, RaftStatus own)
    {
        List<RaftLogEntry> entries = [];
        var last = own.LastLogIndex;
        for (var read = 0; read < MaxReads && last > own.CompactedIndex; read++)
        {
            var first = new LogIndex(Math.Max(1, last.Value - EntriesPerRead + 1));
            entries.InsertRange(0, await source.Client.ReadLogAsync(source.Address, first, last).ToListAsync().ConfigureAwait(false));
            if (entries.Count(entry => entry.IsCommand) >= ShownCommands)
            {
                break;
            }

            last = new LogIndex(first.Value - 1);
        }

        return entries;
    }

    /// <summary>Asks a server for its status. Returns null if it does not answer, or if discovery has not found its address.</summary>
    private static async Task<RaftStatus?> StatusAsync(RaftClient client, string address)
    {
        try
        {
            return address.Length == 0 ? null : await client.StatusAsync(address).ConfigureAwait(false);
        }
        catch (ContactUnreachableException)
        {
            return null;
        }
    }

    private sealed record Source(string Name, RaftClient Client, string Address);
}

/// <summary>One state machine. <c>Own</c> is the status of this host's server; null if it does not answer.</summary>
internal sealed record ClusterOverview(string Name, RaftStatus? Own, IReadOnlyList<MemberView> Members)
{
    public IReadOnlyList<RaftLogEntry> Entries { get; init; } = [];

    public string? WhyNoEntries { get; init; }
}

/// <summary>A member, and its status if it answers.</summary>
internal sealed record MemberView(RaftMember Member, RaftStatus? Status)
{
    /// <summary>Who answers at the member's address instead; otherwise null.</summary>
    public string? Stranger { get; private init; }

    /// <summary>Keeps an answer only if it is the member's. Another server's role and indexes say nothing about this cluster.</summary>
    public static MemberView Of(RaftMember member, RaftStatus? answer, RaftStatus own)
    {
        var stranger = answer switch
        {
            null => null,
            _ when answer.ClusterId != own.ClusterId => $"{answer.Server} of the cluster {answer.ClusterId}",
            _ when answer.Server != member.Id => $"{answer.Server}",
            { History: not 0 } when own.History != 0 && answer.History != own.History => "a server with another history of this cluster",
            _ => null,
        };
        return new MemberView(member, stranger is null ? answer : null) { Stranger = stranger };
    }
}
