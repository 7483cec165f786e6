using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Replicated;

/// <summary>
/// Applies committed entries and runs reads in their order, on the state machine's thread. If an entry throws, or is a digest that the
/// state contradicts, it holds all later work until that entry is skipped, a retry succeeds or a snapshot replaces the state.
/// </summary>
/// <remarks>
/// If the exception may have changed the state, the applier meanwhile rebuilds the state from the last snapshot and the log, up to the
/// entry before. It does the same if it has applied an entry that the servers then skip. Requests keep waiting during a rebuild.
/// </remarks>
/// <typeparam name="TAnswer">The type of a command's answer.</typeparam>
/// <param name="state">The state.</param>
/// <param name="shell">Answers requests, and passes reports to the server.</param>
/// <param name="mark">The mark that the server has found at its start.</param>
internal sealed class Applier<TAnswer>(ReplicatedState<TAnswer> state, IApplierShell<TAnswer> shell, AppliedMark mark)
    where TAnswer : class
{
    private readonly DigestCheck _check = new(state.DigestVersion);
    private AppliedMark _mark = mark;

    /// <summary>Batches and readers. The server limits its unapplied entries, and rejects reads once the wait has become long.</summary>
    private readonly LinkedList<IApplierWork> _work = [];

    /// <summary>The decisions about entries in <see cref="_work"/>.</summary>
    private readonly Dictionary<LogIndex, ApplySkip> _decisions = [];

    /// <summary>
    /// The failed entry at which the applier waits, or null while entries are applied. A rebuild can be in progress in either case.
    /// </summary>
    private Blocked? _blocked;

    /// <summary>The latest request for a rebuild, until it is answered.</summary>
    private RebuildRequested? _rebuild;
    private long _rebuilds;

    /// <summary>How far the state must come before it may be read again; null if it may be read.</summary>
    private LogIndex? _readableFrom;

    /// <summary>The entries up to here have been applied before, with the same outcome.</summary>
    private LogIndex _repeatsUpTo;

    /// <summary>The last digest that is known to be committed. Only that one is checked: each costs as much as the state is large.</summary>
    private DigestPosition _lastDigest;

    /// <summary>Whether the next entry is a digest, and this server's own is still being computed.</summary>
    private bool _awaitsDigest;

    /// <summary>Whether the state is not half changed, not older than one that was read before, and past the last digest.</summary>
    public bool IsReadable => _readableFrom is null && state.LastApplied >= _lastDigest.At;

    /// <summary>Whether the applier waits for a decision or a rebuild.</summary>
    public bool IsWaiting => _rebuild is not null || (_blocked is { IsRetrying: false, At: var index } && !_decisions.ContainsKey(index));

    /// <summary>Carries out an <see cref="Core.Engine.Apply"/> effect.</summary>
    public void Apply(EntryBatch batch)
    {
        if (_blocked?.HaltedBecause is { } why)
        {
            batch = WithoutRequests(batch, why);
        }

        _lastDigest = batch.LastDigest;
        _work.AddLast(batch);
        Continue();
    }

    /// <summary>Takes the outcome of <see cref="IApplierShell{TAnswer}.Compare"/>: a digest, or null if there is none.</summary>
    public void OnDigest(LogIndex index, string? digest)
    {
        if (_check.OnComputed(index, digest))
        {
            shell.Report(new StateDigested(default, index, digest));
        }

        _awaitsDigest = false;
        Continue();
    }

    /// <summary>Runs a reader after the entries that came before it.</summary>
    public void Read(StateReader reader)
    {
        if (_blocked?.HaltedBecause is { } why)
        {
            reader.Refuse(why);
            return;
        }

        _work.AddLast(reader);
        Continue();
    }

    /// <summary>Carries out an <see cref="ApplySkip"/> effect.</summary>
    public void Skip(ApplySkip decision)
    {
        if (decision.Index <= (decision.IsOfDigest ? state.LastApplied : state.RestoredAt))
        {
            return;
        }

        if (decision.Index > state.LastApplied)
        {
            _decisions[decision.Index] = decision;
        }

        if (decision.Index == _blocked?.At)
        {
            _blocked = new Blocked(decision.Index, HaltedBecause: null);
        }

        if (decision.Index <= state.LastApplied)
        {
            // This server may have reported that a later entry has failed. After the rebuild, it must not report a success instead.
            AbandonAll(haltedBecause: null);

            // A later entry may have failed only because of this one.
            _blocked = null;
            _repeatsUpTo = LogIndex.Min(_repeatsUpTo, decision.Index.Previous);
            _check.OnUndone(decision.Index);
            AskForRebuild(undone: decision.Index);
        }

        Continue();
    }

    /// <summary>Carries out a <see cref="StateMachineHalted"/> effect. It fails all requests until it is past the entry.</summary>
    /// <param name="index">The entry that has failed.</param>
    /// <param name="why">The text for clients.</param>
    /// <returns>False if the applier is no longer waiting at that entry.</returns>
    public bool Halt(LogIndex index, string why)
    {
        if (index != _blocked?.At || _decisions.ContainsKey(index))
        {
            return false;
        }

        _blocked = _blocked with { HaltedBecause = why };
        AbandonAll(why);
        return true;
    }

    /// <summary>Carries out a <see cref="RetryEntry"/> effect. A halt lasts until the entry has succeeded.</summary>
    public void Retry(RetryEntry retry)
    {
        if (retry.Index == _blocked?.At)
        {
            _blocked = _blocked with { IsRetrying = true };
            Continue();
        }
    }

    /// <summary>Carries out a <see cref="RestoreSnapshot"/> effect, after the shell has restored the user's state.</summary>
    public void Restore(ReplicatedCapture<TAnswer> snapshot)
    {
        _check.OnRestored(snapshot.LastIncludedIndex);
        Replace(snapshot, []);
    }

    /// <summary>Whether a rebuild is still needed. If not, the shell ignores it.</summary>
    public bool Awaits(RebuildState rebuild) => rebuild.Number == _rebuild?.Number;

    /// <summary>Carries out a <see cref="RebuildState"/> effect, after the shell has restored the user's state.</summary>
    public void Rebuild(RebuildState rebuild, ReplicatedCapture<TAnswer> snapshot) => Replace(snapshot, rebuild.Entries);

    private void Replace(ReplicatedCapture<TAnswer> snapshot, IReadOnlyList<LogEntry> replay)
    {
        state.Restore(snapshot);
        _rebuild = null;
        _awaitsDigest = false;
        _readableFrom ??= state.LastApplied;
        DropWorkUpTo(state.LastApplied);
        ApplyBatch(new EntryBatch(replay, new object?[replay.Count], Term.Zero, CommittedAt: null));
        Continue();
    }

    private void DropWorkUpTo(LogIndex restored)
    {
        if (_blocked?.At <= restored)
        {
            _blocked = null;
        }

        foreach (var index in _decisions.Keys.Where(index => index <= restored).ToList())
        {
            _decisions.Remove(index);
        }

        foreach (var work in TakeWork())
        {
            if (work is not EntryBatch batch || batch.Entries[0].Index > restored)
            {
                _work.AddLast(work);
                continue;
            }

            var covered = batch.Entries.Count(entry => entry.Index <= restored);
            AbandonRequests(batch, covered, haltedBecause: null);
            if (covered < batch.Entries.Count)
            {
                _work.AddLast(Rest(batch, covered));
            }
        }
    }

    private void Continue()
    {
        while (!IsWaiting && !_awaitsDigest && _work.First?.Value is { } work)
        {
            _work.RemoveFirst();
            if (work is EntryBatch batch)
            {
                ApplyBatch(batch);
            }
            else
            {
                ((StateReader)work).Read();
            }
        }
    }

    private void ApplyBatch(EntryBatch batch)
    {
        var failure = ApplyUntilFailure(batch);
        StoreMark(batch);
        var needsRebuild = failure is { NeedsRebuild: true };
        if (needsRebuild)
        {
            _readableFrom ??= state.LastApplied;
        }
        else if (state.LastApplied >= _readableFrom)
        {
            _readableFrom = null;
            shell.OnReplaced();
        }

        shell.AfterBatch(batch);
        shell.Report(new Applied(default, state.LastApplied) { State = state.Summary });
        if (failure is not null)
        {
            shell.Report(new ApplyThrew(default, failure));
        }

        if (needsRebuild)
        {
            AskForRebuild(undone: null);
        }
    }

    private void StoreMark(EntryBatch batch)
    {
        var committed = batch.Entries is [.., var last] && last.Term == batch.Term ? new Promise(last.Term, last.Index) : default;
        var advanced = _mark.AdvancedTo(state.LastApplied, committed);
        if (advanced != _mark)
        {
            _mark = advanced;
            shell.Store(advanced);
        }
    }

    private EntryFailure? ApplyUntilFailure(EntryBatch batch)
    {
        for (var i = 0; i < batch.Entries.Count; i++)
        {
            var entry = WithDecision(batch.Entries[i]);
            var request = batch.Requests[i];
            if (entry.Payload is DigestEntry digest && _check.Awaits(digest))
            {
                _awaitsDigest = true;
                _work.AddFirst(Rest(batch, i));
                break;
            }

            shell.BeforeEntry(batch, entry, request);
            if (TryApply(entry, request, out var outcome) is { } failure)
            {
                _blocked = new Blocked(entry.Index, _blocked?.HaltedBecause);
                _work.AddFirst(Rest(batch, i));
                return failure;
            }

            if (entry.Index == _blocked?.At)
            {
                _blocked = null;
            }

            shell.AfterEntry(entry, request, outcome);
            if (entry.Index > _repeatsUpTo)
            {
                _repeatsUpTo = entry.Index;
                NoteForDigests(batch, entry);
            }

            // A rebuild's replay stays in one piece, because the server already has a later index.
            if (batch.CommittedAt is not null && i + 1 < batch.Entries.Count && shell.IsBatchOverdue)
            {
                _work.AddFirst(Rest(batch, i + 1));
                break;
            }
        }

        return null;
    }

    private EntryFailure? TryApply(LogEntry entry, object? request, out Outcome<TAnswer> outcome)
    {
        if (entry.Payload is DigestEntry digest && _check.Judge(digest) is { } divergence)
        {
            outcome = default;
            return EntryFailure.Of(entry.Index, divergence, state.Leader);
        }

        return state.TryApply(entry, request, out outcome);
    }

    private LogEntry WithDecision(LogEntry entry)
    {
        if (_decisions.Count == 0 || !_decisions.Remove(entry.Index, out var decision))
        {
            return entry;
        }

        return entry with { Payload = SkippedPayload.InPlaceOf(entry.Payload, decision) };
    }

    private void NoteForDigests(EntryBatch batch, LogEntry entry)
    {
        if (state.LastChange == entry.Index && entry.Term != batch.Term)
        {
            _check.OnReplayed(entry.Index);
        }

        if (entry.Payload is CompareStates && NeedsDigest(batch, entry.Index))
        {
            _check.OnComparing(entry.Index);
            shell.Compare(entry.Index);
        }
    }

    /// <summary>A replay can hold many comparisons. Only the last one with a digest matters, and the last one without.</summary>
    private bool NeedsDigest(EntryBatch batch, LogIndex index) => index == _lastDigest.Compared
        || (index > _lastDigest.Compared && batch.Entries.Last(each => each.Payload is CompareStates).Index == index);

    private void AskForRebuild(LogIndex? undone)
    {
        _readableFrom ??= state.LastApplied;
        _rebuilds++;
        _rebuild = new RebuildRequested(default, _rebuilds, state.LastApplied, undone);
        shell.Report(_rebuild);
    }

    /// <summary>Abandons the requests of all waiting batches. Readers keep waiting, unless the state machine has halted.</summary>
    private void AbandonAll(string? haltedBecause)
    {
        foreach (var work in TakeWork())
        {
            if (work is StateReader reader && haltedBecause is not null)
            {
                reader.Refuse(haltedBecause);
            }
            else
            {
                _work.AddLast(work is EntryBatch batch ? WithoutRequests(batch, haltedBecause) : work);
            }
        }
    }

    private EntryBatch WithoutRequests(EntryBatch batch, string? haltedBecause)
    {
        AbandonRequests(batch, batch.Entries.Count, haltedBecause);
        return batch with { Requests = new object?[batch.Entries.Count] };
    }

    private void AbandonRequests(EntryBatch batch, int count, string? haltedBecause)
    {
        for (var i = 0; i < count; i++)
        {
            if (batch.Requests[i] is { } request)
            {
                shell.Abandon(batch.Entries[i], request, haltedBecause);
            }
        }
    }

    private IApplierWork[] TakeWork()
    {
        IApplierWork[] work = [.. _work];
        _work.Clear();
        return work;
    }

    private static EntryBatch Rest(EntryBatch batch, int first) =>
        batch with { Entries = [.. batch.Entries.Skip(first)], Requests = [.. batch.Requests.Skip(first)] };

    /// <summary>
    /// An entry that has thrown. Requests wait for the decision about it, or fail at once if there is a reason for a halt.
    /// </summary>
    private sealed record Blocked(LogIndex At, string? HaltedBecause, bool IsRetrying = false);
}
