using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;
using AkkaRaft.Tables;

namespace AkkaRaft.Replay;

/// <summary>One state of a replay. It hosts the same <see cref="Applier{TAnswer}"/> as a server, on the caller's thread.</summary>
internal sealed class ReplayedState : IApplierShell<Answer>, IDisposable
{
    private readonly Applier<Answer> _applier;
    private readonly ReplayStart _start;
    private DateTime _entryTime;
    private EntryFailure? _failure;

    /// <summary>The last comparison, and this state's digest there.</summary>
    private (LogIndex At, string? Digest) _compared;

    /// <exception cref="Exception">Whatever keeps the state machine from reading the file.</exception>
    public ReplayedState(RaftSettings settings, StateMachineFactory stateMachines, ReplayStart start)
    {
        _start = start;
        _entryTime = start.Time;
        StateMachines = stateMachines;
        User = new UserStateMachine(settings, stateMachines, Recorder);
        _applier = new Applier<Answer>(User.State, this, mark: default);
        if (start.File is { } file)
        {
            _applier.Restore(User.Replace(Load(settings, file)));
        }
        else
        {
            User.State.Configuration = start.Header.Configuration;
        }
    }

    public StateMachineFactory StateMachines { get; }

    public UserStateMachine User { get; }

    public StepRecorder Recorder { get; } = new();

    public LogIndex Index => User.LastApplied;

    /// <summary>The time of the last entry that has one, or the default value. It is the state machine's, if that reads the time.</summary>
    public DateTime Time => StateMachines.UsesContext ? User.State.Context.Now : _entryTime;

    /// <summary>The last index at which this state has reproduced a recorded digest, or 0.</summary>
    public LogIndex Verified { get; private set; }

    /// <summary>The last index at which this state is known to have been the cluster's.</summary>
    public LogIndex KnownUpTo => LogIndex.Max(Verified, _start.Index);

    bool IApplierShell<Answer>.IsBatchOverdue => false;

    /// <summary>Applies the next entries. Only the last may be a <see cref="CompareStates"/>, so that each digest is checked.</summary>
    /// <exception cref="ReplayFailedException">An entry throws, or the state contradicts a digest. The state is then useless.</exception>
    public void Apply(IReadOnlyList<RecordedEntry> recorded)
    {
        var entries = new LogEntry[recorded.Count];
        for (var i = 0; i < entries.Length; i++)
        {
            entries[i] = ToApply(recorded[i]);
        }

        _applier.Apply(new EntryBatch(entries, new object?[entries.Length], Term.Zero, CommittedAt: null));
        if (_failure is { } failure)
        {
            throw ExceptionFor(failure);
        }

        if (_compared.At == Index)
        {
            _applier.OnDigest(Index, _compared.Digest);
        }
    }

    public void Dispose() => User.Dispose();

    void IApplierShell<Answer>.BeforeEntry(EntryBatch batch, LogEntry entry, object? request) =>
        _entryTime = entry.Time == default ? _entryTime : entry.Time;

    void IApplierShell<Answer>.AfterEntry(LogEntry entry, object? request, Outcome<Answer> outcome)
    {
        if (entry.Payload is DigestEntry digest && digest.IsComparableIn(User.DigestVersion) && digest.Compared == _compared.At
            && _compared.Digest is not null)
        {
            Verified = digest.Compared;
        }
    }

    void IApplierShell<Answer>.Compare(LogIndex index)
    {
        try
        {
            _compared = (index, StateDigests.ForLog(StateDigests.Of(User.Machine), User.ContextDigest));
        }
        catch (Exception cause)
        {
            // A server goes on without its digest, because it must stay available. Here a state would pass unchecked.
            throw new ReplayFailedException($"The digest at entry {index} cannot be computed: {FailureText.Of(cause)}.", index, cause);
        }
    }

    void IApplierShell<Answer>.Report(RaftInput input) => _failure ??= (input as ApplyThrew)?.Failure;

    // A replay has no requests, no readers and no data directory.

    void IApplierShell<Answer>.Store(AppliedMark mark)
    {
    }

    void IApplierShell<Answer>.AfterBatch(EntryBatch batch)
    {
    }

    void IApplierShell<Answer>.Abandon(LogEntry entry, object request, string? haltedBecause)
    {
    }

    void IApplierShell<Answer>.OnReplaced()
    {
    }

    private StateRestored Load(RaftSettings settings, string path)
    {
        var rows = UserStateMachine.NewRows(settings);
        try
        {
            using var work = new WorkFolder(settings.SnapshotDirectory);
            work.Create();
            var converted = Path.Combine(work.Path, "converted");
            using var file = EarlyEventStore.Convert(_start.Header, path, converted) ?? KnownFile.OpenToRead(path);
            var restored = SnapshotLoader.Load(file, path, StateMachines, rows);
            SnapshotLoader.RequireKeys(restored);
            return restored;
        }
        catch
        {
            rows.Dispose();
            throw;
        }
    }

    private LogEntry ToApply(RecordedEntry recorded)
    {
        var (entry, decision) = recorded;
        var header = _start.Header;

        // An operator can undo an entry that had succeeded. A server then goes back to a snapshot before it.
        if (entry.Payload is SkipEntry { Error: null, Skipped: var undone } && undone <= _start.Index && undone > header.LastDecided
            && !header.Skipped.Contains(undone))
        {
            throw new ReplayFailedException(
                $"Entry {entry.Index} skips entry {undone}, whose effect {_start.File} may include. Begin at another backup.", entry.Index);
        }

        return decision is null
            ? entry
            : entry with { Payload = SkippedPayload.InPlaceOf(entry.Payload, new ApplySkip(entry.Index, decision.Error)) };
    }

    private ReplayFailedException ExceptionFor(EntryFailure failure)
    {
        if (failure.Divergence is var (lastEqual, compared, _))
        {
            return new ReplayFailedException(
                $"This code does not reproduce the digest that was recorded for entry {compared}: entries {lastEqual.Next} to {compared}"
                + $" give another state than the one that clients were answered from. {StateDivergence.LikelyCauses}.",
                compared)
            {
                IsOfDigest = true,
            };
        }

        return new ReplayFailedException(
            $"Entry {failure.Index} throws, and no recorded decision skips it: {failure.Description}. The cluster has run other code, or"
            + " the record ends before the decision.",
            failure.Index, Recorder.Thrown);
    }
}
