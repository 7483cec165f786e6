using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Core.Replicated;

/// <summary>The code that hosts an <see cref="Applier{TAnswer}"/>. These methods must not pass new work to it.</summary>
/// <typeparam name="TAnswer">The type of a command's answer.</typeparam>
internal interface IApplierShell<TAnswer>
    where TAnswer : class
{
    /// <summary>Whether a batch has run for so long that its answers and its progress should not wait for the rest.</summary>
    bool IsBatchOverdue { get; }

    /// <summary>An entry is about to be applied. <paramref name="request"/> waits for it on this server, or is null.</summary>
    void BeforeEntry(EntryBatch batch, LogEntry entry, object? request);

    /// <summary>An entry was applied or skipped. Its answer and its events must not leave before <see cref="AfterBatch"/>.</summary>
    void AfterEntry(LogEntry entry, object? request, Outcome<TAnswer> outcome);

    /// <summary>Store the mark, so that it survives the end of the process. No sync is needed.</summary>
    void Store(AppliedMark mark);

    /// <summary>A batch has ended, or has stopped at an entry that failed.</summary>
    void AfterBatch(EntryBatch batch);

    /// <summary>
    /// Compute the digest of the state, which is at a <see cref="CompareStates"/> entry. Always pass the outcome to
    /// <see cref="Applier{TAnswer}.OnDigest"/> later.
    /// </summary>
    void Compare(LogIndex index);

    /// <summary>This server will not answer a request, although its entry may yet take effect.</summary>
    /// <param name="entry">The request's entry.</param>
    /// <param name="request">The request.</param>
    /// <param name="haltedBecause">Why the state machine has halted, or null if this server no longer leads.</param>
    void Abandon(LogEntry entry, object request, string? haltedBecause);

    /// <summary>The state was restored or rebuilt, and may be read again. It is at least as recent as any state that was read.</summary>
    void OnReplaced();

    /// <summary>Pass an input to the <see cref="RaftServer"/>, in order. Its time is not set.</summary>
    void Report(RaftInput input);
}

/// <summary>What an applier does in order: an <see cref="EntryBatch"/> or a <see cref="StateReader"/>.</summary>
internal interface IApplierWork;

/// <summary>Work that reads the state between two entries, such as a query or a snapshot.</summary>
/// <param name="Read">Reads the state. All entries that were passed to the applier before this work are applied.</param>
/// <param name="Refuse">Called instead if the state machine has halted, with the reason.</param>
internal sealed record StateReader(Action Read, Action<string> Refuse) : IApplierWork;

/// <summary>The entries of an <see cref="Apply"/> effect.</summary>
/// <param name="Entries">Consecutive entries.</param>
/// <param name="Requests">For each entry, the shell's object for the request that waits for it, or null.</param>
/// <param name="Term">The server's term when it committed the entries.</param>
/// <param name="CommittedAt">When it committed them, in monotonic time. Null for entries that are applied again in a rebuild.</param>
internal sealed record EntryBatch(IReadOnlyList<LogEntry> Entries, IReadOnlyList<object?> Requests, Term Term, TimeSpan? CommittedAt)
    : IApplierWork
{
    /// <inheritdoc cref="Apply.LastDigest" />
    public DigestPosition LastDigest { get; init; }
}
