namespace AkkaRaft.Testing.Linearizability;

/// <summary>A point in the search: the operations linearized so far, and the resulting state.</summary>
internal readonly record struct Configuration<TState>(TakenOperations Taken, TState State);

/// <summary>An immutable set of operations in call order: all before <see cref="First"/>, and a few after it.</summary>
internal readonly struct TakenOperations : IEquatable<TakenOperations>
{
    public static readonly TakenOperations None = new(0, []);

    /// <summary>One bit per operation, starting at the word that contains <see cref="First"/>, without trailing zero words.</summary>
    private readonly ulong[] _words;

    private TakenOperations(int first, ulong[] words)
    {
        First = first;
        _words = words;
    }

    public int First { get; }

    public bool Contains(int operation)
    {
        var word = (operation >> 6) - (First >> 6);
        return operation < First || (word < _words.Length && (_words[word] >> operation & 1) != 0);
    }

    public TakenOperations With(int operation)
    {
        var offset = First >> 6;
        var words = new ulong[Math.Max(_words.Length, (operation >> 6) - offset + 1)];
        _words.CopyTo(words, 0);
        words[(operation >> 6) - offset] |= 1UL << operation;
        var first = First;
        while ((first >> 6) - offset < words.Length && (words[(first >> 6) - offset] >> first & 1) != 0)
        {
            first++;
        }

        var suffix = Math.Min((first >> 6) - offset, words.Length);
        return new TakenOperations(first, suffix == 0 ? words : words[suffix..]);
    }

    public bool Equals(TakenOperations other) => First == other.First && _words.AsSpan().SequenceEqual(other._words);

    public override bool Equals(object? obj) => obj is TakenOperations other && Equals(other);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.Add(First);
        foreach (var word in _words)
        {
            hash.Add(word);
        }

        return hash.ToHashCode();
    }
}
