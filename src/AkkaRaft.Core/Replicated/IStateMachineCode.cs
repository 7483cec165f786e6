using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Replicated;

/// <summary>The user's state machine, as <see cref="ReplicatedState{TAnswer}"/> calls it. Any of these calls may throw.</summary>
/// <typeparam name="TAnswer">What a command's client gets, and its session keeps.</typeparam>
internal interface IStateMachineCode<TAnswer>
{
    /// <summary>Whether <see cref="Apply"/> leaves the state unchanged if it throws.</summary>
    bool ApplyIsAtomic { get; }

    /// <summary>Whether the state has a deadline that <see cref="AdvanceTime"/> must reach.</summary>
    bool NeedsTime { get; }

    /// <summary>The version of the hash function for digests. See <see cref="DigestEntry.Version"/>.</summary>
    int DigestVersion { get; }

    /// <summary>Deserializes a command.</summary>
    /// <param name="command">The command from the log or from a timer.</param>
    /// <param name="request">The request that waits for it on this server, or null.</param>
    object Decode(Command command, object? request);

    /// <summary>Applies a command, and returns its result.</summary>
    object? Apply(LogIndex index, object command);

    /// <summary>Advances the state machine's own clock.</summary>
    void AdvanceTime(LogIndex index, TimeSpan now);

    /// <summary>Begins a history after a restore or a recovery.</summary>
    void BeginHistory(LogIndex index, long history);

    /// <summary>
    /// Throws if the code lacks a version of the state machine. That exception stops the server instead of failing the entry.
    /// </summary>
    void RequireVersion(int version);

    /// <summary>Throws if the code has other default values than the entries of a leader rely on. That also stops the server.</summary>
    void RequireDefaults(string defaults);

    /// <summary>Switches to a version of the state machine.</summary>
    void UseVersion(int version);

    /// <summary>Changes the state for a version of the state machine that has just become active.</summary>
    void Migrate(int version);

    /// <summary>Returns the answer to a command that has succeeded.</summary>
    TAnswer AnswerOf(LogIndex index, object command, object? result);

    /// <summary>Returns the answer to a command that was skipped. It must be the same on all servers.</summary>
    TAnswer FailureOf(string error);

    /// <summary>Describes an exception. If this throws, the server stops.</summary>
    /// <param name="entry">The entry that was being applied.</param>
    /// <param name="command">Its deserialized command, or null.</param>
    /// <param name="cause">The exception.</param>
    EntryFailure Describe(LogEntry entry, object? command, Exception cause);
}

/// <summary>An exception that the state machine threw at an entry, or a digest that its state contradicts.</summary>
/// <param name="Index">The entry.</param>
/// <param name="Cause">The exception; null for a digest.</param>
/// <param name="Error">The text for the command's client. It enters the log, so its length must be limited.</param>
/// <param name="Description">The text for operators.</param>
internal sealed record EntryFailure(LogIndex Index, Exception? Cause, string Error, string Description)
{
    /// <summary>Whether it came from a command's <c>Apply</c>. Only then can a leader skip the entry by itself.</summary>
    public bool IsOfCommand { get; init; }

    /// <summary>The type of the exception. One skip can cover the failures of one kind.</summary>
    public string Kind { get; init; } = "";

    /// <summary>Whether the state must be rebuilt.</summary>
    public bool NeedsRebuild { get; init; }

    /// <summary>The no-op of the leader that appended the entry.</summary>
    public NoOp Leader { get; init; } = NoOp.Instance;

    /// <summary>Set if the entry is a digest that the state contradicts.</summary>
    public Divergence? Divergence { get; init; }

    /// <summary>Returns the failure at a digest that the state contradicts.</summary>
    public static EntryFailure Of(LogIndex index, Divergence divergence, NoOp leader)
    {
        var (lastEqual, compared, _) = divergence;
        var description = $"the entries from {lastEqual.Next} to {compared} give another state than the one that clients were answered from";
        return new EntryFailure(index, Cause: null, description, description) { Divergence = divergence, Leader = leader };
    }
}
