using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Server;
using AkkaRaft.Wire;

namespace AkkaRaft.Node.Observer;

/// <summary>Reads the server's state and the end of its log, and describes them for the dashboard.</summary>
internal sealed class ServerViewer(ActorSystem system, RaftSettings settings)
{
    // Enough entries to fill the dashboard on the widest screen.
    private const int ShownEntries = 80;

    private const int MaxCharacters = 60;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private readonly ActorSelection _server = system.ActorSelection("/user/raft/server");
    private readonly PayloadCodec _codec = new(system, settings.AllowJsonPayloads);
    private readonly TimeSpan _electionTimeout = settings.Protocol.ElectionTimeoutMax;
    private readonly ConditionalWeakTable<LogEntry, EntryView> _views = new();

    public async Task<(ServerView? Server, List<EntryView> Log)> ViewAsync(SlowNetwork network, CancellationToken cancellation)
    {
        try
        {
            var request = new ReadCore(server => Read(server, network));
            var (view, entries) = await _server.Ask<(ServerView, List<LogEntry>)>(request, Timeout, cancellation);
            return (view, entries.ConvertAll(entry => _views.GetValue(entry, ViewOf)));
        }
        catch (AskTimeoutException)
        {
            // The server is recovering, or waiting to restart after a failure.
            return (null, []);
        }
    }

    private (ServerView, List<LogEntry>) Read(ProtocolView server, SlowNetwork network)
    {
        var first = Math.Max(server.LastIncludedIndex.Value, server.LastLogIndex.Value - ShownEntries) + 1;
        var entries = Enumerable.Range(0, ShownEntries).Select(i => server.EntryAt(new LogIndex(first + i))).OfType<LogEntry>();
        var untilElection = server.ElectionDeadline - network.Scheduler.HighResMonotonicClock;
        var view = new ServerView(
            server.Role.ToString(), server.CurrentTerm.Value, server.Leader?.Value, server.VotedFor?.Value,
            server.LastLogIndex.Value, server.CommitIndex.Value, [.. server.Configuration.Voters.Select(voter => voter.Value)],
            untilElection.TotalMilliseconds, _electionTimeout.TotalMilliseconds, network.Transit.TotalMilliseconds);
        return (view, entries.ToList());
    }

    private EntryView ViewOf(LogEntry entry)
    {
        var text = TextOf(entry.Payload);
        return new EntryView(entry.Index.Value, entry.Term.Value, text.Length <= MaxCharacters ? text : $"{text[..(MaxCharacters - 1)]}…");
    }

    private string TextOf(EntryPayload payload) => payload switch
    {
        NoOp => "no-op",
        ConfigurationChange => "members",
        OpenSession or CloseSession => "session",
        TimeEntry => "time",
        CompareStates => "compare",
        DigestEntry digest => $"digest {digest.Compared}",
        Resync => "resync",
        FireTimer => "timer",
        HandlerChange change => $"handler {change.Handler}",
        SkipEntry { Error: not null } failed => $"fail {failed.Skipped}",
        SkipEntry skip => $"skip {skip.Skipped}",
        ActivateVersion activate => $"version {activate.Version}",
        SessionCommand command => TextOf(command.Command),
        Command command => TextOf(command),
        _ => payload.GetType().Name,
    };

    private string TextOf(Command command)
    {
        try
        {
            return Describe(_codec.Decode(command.SerializerId, command.Manifest, command.Data));
        }
        catch (SerializationException)
        {
            // A command from a newer version of the store. The state machine reports the error.
            return "unknown";
        }
    }

    private static string Describe(object command) => command switch
    {
        StoreRequest request => Describe(request.Body),
        PutRequest put => $"{ValueBytes.Of(put.Key)} = {ValueBytes.Of(put.Value)}",
        DeleteRangeRequest delete => $"delete {ValueBytes.Of(delete.Key)}{(delete.RangeEnd.IsEmpty ? "" : "…")}",
        TxnRequest { Success: [var only] } txn when ((object?)only.RequestPut ?? only.RequestDeleteRange) is { } write =>
            Describe(write) + (txn.Compare.Count > 0 ? "?" : ""),
        TxnRequest => "transaction",
        GrantLease or KeepLeaseAlive or RevokeLease => "lease",
        PublishMember => "address",
        _ => command.GetType().Name,
    };
}

/// <summary>Durations are in milliseconds of protocol time. On a leader, UntilElection is the time left to reach a quorum.</summary>
internal sealed record ServerView(
    string Role, long Term, string? Leader, string? VotedFor, long LastIndex, long Commit, IReadOnlyList<string> Voters,
    double UntilElection, double ElectionTimeout, double Transit);

/// <summary>A log entry as the dashboard shows it.</summary>
internal sealed record EntryView(long Index, long Term, string Text);
