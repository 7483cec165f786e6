using System.Globalization;
using System.Text;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft.TestKit;

/// <summary>A message from one participant to another, or a note on one if <c>To</c> is null.</summary>
/// <param name="At">The virtual time.</param>
/// <param name="From">The sender, or the server that the note is about.</param>
/// <param name="To">The recipient.</param>
/// <param name="What">What happened. It becomes text only when it is shown, which most events never are.</param>
/// <param name="Delays">The delay of each copy that arrives; null if the message does not pass through the network.</param>
/// <param name="IsRoutine">Whether the message says nothing new.</param>
internal sealed record TraceEvent(TimeSpan At, string From, string? To, object What, TimeSpan[]? Delays, bool IsRoutine)
{
    public bool IsDropped => Delays is [];
}

/// <summary>Describes the events of a trace in a few words. It prints no id that differs between two runs of one seed.</summary>
internal sealed class TraceText(PayloadCodec codec)
{
    /// <summary>Keeps a large command from filling the screen.</summary>
    private const int MaxLength = 100;

    public string Of(TraceEvent happened)
    {
        var text = Describe(happened.What).ReplaceLineEndings(" ");
        var shortened = text.Length <= MaxLength ? text : $"{text[..MaxLength]}...";
        return happened.Delays switch
        {
            null or [{ Ticks: 0 }] => shortened,
            [] => $"{shortened}, dropped",
            var delays => $"{shortened}, arrives after {string.Join(" and ", delays.Select(Milliseconds))} ms",
        };
    }

    private static string Milliseconds(TimeSpan delay) => delay.TotalMilliseconds.ToString("0.#", CultureInfo.InvariantCulture);

    private static string Granted(bool isGranted) => isGranted ? "granted" : "refused";

    private static string Range(IReadOnlyList<LogEntry> entries) =>
        entries.Count == 1 ? $"entry {entries[0].Index}" : $"entries {entries[0].Index} to {entries[^1].Index}";

    private static string DescribePeerMessage(RaftMessage message) => message switch
    {
        AppendEntries { Entries.Count: 0 } => $"heartbeat (term {message.Term})",
        AppendEntries append => $"AppendEntries (term {message.Term}, {Range(append.Entries)})",
        AppendEntriesReply { Success: true } reply => $"AppendEntriesReply (has entry {reply.MatchIndex})",
        AppendEntriesReply reply => $"AppendEntriesReply (term {message.Term}, rejects entry {reply.RejectedIndex})",
        PreVoteReply reply => $"PreVoteReply ({Granted(reply.Granted)})",
        RequestVoteReply reply => $"RequestVoteReply (term {message.Term}, {Granted(reply.Granted)})",
        InstallSnapshot chunk => $"InstallSnapshot (entry {chunk.Snapshot.LastIncludedIndex}, from byte {chunk.Offset})",
        _ => $"{message.GetType().Name} (term {message.Term})",
    };

    private static string DescribeAnswer(Answer answer) => answer switch
    {
        ResultAnswer result => $"done at entry {result.Index}",
        NoResultAnswer none => $"no result at entry {none.Index}: {none.Why}",
        FailureAnswer { Failure: Rejection rejection } => $"rejected: {rejection.Reason}",
        FailureAnswer { Failure: UnknownOutcome doubt } => $"indeterminate: {doubt.Reason}",
        FailureAnswer failed => $"failed: {failed.Failure.Detail}",
        _ => "waiting",
    };

    /// <summary>The user's serializer or <c>ToString</c> may throw, which must not hide the failure that is being reported.</summary>
    private static string Print(Func<object> read)
    {
        try
        {
            return $"{read()}";
        }
        catch (Exception cause)
        {
            return $"(not printable: {cause.GetType().Name})";
        }
    }

    private object Read(Command request)
    {
        // Only the state machine knows the class of a typed request.
        if (request.SerializerId == PayloadCodec.TypedJsonId)
        {
            return $"{request.Manifest} {Encoding.UTF8.GetString(request.Data.Span)}";
        }

        // The token of a backup is random, also with a seed.
        var content = codec.Decode(request);
        return content is BackupQuery ? content.GetType().Name : content;
    }

    private string Describe(object what) => what switch
    {
        string note => note,
        TimerElapsed => "election timeout",
        RoleChanged { Role: RaftRole.Follower, Leader: { } leader } changed => $"follows {leader} in term {changed.Term}",
        RoleChanged changed => $"{changed.Role} in term {changed.Term}",
        SnapshotTaken taken => $"takes a snapshot at entry {taken.Snapshot.LastIncludedIndex}",
        SnapshotReceived received => $"installs a snapshot at entry {received.Snapshot.LastIncludedIndex}",
        AppliedCommand applied => $"applies entry {applied.Index}: {Print(() => applied.Command)}",
        RaftMessage message => DescribePeerMessage(message),
        ReportMessage => "report on the state machine",
        ClientMessage forwarded => $"forwards {string.Join(", ", forwarded.Requests.Take(MaxLength).Select(Describe))}",
        ProposeRequest { Entry: Command command } => $"propose {Print(() => Read(command))}",
        ProposeRequest { Entry: SessionCommand inSession } =>
            $"propose {Print(() => Read(inSession.Command))} (number {inSession.Sequence} of its session)",
        ProposeRequest other => $"propose {other.Entry.GetType().Name}",
        QueryRequest { Query: { } query } => $"query {Print(() => Read(query))}",
        Answer answer => DescribeAnswer(answer),
        _ => what.GetType().Name,
    };
}
