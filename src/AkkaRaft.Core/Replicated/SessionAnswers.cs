using System.Diagnostics.CodeAnalysis;

namespace AkkaRaft.Core.Replicated;

/// <summary>The answers that one session's client may still ask for, by sequence number.</summary>
/// <param name="cache">Holds the large results. Without it, all are kept.</param>
internal sealed class SessionAnswers<TAnswer>(ResultCache<TAnswer>? cache)
{
    /// <summary>Has each answer, but the large ones without their results.</summary>
    private Dictionary<long, TAnswer> _answers = [];
    private Dictionary<long, ResultCache<TAnswer>.Slot>? _large;

    // Copy on write: a capture refers to the same dictionary.
    private bool _areShared;

    public int Count => _answers.Count;

    public bool TryGet(long sequence, [MaybeNullWhen(false)] out TAnswer answer)
    {
        if (_large?.GetValueOrDefault(sequence) is { } slot)
        {
            answer = slot.Answer;
            return true;
        }

        return _answers.TryGetValue(sequence, out answer);
    }

    public void Add(long sequence, TAnswer answer)
    {
        if (cache?.Add(answer) is { } slot)
        {
            _large ??= [];
            _large.Add(sequence, slot);
            answer = slot.WithoutResult;
        }

        OwnAnswers().Add(sequence, answer);
    }

    public void Remove(long sequence)
    {
        OwnAnswers().Remove(sequence);
        if (_large is not null && _large.Remove(sequence, out var slot))
        {
            cache!.Remove(slot);
        }
    }

    /// <summary>Frees the room of the large results. Call this when the session ends.</summary>
    public void Release()
    {
        foreach (var slot in _large?.Values.AsEnumerable() ?? [])
        {
            cache!.Remove(slot);
        }

        _large = null;
    }

    public IReadOnlyDictionary<long, TAnswer> Capture()
    {
        if (_large is { Count: > 0 } large)
        {
            return _answers.ToDictionary(each => each.Key, each => large.TryGetValue(each.Key, out var slot) ? slot.Answer : each.Value);
        }

        _areShared = true;
        return _answers;
    }

    private Dictionary<long, TAnswer> OwnAnswers()
    {
        if (_areShared)
        {
            _answers = new Dictionary<long, TAnswer>(_answers);
            _areShared = false;
        }

        return _answers;
    }
}
