using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.StateMachines;
using AkkaRaft.Tables;
using AkkaRaft.Wire;

namespace AkkaRaft.Replay;

/// <summary>
/// A position in a <see cref="RecordedPast"/>. To move, it loads the latest state before the target, unless it is already nearer, and
/// applies the entries in between. Each failure is a <see cref="ReplayFailedException"/>, and leaves it without a state.
/// </summary>
internal sealed class ReplayCursor(RecordedPast past, RaftSettings settings, Func<IStateMachine> create, PayloadCodec codec) : IDisposable
{
    private const int MaxBatchEntries = 256;
    private const int MaxBatchBytes = 1 << 20;

    private ReplayedState? _state;
    private IEnumerator<RecordedEntry>? _entries;
    private RecordedEntry? _next;
    private bool _hasFailed;
    private bool _isDisposed;

    public RecordedPast Past => past;

    /// <summary>The state at the position. Before the first move, that is the beginning.</summary>
    public ReplayedState State
    {
        get
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_hasFailed)
            {
                throw new InvalidOperationException("The replay has failed, and has no state. Move it to an earlier point first.");
            }

            return _state ?? Guarded(() => Load(past.Beginning));
        }
    }

    public void MoveTo(ReplayPoint point) => Guarded(() => point.Time is { } time ? MoveTo(time) : MoveTo(point.Index ?? past.Last));

    /// <summary>Applies the entries up to an index, without a jump to a later backup.</summary>
    public void ApplyUpTo(LogIndex last)
    {
        var state = State;
        Guarded(() => ApplyWhile(state, _ => true, last));
    }

    /// <summary>Applies one entry, and returns it. Returns null at the end.</summary>
    public RecordedEntry? ApplyNext()
    {
        var state = State;
        return Guarded(() =>
        {
            if (Peek() is not { } next)
            {
                return (RecordedEntry?)null;
            }

            _next = null;
            state.Apply([next]);
            return next;
        });
    }

    public void Dispose()
    {
        _isDisposed = true;
        Unload();
    }

    private ReplayedState MoveTo(LogIndex index)
    {
        if (index > past.Last || past.Starts.LastOrDefault(start => start.Index <= index) is not { } start)
        {
            throw new ReplayFailedException(
                $"{past.Path} reaches from entry {past.Starts[0].Index} to {past.Last}, not to {index}.", index);
        }

        var state = _state is { } current && current.Index >= start.Index && current.Index <= index ? current : Load(start);
        ApplyWhile(state, _ => true, index);
        return state.Index == index
            ? state
            : throw new ReplayFailedException($"{past.Path} lacks entries {state.Index.Next} to {index}.", state.Index.Next);
    }

    private ReplayedState MoveTo(DateTime time)
    {
        var start = past.Starts.LastOrDefault(start => start.Time <= time) ?? throw TooEarly(time, past.Starts[0].Time);
        var state = _state is { } current && current.Index >= start.Index && current.Time <= time ? current : Load(start);
        ApplyWhile(state, entry => entry.Time <= time, past.Log.Last);
        var next = Peek();
        if (state.Time == default)
        {
            throw TooEarly(time, next?.Entry.Time ?? default);
        }

        // Nothing tells a cluster that was idle from entries that are missing.
        if (next is null && state.Time < time)
        {
            throw new ReplayFailedException(
                $"{past.Path} does not reach {ReplayPoint.TextOf(time)}. Its entries end at {ReplayPoint.TextOf(state.Time)}. If nothing"
                + $" has happened since, use the index {state.Index}.",
                state.Index.Next);
        }

        return state;
    }

    private ReplayFailedException TooEarly(DateTime time, DateTime first) => new(
        $"{past.Path} does not reach back to {ReplayPoint.TextOf(time)}."
        + (first == default ? " It has no entry with a time." : $" It begins at {ReplayPoint.TextOf(first)}."),
        past.Starts[0].Index);

    /// <summary>It reads nothing after the last index, because a gap or damage there is of no concern.</summary>
    private ReplayedState ApplyWhile(ReplayedState state, Func<LogEntry, bool> isWanted, LogIndex last)
    {
        List<RecordedEntry> batch = [];
        var sizeBytes = 0;
        while (state.Index + batch.Count < last && Peek() is { } next && isWanted(next.Entry))
        {
            _next = null;
            batch.Add(next);
            sizeBytes += next.Entry.SizeBytes;
            if (batch.Count == MaxBatchEntries || sizeBytes >= MaxBatchBytes || next.Entry.Payload is CompareStates)
            {
                state.Apply(batch);
                batch.Clear();
                sizeBytes = 0;
            }
        }

        if (batch.Count > 0)
        {
            state.Apply(batch);
        }

        return state;
    }

    private RecordedEntry? Peek() => _next ??= _entries!.MoveNext() ? _entries.Current : null;

    private ReplayedState Load(ReplayStart start)
    {
        Unload();
        try
        {
            _state = new ReplayedState(settings, new StateMachineFactory(create, codec), start);
        }
        catch (Exception cause) when (start.File is not null && cause is not FileNotFoundException)
        {
            // The user's Restore can throw anything.
            var advice = cause is InvalidDataException && past.Starts.Count > 1 ? " To begin at another state, move it aside." : "";
            throw new ReplayFailedException($"{start.File} cannot be read: {FailureText.Of(cause)}.{advice}", start.Index, cause);
        }

        _entries = past.Log.After(start.Index).GetEnumerator();
        return _state;
    }

    private T Guarded<T>(Func<T> move)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        _hasFailed = true;
        try
        {
            var result = move();
            _hasFailed = false;
            return result;
        }
        catch (FileNotFoundException gone)
        {
            throw new ReplayFailedException(
                $"{gone.FileName} was deleted after the replay was opened. A running server deletes what has expired. Open the replay"
                + " again, or use a copy of the directory.",
                _state?.Index.Next ?? LogIndex.Zero, gone);
        }
        catch (Exception cause) when (cause is InvalidDataException or IOException or UnauthorizedAccessException or StorageEngineException
            or RaftConfigurationException or UnsupportedVersionException or InvariantViolationException)
        {
            throw new ReplayFailedException(FailureText.MessageOf(cause), _state?.Index.Next ?? LogIndex.Zero, cause);
        }
        finally
        {
            if (_hasFailed)
            {
                Unload();
            }
        }
    }

    private void Unload()
    {
        _entries?.Dispose();
        _state?.Dispose();
        _entries = null;
        _state = null;
        _next = null;
    }
}
