using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.TestKit;

/// <summary>
/// Reverses the enumeration order of the hash tables in a value, without changing their content. It knows only the hash tables. It passes
/// through everything else by its fields, and writes to those even if the object is immutable. So the value must be a private copy.
/// </summary>
internal sealed class HashOrder
{
    private static readonly Dictionary<Type, MethodInfo> Reversers = typeof(HashOrder).GetMethods(ObjectGraph.Declared)
        .Where(method => method.Name == nameof(Reversed)).ToDictionary(method => DefinitionOf(method.ReturnType));

    private static readonly string?[] ImmutableNamespaces = [typeof(ImmutableHashSet).Namespace, typeof(FrozenSet).Namespace];

    /// <summary>Each visited object, and what takes its place. Two references to one table must still be equal afterwards.</summary>
    private readonly Dictionary<object, object> _visited = new(ReferenceEqualityComparer.Instance);
    private readonly IReadOnlySet<object> _shared;
    private readonly bool _isCommand;

    /// <summary>The number of replacements so far. If a visit raises it, a struct is written back, and a table is rebuilt.</summary>
    private int _replacements;
    private bool _isInKey;

    private HashOrder(IReadOnlySet<object> shared, bool isCommand)
    {
        _shared = shared;
        _isCommand = isCommand;
    }

    /// <summary>Reverses a state machine or a row. Returns it, or its replacement if it is an immutable table.</summary>
    /// <param name="value">The value.</param>
    /// <param name="shared">Objects that others refer to, such as a price list. Tests that run in parallel may be reading them.</param>
    public static object Reverse(object value, IReadOnlySet<object> shared) =>
        DeepStack.Run(() => new HashOrder(shared, isCommand: false).Visit(value));

    /// <summary>
    /// Reverses a command, except for its tables that keep the order of insertion. All servers fill those from the same bytes.
    /// </summary>
    public static object ReverseCommand(object command, IReadOnlySet<object> shared) =>
        DeepStack.Run(() => new HashOrder(shared, isCommand: true).Visit(command));

    private static Type DefinitionOf(Type type) => type.IsGenericType ? type.GetGenericTypeDefinition() : type;

    /// <summary>Gives a table the content and the comparer of another. It keeps its identity, and the fields of a subclass.</summary>
    private static T Overwrite<T>(T table, T source)
    {
        foreach (var field in typeof(T).GetFields(ObjectGraph.Declared))
        {
            field.SetValue(table, field.GetValue(source));
        }

        return table;
    }

    private T Visit<T>(T value) => value is not null && ObjectGraph.IsData(value) ? (T)VisitData(value) : value;

    private T VisitKey<T>(T key)
    {
        var wasInKey = _isInKey;
        _isInKey = true;
        var visited = Visit(key);
        _isInKey = wasInKey;
        return visited;
    }

    private List<KeyValuePair<TKey, TValue>> VisitEntries<TKey, TValue>(IEnumerable<KeyValuePair<TKey, TValue>> entries) =>
        [.. entries.Select(entry => KeyValuePair.Create(VisitKey(entry.Key), Visit(entry.Value)))];

    private object VisitData(object value)
    {
        var isShared = _shared.Contains(value);
        if (isShared && !MayReplace(value))
        {
            return value;
        }

        if (!_visited.TryGetValue(value, out var visited))
        {
            // The stack has room for about a million levels, which is far more than a snapshot can have.
            RuntimeHelpers.EnsureSufficientExecutionStack();
            _visited[value] = value;
            visited = VisitParts(value, isShared);
            _visited[value] = visited;
        }

        if (!ReferenceEquals(visited, value))
        {
            _replacements++;
        }

        return visited;
    }

    /// <summary>
    /// A shared table that is immutable can be replaced, which changes nothing for its other users. But a record compares its collections
    /// by reference, so a key or a command must keep a shared one, such as <c>Empty</c>, to remain equal to others.
    /// </summary>
    private bool MayReplace(object shared) =>
        !_isInKey && !_isCommand && shared.GetType() is { IsNested: false } type && ImmutableNamespaces.Contains(type.Namespace);

    private object VisitParts(object value, bool isShared)
    {
        if (value is Array array)
        {
            VisitItems(array);
            return array;
        }

        for (var level = value.GetType(); level is not null; level = level.BaseType)
        {
            if (Reversers.TryGetValue(DefinitionOf(level), out var reverser))
            {
                var method = level.IsGenericType ? reverser.MakeGenericMethod(level.GenericTypeArguments) : reverser;
                return method.Invoke(this, BindingFlags.DoNotWrapExceptions, binder: null, [value], culture: null)!;
            }

            // The subclasses of a frozen table hold the same items as its base class.
            if (!isShared && level.Namespace != typeof(FrozenSet).Namespace)
            {
                VisitFields(value, level);
            }
        }

        return value;
    }

    private void VisitFields(object owner, Type level)
    {
        foreach (var field in ObjectGraph.FieldsOf(level))
        {
            var before = _replacements;
            var visited = Visit(field.GetValue(owner));
            if (_replacements != before)
            {
                field.SetValue(owner, visited);
            }
        }
    }

    private void VisitItems(Array array)
    {
        var indexes = new int[array.Rank];
        for (var position = 0; position < array.Length; position++)
        {
            var rest = position;
            for (var dimension = 0; dimension < array.Rank; dimension++)
            {
                indexes[dimension] = array.GetLowerBound(dimension) + (rest % array.GetLength(dimension));
                rest /= array.GetLength(dimension);
            }

            var before = _replacements;
            var visited = Visit(array.GetValue(indexes));
            if (_replacements != before)
            {
                array.SetValue(visited, indexes);
            }
        }
    }

    /// <remarks>A table of a command is filled again too, because a visit can change the hash code of a key.</remarks>
    private IEnumerable<T> InOrderOfInsertion<T>(IEnumerable<T> items) => _isCommand ? items : items.Reverse();

    private Dictionary<TKey, TValue> Reversed<TKey, TValue>(Dictionary<TKey, TValue> map)
        where TKey : notnull
    {
        var entries = VisitEntries(map);
        map.Clear();
        foreach (var (key, value) in InOrderOfInsertion(entries))
        {
            map[key] = value;
        }

        return map;
    }

    private HashSet<T> Reversed<T>(HashSet<T> set)
    {
        var items = set.Select(VisitKey).ToList();
        set.Clear();
        set.UnionWith(InOrderOfInsertion(items));
        return set;
    }

    private ImmutableDictionary<TKey, TValue> Reversed<TKey, TValue>(ImmutableDictionary<TKey, TValue> map)
        where TKey : notnull
    {
        var before = _replacements;
        var entries = VisitEntries(map);
        var comparer = HashCodes.Invert(map.KeyComparer);
        return comparer == map.KeyComparer && _replacements == before ? map : entries.ToImmutableDictionary(comparer, map.ValueComparer);
    }

    private ImmutableHashSet<T> Reversed<T>(ImmutableHashSet<T> set)
    {
        var before = _replacements;
        var items = set.Select(VisitKey).ToList();
        var comparer = HashCodes.Invert(set.KeyComparer);
        return comparer == set.KeyComparer && _replacements == before ? set : items.ToImmutableHashSet(comparer);
    }

    private ImmutableDictionary<TKey, TValue>.Builder Reversed<TKey, TValue>(ImmutableDictionary<TKey, TValue>.Builder map)
        where TKey : notnull => Overwrite(map, Reversed(map.ToImmutable()).ToBuilder());

    private ImmutableHashSet<T>.Builder Reversed<T>(ImmutableHashSet<T>.Builder set) =>
        Overwrite(set, Reversed(set.ToImmutable()).ToBuilder());

    /// <remarks>Its order depends on the number of processors, so it is reversed with any keys, and also in a command.</remarks>
    private ConcurrentDictionary<TKey, TValue> Reversed<TKey, TValue>(ConcurrentDictionary<TKey, TValue> map)
        where TKey : notnull
    {
        var entries = VisitEntries(map.Reverse());
        var comparer = new HashCodes.Positions<TKey>(entries.Select(entry => entry.Key), map.Comparer);
        var reversed = new ConcurrentDictionary<TKey, TValue>(concurrencyLevel: 1, entries.Count + 1, comparer);
        entries.ForEach(entry => reversed[entry.Key] = entry.Value);
        return Overwrite(map, reversed);
    }

    private Hashtable Reversed(Hashtable table)
    {
        var entries = VisitEntries(table.Cast<DictionaryEntry>().Select(entry => KeyValuePair.Create(entry.Key, entry.Value)));
        var own = (IEqualityComparer?)typeof(Hashtable).GetProperty("EqualityComparer", ObjectGraph.Declared)!.GetValue(table);
        var comparer = own is null ? EqualityComparer<object>.Default : EqualityComparer<object>.Create(own.Equals, own.GetHashCode);

        // A Hashtable enumerates its last bucket first, so the present positions reverse it.
        var reversed = new Hashtable(entries.Count, new HashCodes.Positions<object>(entries.Select(entry => entry.Key), comparer));
        entries.ForEach(entry => reversed[entry.Key] = entry.Value);
        return Overwrite(table, reversed);
    }

    private FrozenDictionary<TKey, TValue> Reversed<TKey, TValue>(FrozenDictionary<TKey, TValue> map)
        where TKey : notnull
    {
        var before = _replacements;
        var entries = VisitEntries(map);
        if (HasStableOrderIfFrozen(map.Comparer))
        {
            return _replacements == before ? map : entries.ToFrozenDictionary(map.Comparer);
        }

        entries.Reverse();
        return entries.ToFrozenDictionary(new HashCodes.Positions<TKey>(entries.Select(entry => entry.Key), map.Comparer));
    }

    private FrozenSet<T> Reversed<T>(FrozenSet<T> set)
        where T : notnull
    {
        var items = set.Select(VisitKey).Reverse().ToList();
        return HasStableOrderIfFrozen(set.Comparer) ? set : items.ToFrozenSet(new HashCodes.Positions<T>(items, set.Comparer));
    }

    /// <remarks>A frozen table has a hash function of its own for strings, without a random seed.</remarks>
    private static bool HasStableOrderIfFrozen<T>(IEqualityComparer<T> comparer) =>
        typeof(T) == typeof(string) || HashCodes.AreStable(comparer);
}
