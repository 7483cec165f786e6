using System.Globalization;
using System.Text;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft.TestKit;

/// <summary>A message from one participant to another, or a note on one if <c>To</c> is null.</summary>
/// <param name="At">The virtual time.</param>
/// <param name="From">The sender, or the server that the note is about.</param>
/// <param name="To">The recipient.</param>
/// <param name="What">What happened. It becomes text only when it is shown, which most events never are.</param>
/// <param name="Delays">The delay of each copy that arrives; null if the message does not pass through the network.</param>
/// <param name="Topic">Who would want to see it.</param>
internal sealed record TraceEvent(TimeSpan At, string From, string? To, object What, TimeSpan[]? Delays, Topic Topic)
{
    public bool IsDropped => Delays is [];

    public bool IsIn(TraceView view) => view == TraceView.Application ? Topic == Topic.Application : IsDropped || Topic != Topic.Routine;
}

internal enum Topic
{
    /// <summary>A message that says nothing new, such as a heartbeat.</summary>
    Routine,
    Raft,
    Application,
}

/// <summary>A command has been applied. <c>Timer</c> names the timer that has sent it, if any.</summary>
internal sealed record EntryApplied(AppliedCommand Applied, string? Timer, string? Result);

internal sealed record EntryThrew(LogIndex Index, object Command, string? Timer, Exception Cause);

internal sealed record HandlerThrew(long Position, Exception Cause);

/// <summary>Describes the events of a trace in a few words. It prints no id that differs between two runs of one seed.</summary>
internal sealed class TraceText(PayloadCodec codec)
{
    /// <summary>Keeps a large command or result from filling the screen.</summary>
    private const int MaxLength = 100;

    public string Of(TraceEvent happened)
    {
        var text = PlainText.OneLine(Describe(happened.What));
        return happened.Delays switch
        {
            null or [{ Ticks: 0 }] => text,
            [] => $"{text}, dropped",
            var delays => $"{text}, arrives after {string.Join(" and ", delays.Select(Milliseconds))} ms",
        };
    }

    /// <summary>Shows a result as a client gets it. Most classes and all collections have no useful <c>ToString</c>.</summary>
    public string OfResult(object result, object? request) => Print(() => Read(codec.EncodeResult(result, request)));

    private static string Shortened(string text) => text.Length <= MaxLength ? text : $"{text[..MaxLength]}...";

    private static string OfTimer(string? timer) => timer is null ? "" : $" (timer '{Shortened(timer)}')";

    private static string OfCommand(AppliedCommand applied) =>
        Print(() => applied.Entity is { } entity ? new EntityMessage(entity, applied.Command) : applied.Command);

    private static string OfException(Exception cause) => $"{cause.GetType().Name}: {Print(() => cause.Message)}";

    private static string Milliseconds(TimeSpan delay) => delay.TotalMilliseconds.ToString("0.#", CultureInfo.InvariantCulture);

    private static string Granted(bool isGranted) => isGranted ? "granted" : "refused";

    /// <summary>
    /// Describes a rejection. It shows the detail for only two reasons, because only their details are the application's own words.
    /// </summary>
    private static string Rejected(RejectionReason reason, string? detail) =>
        reason is RejectionReason.CommandFailed or RejectionReason.InvalidCommand
            ? $"rejected: {reason}: {Shortened(detail ?? "")}"
            : $"rejected: {reason}";

    private static string Range(IReadOnlyList<LogEntry> entries) => Narrator.Entries(entries[0].Index, entries[^1].Index);

    private static string DescribePeerMessage(RaftMessage message) => message switch
    {
        AppendEntries { Carried.Count: 0 } => $"heartbeat (term {message.Term})",
        AppendEntries append => $"AppendEntries (term {message.Term}, {Range(append.Carried)})",
        AppendEntriesReply { Success: true } reply => $"AppendEntriesReply (has entry {reply.MatchIndex})",
        AppendEntriesReply reply => $"AppendEntriesReply (term {message.Term}, rejects entry {reply.RejectedIndex})",
        PreVoteReply reply => $"PreVoteReply ({Granted(reply.Granted)})",
        RequestVoteReply reply => $"RequestVoteReply (term {message.Term}, {Granted(reply.Granted)})",
        InstallSnapshot chunk => $"InstallSnapshot (entry {chunk.Snapshot.LastIncludedIndex}, from byte {chunk.Offset})",
        _ => $"{message.GetType().Name} (term {message.Term})",
    };

    /// <summary>Returns a value as short text, even if reading or printing it throws.</summary>
    /// <remarks>The user's serializer or <c>ToString</c> may throw, which must not hide the failure that is being reported.</remarks>
    private static string Print(Func<object> read)
    {
        try
        {
            return Shortened($"{read()}");
        }
        catch (Exception cause)
        {
            return $"(not printable: {cause.GetType().Name})";
        }
    }

    private object Read(Payload result) =>
        result.SerializerId == PayloadCodec.TypedJsonId ? Encoding.UTF8.GetString(result.Data.Span) : codec.Decode(result);

    private object Read(Command request)
    {
        // Only the state machine knows the class of a typed request.
        if (request.SerializerId == PayloadCodec.TypedJsonId)
        {
            return $"{request.Manifest} {Encoding.UTF8.GetString(request.Data.Span)}";
        }

        if (request.SerializerId == EntityPayload.SerializerId)
        {
            var (entity, payload) = EntityPayload.Unwrap(request);
            return $"{Read(payload)} of '{entity}'";
        }

        // The token of a backup is random, also with a seed.
        var content = codec.Decode(request);
        return content is BackupQuery ? content.GetType().Name : content;
    }

    private string DescribeAnswer(Answer answer) => answer switch
    {
        // The server's own results, such as the pages of a backup, have random tokens.
        ResultAnswer { Result: { SerializerId: not RaftMessageSerializer.Id } result } done =>
            $"done at entry {done.Index}: {Print(() => Read(result))}",
        ResultAnswer done => $"done at entry {done.Index}",
        NoResultAnswer none => $"no result at entry {none.Index}: {Shortened(none.Why)}",
        FailureAnswer { Failure: Rejection rejection } => Rejected(rejection.Reason, rejection.Detail),
        FailureAnswer { Failure: UnknownOutcome doubt } => $"indeterminate: {doubt.Reason}",
        FailureAnswer failed => $"failed: {failed.Failure.Detail}",
        LostAnswer => "send it again",
        _ => "waiting",
    };

    private string DescribeReply(Raft.Reply reply) => reply switch
    {
        Raft.Committed { NoResultReason: { } why } done => $"no result at entry {done.Index}: {Shortened(why)}",
        Raft.Committed done => Done(done.Index, done.Result),
        Raft.Answered done => Done(done.Index, done.Result),
        Raft.Rejected rejected => Rejected(rejected.Reason, rejected.Detail),
        Raft.Indeterminate doubt => $"indeterminate: {doubt.Reason}",
        Raft.QueryFailed failed => Shortened(failed.Message),
        _ => reply.GetType().Name,
    };

    private string Done(LogIndex index, object? result) =>
        result is null ? $"done at entry {index}" : $"done at entry {index}: {OfResult(result, request: null)}";

    private string Describe(object what) => what switch
    {
        string note => Shortened(note),
        TimerElapsed => "election timeout",
        RoleChanged { Role: RaftRole.Follower, Leader: { } leader } changed => $"follows {leader} in term {changed.Term}",
        RoleChanged changed => $"{changed.Role} in term {changed.Term}",
        Explanation explanation => explanation.Text,
        CommitAdvanced commit => commit.Text,
        SnapshotTaken taken => $"takes a snapshot at entry {taken.Snapshot.LastIncludedIndex}",
        SnapshotReceived received => $"installs a snapshot at entry {received.Snapshot.LastIncludedIndex}",
        EntryApplied(var applied, var timer, var result) =>
            $"applies entry {applied.Index}{OfTimer(timer)}: {OfCommand(applied)}{(result is null ? "" : $", returns {result}")}",
        EntryThrew(var index, var command, var timer, var cause) =>
            $"fails at entry {index}{OfTimer(timer)}: {Print(() => command)}, throws {OfException(cause)}",
        HandlerThrew(var position, var cause) => $"fails at event {position}: {OfException(cause)}",
        StoredEvent stored => $"publishes event {stored.Position}: {Print(() => Read(stored.Payload))}",
        RaftMessage message => DescribePeerMessage(message),
        ReportMessage => "report on the state machine",
        ClientMessage forwarded => Shortened($"forwards {string.Join(", ", forwarded.Requests.Take(MaxLength).Select(Describe))}"),
        ProposeRequest { Entry: Command command } => $"propose {Print(() => Read(command))}",
        ProposeRequest { Entry: SessionCommand inSession } =>
            $"propose {Print(() => Read(inSession.Command))} (number {inSession.Sequence} of its session)",
        ProposeRequest other => $"propose {other.Entry.GetType().Name}",
        QueryRequest { Query: { } query } => $"query {Print(() => Read(query))}",
        Raft.Propose proposal => $"propose {Print(() => proposal.Command)}",
        Raft.Query query => $"query {Print(() => query.Payload)}",
        Answer answer => DescribeAnswer(answer),
        Raft.Reply reply => DescribeReply(reply),
        _ => what.GetType().Name,
    };
}
