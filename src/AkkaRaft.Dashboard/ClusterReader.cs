using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Hosting;

namespace AkkaRaft.Dashboard;

/// <summary>Asks the host's servers and their members for their status. Requests that overlap share one round.</summary>
internal sealed class ClusterReader(ActorSystem system)
{
    private const int ShownEntries = 15;

    /// <summary>A member that is down delays the page by this much.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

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
        var client = HostedClients.Create(system, server.Name, settings => settings with { Timeout = Patience });
        return new Source(server.Name, client, ((ExtendedActorSystem)system).Provider.DefaultAddress + server.ActorPath);
    }

    private static async Task<ClusterOverview> ReadAsync(Source source)
    {
        if (await StatusAsync(source.Client, source.Address).ConfigureAwait(false) is not { } own)
        {
            return new ClusterOverview(source.Name, Own: null, Members: []);
        }

        var asked = Task.WhenAll(own.Members.Select(member => AskAsync(source.Client, member, own)));
        var view = await WithEntriesAsync(source, new ClusterOverview(source.Name, own, Members: [])).ConfigureAwait(false);
        return view with { Members = await asked.ConfigureAwait(false) };
    }

    private static async Task<MemberView> AskAsync(RaftClient client, RaftMember member, RaftStatus own) =>
        new(member, member.Id == own.Server ? own : await StatusAsync(client, member.Address).ConfigureAwait(false));

    private static async Task<ClusterOverview> WithEntriesAsync(Source source, ClusterOverview view)
    {
        var last = view.Own!.LastLogIndex;
        var first = new LogIndex(Math.Max(1, last.Value - ShownEntries + 1));
        try
        {
            var entries = await source.Client.ReadLogAsync(source.Address, first, last).ToListAsync().ConfigureAwait(false);
            return view with { Entries = entries };
        }
        catch (Exception failure) when (failure is InvalidOperationException or ContactUnreachableException)
        {
            // With authentication on, the key-value store shows its entries only to root.
            return view with { WhyNoEntries = failure.Message };
        }
    }

    /// <summary>Returns null if the server does not answer, or if discovery has not found its address.</summary>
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
internal sealed record MemberView(RaftMember Member, RaftStatus? Status);
