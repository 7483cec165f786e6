using AkkaRaft.Core;
using AkkaRaft.Wire;

namespace AkkaRaft;

/// <summary>An entry of a server's log, in a form for people to read.</summary>
/// <param name="Index">Its position in the log.</param>
/// <param name="Term">The term of the leader that appended it.</param>
/// <param name="Kind">
/// <c>command</c> for a command of the state machine. The other kinds are AkkaRaft's own, such as <c>no-op</c>, <c>members</c> and
/// <c>open-session</c>.
/// </param>
/// <param name="Name">
/// A command's name, such as its <c>[JsonDerivedType]</c> discriminator; empty for other kinds.
/// A <c>timer</c> has the name and the content of its command, if the server has applied it since its start and still remembers it.
/// </param>
/// <param name="Json">
/// The content as one line of JSON. Passwords and tokens of the key-value store are left out. In a region, a command's content has the
/// properties <c>entity</c> and <c>command</c>.
/// </param>
public sealed record RaftLogEntry(LogIndex Index, Term Term, string Kind, string Name, string Json)
{
    /// <summary>Whether <see cref="Json"/> was cut off to fit into a message. It is then not valid JSON.</summary>
    public bool IsTruncated { get; init; }

    /// <summary>Why the servers have skipped the entry, such as the exception of its command; null if they have not.</summary>
    public string? Error { get; init; }

    /// <summary>When the leader appended the entry, or 0 if the log does not say.</summary>
    internal long UtcTicks { get; init; }

    /// <summary>What the entry means; empty if its name and its JSON must do. Read it through <see cref="EntryWords"/>.</summary>
    internal string Words { get; init; } = "";

    /// <summary>What became of a command that the server has applied; empty if there is nothing to add.</summary>
    internal string Outcome { get; init; } = "";

    /// <summary>Whether the entry has a command of the state machine, from a client or from a timer.</summary>
    internal bool IsCommand => Kind is EntryPrinter.CommandKind or EntryPrinter.TimerKind;
}
