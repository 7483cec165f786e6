using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Log;

/// <summary>An entry of the replicated log (Raft paper, section 5.3).</summary>
public sealed record LogEntry(LogIndex Index, Term Term, EntryPayload Payload)
{
    /// <summary>An estimate for the index, the term and the framing.</summary>
    private const int OverheadBytes = 3 * sizeof(long);

    /// <summary>
    /// The leader's clock in UTC, or the default value. One entry of a batch has a time, which also holds for the later ones.
    /// </summary>
    public DateTime Time { get; init; }

    /// <summary>
    /// The last entry that the leader knew to be applied when it appended this one, or 0 if an earlier entry already says so. The servers
    /// never skip such an entry by themselves, even if those that have applied it are gone or have forgotten.
    /// </summary>
    public LogIndex LeaderApplied { get; init; }

    /// <summary>The size that counts against byte limits: the payload plus a fixed overhead.</summary>
    public int SizeBytes => Payload.SizeBytes + OverheadBytes;
}

/// <summary>The content of a log entry.</summary>
public abstract record EntryPayload
{
    private protected EntryPayload()
    {
    }

    /// <summary>The size that counts against batch and frame limits.</summary>
    public abstract int SizeBytes { get; }
}

/// <summary>The empty entry that a new leader appends, to learn which entries are committed (Raft paper, section 8).</summary>
public sealed record NoOp : EntryPayload
{
    /// <summary>The shared instance, which says nothing about a leader.</summary>
    public static readonly NoOp Instance = new();

    /// <summary>The <see cref="StateMachineProfile.BuildId"/> of the leader that appended this entry, or 0 if it is unknown.</summary>
    public long LeaderBuildId { get; init; }

    /// <summary>The id of the <see cref="Replicated.AppliedMark"/> of the leader that appended this entry, or 0 if it is unknown.</summary>
    public long LeaderMark { get; init; }

    /// <summary>The <see cref="StateMachineProfile.Defaults"/> of the leader that appended this entry, or null.</summary>
    internal string? Defaults { get; init; }

    /// <inheritdoc />
    public override int SizeBytes => Defaults?.Length ?? 0;
}

/// <summary>A serialized command for the state machine, opaque to the protocol.</summary>
/// <param name="SerializerId">The identifier of the serializer that wrote <paramref name="Data"/>.</param>
/// <param name="Manifest">The serializer's type hint; may be empty.</param>
/// <param name="Data">The serialized command.</param>
public sealed record Command(int SerializerId, string Manifest, ReadOnlyMemory<byte> Data) : EntryPayload
{
    /// <summary>
    /// The default values that its writer may have left out of the data, or null. Requests and events have them, but entries do not.
    /// </summary>
    internal string? Defaults { get; init; }

    /// <inheritdoc />
    public override int SizeBytes => Data.Length + Manifest.Length + (Defaults?.Length ?? 0) + (2 * sizeof(int));

    /// <summary>Compares by content.</summary>
    public bool Equals(Command? other) =>
        other is not null && SerializerId == other.SerializerId && Manifest == other.Manifest && Data.Span.SequenceEqual(other.Data.Span);

    /// <inheritdoc />
    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.Add(SerializerId);
        hash.Add(Manifest);
        hash.AddBytes(Data.Span);
        return hash.ToHashCode();
    }
}

/// <summary>A membership change. It takes effect on a server as soon as it is appended (dissertation, section 4.1).</summary>
internal sealed record ConfigurationChange(ClusterConfiguration Configuration) : EntryPayload
{
    /// <inheritdoc />
    public override int SizeBytes => Configuration.SizeBytes;
}

/// <summary>Opens a client's session (dissertation, section 6.3).</summary>
/// <param name="Timeout">The session expires after this much replicated time without a command.</param>
/// <param name="Id">The session id, which the leader chooses. A client's request has 0.</param>
internal sealed record OpenSession(TimeSpan Timeout, SessionId Id = default) : EntryPayload
{
    /// <inheritdoc />
    public override int SizeBytes => 2 * sizeof(long);
}

/// <summary>Closes a client's session and discards its cached answers.</summary>
internal sealed record CloseSession(SessionId SessionId) : EntryPayload
{
    /// <inheritdoc />
    public override int SizeBytes => sizeof(long);
}

/// <summary>A command that is applied at most once, even if the log contains duplicates (dissertation, section 6.3).</summary>
/// <param name="SessionId">The session that it belongs to.</param>
/// <param name="Sequence">The command's number within the session, starting at 1. Retries use the same number.</param>
/// <param name="Acknowledged">The client has received all answers up to this sequence number.</param>
/// <param name="Command">The command.</param>
internal sealed record SessionCommand(SessionId SessionId, long Sequence, long Acknowledged, Command Command) : EntryPayload
{
    /// <inheritdoc />
    public override int SizeBytes => Command.SizeBytes + (3 * sizeof(long));
}

/// <summary>
/// Advances replicated time, the clock that all servers derive from the log and use to expire sessions and leases. A leader counts only the
/// time since its election, so this clock never runs faster than real time.
/// </summary>
/// <param name="Part">Whose time advances.</param>
/// <param name="Elapsed">The time since the leader's previous <c>TimeEntry</c> for the same clock, or since its election.</param>
internal sealed record TimeEntry(TimedPart Part, TimeSpan Elapsed) : EntryPayload
{
    /// <summary>For how long no session has been used; at most <see cref="Elapsed"/>.</summary>
    public TimeSpan Idle { get; init; }

    /// <inheritdoc />
    public override int SizeBytes => 3 * sizeof(long);
}

/// <summary>
/// The parts of the replicated state that count time. Sessions advance rarely and in large steps, which would end a new lease at once, so
/// each part has its own clock.
/// </summary>
internal enum TimedPart
{
    /// <summary>The clock that expires client sessions.</summary>
    Sessions = 1,

    /// <summary>The clock of a state machine with leases.</summary>
    StateMachine = 2,
}

/// <summary>
/// Applies the command of the earliest timer, if that timer is due at the time of this entry. The entry names no timer, so a duplicate from
/// another leader cannot fire one twice. It does nothing between a timer that has failed and the <see cref="SkipEntry"/> for that.
/// </summary>
internal sealed record FireTimer : EntryPayload
{
    /// <summary>The shared instance.</summary>
    public static readonly FireTimer Instance = new();

    /// <inheritdoc />
    public override int SizeBytes => 0;
}

/// <summary>Changes the record of an event handler.</summary>
/// <param name="Handler">The handler's name.</param>
/// <param name="Action">What to do.</param>
/// <param name="Position">The event that <see cref="HandlerAction.Advance"/> or <see cref="HandlerAction.Skip"/> refers to.</param>
internal sealed record HandlerChange(string Handler, HandlerAction Action, long Position = 0) : EntryPayload
{
    /// <inheritdoc />
    public override int SizeBytes => (3 * Handler.Length) + (2 * sizeof(long));
}

/// <summary>The kinds of <see cref="HandlerChange"/>.</summary>
internal enum HandlerAction
{
    /// <summary>Keeps all later events until the handler has them. It changes nothing if the handler is known.</summary>
    Register,

    /// <summary>The handler has all events up to the position.</summary>
    Advance,

    /// <summary>An operator gives up on the handler's next event.</summary>
    Skip,

    /// <summary>An operator removes the handler, with its backlog.</summary>
    Remove,
}

/// <summary>Discards old events. An event that a handler still needs stays, whatever its age.</summary>
/// <param name="PublishedUpTo">The latest time of an event that may go, in UTC.</param>
/// <param name="UpTo">The highest position of an event that may go.</param>
internal sealed record ExpireEvents(DateTime PublishedUpTo, long UpTo) : EntryPayload
{
    /// <inheritdoc />
    public override int SizeBytes => 2 * sizeof(long);
}

/// <summary>Holds or releases all event handlers and timers. A restore or a recovery holds them, and an operator releases them.</summary>
/// <param name="IsHeld">Whether they are held from here on.</param>
internal sealed record HoldChange(bool IsHeld) : EntryPayload
{
    /// <summary>The entry that begins a hold.</summary>
    public static readonly HoldChange Hold = new(IsHeld: true);

    /// <summary>The entry that ends a hold. It changes nothing if there is none.</summary>
    public static readonly HoldChange Release = new(IsHeld: false);

    /// <inheritdoc />
    public override int SizeBytes => sizeof(bool);
}

/// <summary>
/// What the state machine receives instead of an entry that was skipped (<see cref="SkipEntry"/>). It is never in a log. The command must
/// not run, but its session must remember the error, and its timer must count as fired.
/// </summary>
/// <param name="Original">The entry's own payload.</param>
/// <param name="Error">The type and message of the exception.</param>
internal sealed record SkippedPayload(EntryPayload Original, string Error) : EntryPayload
{
    /// <summary>The error of an entry that an operator has skipped.</summary>
    public const string ByOperator = "an operator skipped the entry";

    /// <summary>Whether an operator has skipped the entry.</summary>
    public bool IsByOperator { get; init; }

    /// <inheritdoc />
    public override int SizeBytes => Original.SizeBytes;

    /// <summary>Returns what the state machine receives for an entry that is skipped.</summary>
    internal static EntryPayload InPlaceOf(EntryPayload original, ApplySkip decision) =>
        decision.Error is null && original is not (FireTimer or SessionCommand)
            ? NoOp.Instance
            : new SkippedPayload(original, decision.Error ?? ByOperator) { IsByOperator = decision.Error is null };
}

/// <summary>
/// Skips an entry that the state machine cannot apply. Every server skips it, including on replay. Only the first decision about an entry
/// counts, and a later one changes nothing.
/// </summary>
/// <param name="Skipped">The entry to skip. It is committed, and no server has applied it.</param>
internal sealed record SkipEntry(LogIndex Skipped) : EntryPayload
{
    /// <summary>
    /// The error for the command's client, if a leader decided to fail the command. Null if an operator skips the entry.
    /// </summary>
    public string? Error { get; init; }

    /// <summary>
    /// If set, the operator also skips the entries between the two that fail with this <see cref="Replicated.EntryFailure.Kind"/>. Each
    /// still gets a decision of its own. A client sends an empty text, and the leader fills it in.
    /// </summary>
    public string? Covers { get; init; }

    /// <inheritdoc />
    public override int SizeBytes => sizeof(long) + (3 * ((Error?.Length ?? 0) + (Covers?.Length ?? 0)));
}

/// <summary>An entry of format 3 that says that skipped commands had succeeded. It has no effect, and nothing appends it.</summary>
/// <param name="First">The first entry of the range.</param>
/// <param name="Last">The last one.</param>
internal sealed record CommandsLost(LogIndex First, LogIndex Last) : EntryPayload
{
    /// <summary>Whether an operator has dealt with the losses in the range instead.</summary>
    public bool IsAccepted { get; init; }

    /// <inheritdoc />
    public override int SizeBytes => 2 * sizeof(long);
}

/// <summary>Activates a version of the state machine, which applies to all later entries.</summary>
/// <param name="Version">The version. Every member's code supports it.</param>
internal sealed record ActivateVersion(int Version) : EntryPayload
{
    /// <inheritdoc />
    public override int SizeBytes => sizeof(int);
}
