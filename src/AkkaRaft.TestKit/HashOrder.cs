using System.Collections;
using System.Collections.Immutable;
using System.Reflection;
using AkkaRaft.Tables;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.TestKit;

/// <summary>Reverses the enumeration order of a state machine's dictionaries and hash sets, without changing their content.</summary>
internal sealed class HashOrder
{
    private const int MaxDepth = 32;
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly string[] Libraries = ["System", "Microsoft", "Akka", "Xunit"];
    private static readonly Dictionary<Type, MethodInfo> Reversers = typeof(HashOrder)
        .GetMethods(BindingFlags.Static | BindingFlags.NonPublic)
        .Where(method => method.Name == nameof(Reversed)).ToDictionary(method => method.ReturnType.GetGenericTypeDefinition());

    private readonly HashSet<object> _visited = new(ReferenceEqualityComparer.Instance);

    /// <summary>The objects that must not be changed. Null if nothing may be changed.</summary>
    private readonly IReadOnlySet<object>? _shared;

    private HashOrder(IReadOnlySet<object>? shared) => _shared = shared;

    /// <summary>Returns the objects that a state machine refers to, without changing them.</summary>
    public static IReadOnlySet<object> ObjectsOf(IStateMachine machine)
    {
        var walk = new HashOrder(shared: null);
        walk.Visit(machine, 0);
        return walk._visited;
    }

    /// <param name="machine">The state machine.</param>
    /// <param name="shared">Objects of another instance, such as a price list. Tests that run in parallel may be reading them.</param>
    public static void Reverse(IStateMachine machine, IReadOnlySet<object> shared) => new HashOrder(shared).Visit(machine, 0);

    /// <summary>Reverses a value that nobody else refers to. Returns it, or its replacement if it is immutable.</summary>
    public static object ReverseOwn(object value) => new HashOrder(shared: new HashSet<object>()).Visit(value, 0)!;

    /// <returns>The value, or its replacement if it is immutable.</returns>
    private object? Visit(object? value, int depth)
    {
        if (value is null or string or byte[] or Delegate or Enum or RaftTestKitBase or IStateMachineContext or TableState
            || depth > MaxDepth || !_visited.Add(value))
        {
            return value;
        }

        // An immutable collection is replaced, which changes nothing for its other users.
        var type = value.GetType();
        var isImmutable = type.Namespace == typeof(ImmutableDictionary).Namespace;
        if (!isImmutable && _shared?.Contains(value) == true)
        {
            return value;
        }

        // Visit the fields of the user's own types, but not those that they inherit from a library.
        for (var level = type; !Libraries.Contains(level!.Namespace?.Split('.')[0]); level = level.BaseType)
        {
            foreach (var field in level.GetFields(Declared))
            {
                var visited = Visit(field.GetValue(value), depth + 1);
                if (_shared is not null)
                {
                    field.SetValue(value, visited);
                }
            }
        }

        if (_shared is not null && type.IsGenericType && Reversers.TryGetValue(type.GetGenericTypeDefinition(), out var reverser))
        {
            return reverser.MakeGenericMethod(type.GenericTypeArguments).Invoke(null, [value, (object? item) => Visit(item, depth + 1)]);
        }

        foreach (var item in ItemsOf(value))
        {
            Visit(item, depth + 1);
        }

        return value;
    }

    private static ICollection ItemsOf(object value) => value switch
    {
        // An ImmutableArray that was never set throws when it is enumerated.
        ValueType and ICollection when value.Equals(Activator.CreateInstance(value.GetType())) => Array.Empty<object>(),
        IDictionary map => map.Values,
        ICollection items => items,
        _ => Array.Empty<object>(),
    };

    private static Dictionary<TKey, TValue> Reversed<TKey, TValue>(Dictionary<TKey, TValue> map, Func<object?, object?> visit)
        where TKey : notnull
    {
        var entries = map.Reverse().ToList();
        map.Clear();
        foreach (var (key, value) in entries)
        {
            map.Add(key, (TValue)visit(value)!);
        }

        return map;
    }

    private static HashSet<T> Reversed<T>(HashSet<T> set, Func<object?, object?> _)
    {
        var items = set.Reverse().ToList();
        set.Clear();
        set.UnionWith(items);
        return set;
    }

    private static ImmutableDictionary<TKey, TValue> Reversed<TKey, TValue>(
        ImmutableDictionary<TKey, TValue> map, Func<object?, object?> visit)
        where TKey : notnull =>
        map.ToImmutableDictionary(entry => entry.Key, entry => (TValue)visit(entry.Value)!, new Inverted<TKey>(map.KeyComparer));

    private static ImmutableHashSet<T> Reversed<T>(ImmutableHashSet<T> set, Func<object?, object?> _) =>
        set.WithComparer(new Inverted<T>(set.KeyComparer));

    /// <summary>A comparer with inverted hash codes.</summary>
    /// <remarks>Immutable collections enumerate by hash code, so inverted hash codes reverse their order.</remarks>
    private sealed class Inverted<T>(IEqualityComparer<T> inner) : IEqualityComparer<T>, IEquivalentComparer
    {
        public bool Equals(T? left, T? right) => inner.Equals(left, right);

        public int GetHashCode(T value) => ~inner.GetHashCode(value!);
    }
}
