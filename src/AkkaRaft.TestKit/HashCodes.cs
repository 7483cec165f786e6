using System.Collections;
using System.Runtime.CompilerServices;
using AkkaRaft.Wire.Json;
using AkkaRaft.Wire.RoundTrips;

namespace AkkaRaft.TestKit;

/// <summary>Knows which hash codes differ between processes, and provides comparers that have other ones.</summary>
internal static class HashCodes
{
    /// <summary>These do not use <see cref="HashCode"/>, whose seed is random. Strings, tuples and record classes are not stable.</summary>
    private static readonly Type[] StableTypes =
        [typeof(decimal), typeof(Guid), typeof(DateTime), typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan)];

    /// <summary>Whether a key has the same hash code in each process.</summary>
    public static bool AreStable<T>(IEqualityComparer<T> comparer) => comparer.Equals(EqualityComparer<T>.Default) && IsStable(typeof(T));

    /// <summary>Reverses an immutable collection, which enumerates by hash code. It does not undo an earlier inversion.</summary>
    public static IEqualityComparer<T> Invert<T>(IEqualityComparer<T> comparer) =>
        comparer is Inverted<T> || AreStable(comparer) ? comparer : new Inverted<T>(comparer);

    private static bool IsStable(Type type)
    {
        if (Nullable.GetUnderlyingType(type) is { } underlying)
        {
            return IsStable(underlying);
        }

        return type.IsPrimitive || type.IsEnum || StableTypes.Contains(type)
            || (IsRecordStruct(type) && type.GetFields(ObjectGraph.Declared).All(field => IsStable(field.FieldType)));
    }

    private static bool IsRecordStruct(Type type) =>
        type.IsValueType && type.GetMethod(nameof(GetHashCode), [])!.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false);

    /// <summary>Uses the position of a key as its hash code. That decides the order of a table with a bucket for each key.</summary>
    public sealed class Positions<T> : IEqualityComparer<T>, IEqualityComparer, IEquivalentComparer
        where T : notnull
    {
        private readonly Dictionary<T, int> _positions;

        public Positions(IEnumerable<T> keys, IEqualityComparer<T> comparer)
        {
            _positions = new Dictionary<T, int>(comparer is Positions<T> earlier ? earlier._positions.Comparer : comparer);
            foreach (var key in keys.Where(key => key is not null))
            {
                _positions.TryAdd(key, _positions.Count);
            }
        }

        public bool Equals(T? left, T? right) => _positions.Comparer.Equals(left, right);

        public int GetHashCode(T key) => _positions.TryGetValue(key, out var position) ? position : ~_positions.Comparer.GetHashCode(key);

        bool IEqualityComparer.Equals(object? left, object? right) => Equals((T?)left, (T?)right);

        int IEqualityComparer.GetHashCode(object key) => GetHashCode((T)key);
    }

    private sealed class Inverted<T>(IEqualityComparer<T> inner) : IEqualityComparer<T>, IEquivalentComparer
    {
        public bool Equals(T? left, T? right) => inner.Equals(left, right);

        public int GetHashCode(T value) => ~inner.GetHashCode(value!);
    }
}
