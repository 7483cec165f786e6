using System.Globalization;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;

namespace AkkaRaft.Wire;

/// <summary>Says in one plain line what a log entry asks for. The line has no secrets and no control characters.</summary>
internal static class EntryWords
{
    /// <summary>The most characters that a line shows of an entry. A mark follows them.</summary>
    public const int MaxLength = 1000;

    /// <summary>How the mark after a shortened text begins.</summary>
    public const string CutMark = "… (cut";

    /// <summary>Returns a line such as <c>set colour = blue</c> or <c>no-op: a new leader begins term 2</c>.</summary>
    public static string LineOf(LogEntry entry, PayloadCodec codec) => LineOf(new EntryPrinter(codec).Describe(entry));

    /// <inheritdoc cref="LineOf(LogEntry, PayloadCodec)" />
    public static string LineOf(RaftLogEntry entry) => (entry.Kind, Of(entry)) switch
    {
        (EntryPrinter.CommandKind, var command) => command,
        (var kind, "") => kind,
        var (kind, words) => $"{kind}: {words}",
    };

    /// <summary>Returns the line without the entry's kind.</summary>
    public static string Of(RaftLogEntry entry)
    {
        if (entry.Words.Length > 0)
        {
            return PlainText.OneLine(entry.Words);
        }

        // A user's command has no words, and an older server sends none at all.
        var text = entry.Json == "{}" ? entry.Name : $"{entry.Name} {entry.Json}".TrimStart();
        return PlainText.OneLine(Shortened(text));
    }

    /// <summary>Cuts a text that is too long, and marks the cut.</summary>
    public static string Shortened(string text, int maxLength = MaxLength) =>
        text.Length <= maxLength ? text : $"{StoredText.Cut(text, maxLength)}{CutMark})";

    /// <summary>Explains one of AkkaRaft's own entries. Returns an empty text for a command.</summary>
    public static string OfOwn(LogEntry entry) => entry.Payload switch
    {
        NoOp => $"a new leader begins term {entry.Term}",
        ConfigurationChange change => Of(change.Configuration),
        OpenSession => "a client opens a session, so that each of its commands is applied only once",
        CloseSession => "a client closes its session",
        TimeEntry { Part: TimedPart.Sessions } time => $"the clock that expires idle sessions advances by {Duration(time.Elapsed)}",
        TimeEntry time => $"the state machine's clock, which expires leases and the like, advances by {Duration(time.Elapsed)}",
        FireTimer => "the earliest timer fires, if it is due",
        HandlerChange change => Of(change),
        ExpireEvents expiry => $"the handled events from {expiry.PublishedUpTo:u} or earlier are discarded",
        HoldChange { IsHeld: true } => "the event handlers and timers of this restored cluster wait for an operator",
        HoldChange => "an operator releases the event handlers and timers",
        SkipEntry { Error: { } error } skip => $"all servers skip entry {skip.Skipped}, because its command failed: {error}",
        SkipEntry { Covers: { } kind } skip => $"an operator skips entry {skip.Skipped}, and the entries since then that fail with {kind}",
        SkipEntry skip => $"an operator skips entry {skip.Skipped}",
        CommandsLost { IsAccepted: true } lost => $"an operator accepts the loss of commands in entries {lost.First} to {lost.Last}",
        CommandsLost lost => $"commands that had succeeded were skipped in entries {lost.First} to {lost.Last}",
        ActivateVersion activate => $"version {activate.Version} of the state machine applies from here on",
        CompareStates => "each server computes a checksum of its state",
        DigestEntry { Value: "" } digest => $"the leader could not compute its checksum for entry {digest.Compared}",
        DigestEntry digest => $"the leader records its checksum for entry {digest.Compared}, and each server compares its own",
        Resync => "an operator lets the servers whose state differs take the leader's",
        _ => "",
    };

    public static string Duration(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.###} s");

    private static string Of(ClusterConfiguration members)
    {
        var voters = members.IsJoint
            ? $"the voters are changing from {Names(members.OutgoingVoters)} to {Names(members.Voters)}"
            : $"the voters are {Names(members.Voters)}";
        return members.Learners.IsEmpty ? voters : $"{voters}; the log also goes to {Names(members.Learners)}, without a vote";
    }

    private static string Of(HandlerChange change) => change.Action switch
    {
        HandlerAction.Register => $"events are kept for the handler '{change.Handler}' until it has handled them",
        HandlerAction.Advance => $"the handler '{change.Handler}' has handled all events up to {change.Position}",
        HandlerAction.Skip => $"an operator skips event {change.Position} for the handler '{change.Handler}'",
        HandlerAction.Remove => $"an operator removes the handler '{change.Handler}'",
        _ => "",
    };

    private static string Names(IEnumerable<ServerId> servers) => string.Join(", ", servers);
}
