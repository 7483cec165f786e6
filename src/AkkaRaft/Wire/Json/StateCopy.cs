using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace AkkaRaft.Wire.Json;

/// <summary>
/// Copies the mutable parts of a state, and shares the immutable ones. Commands wait for this, and it is many times faster than writing
/// JSON. It knows dictionaries, lists, sets, arrays and objects whose fields are all stored. For anything else it makes no copy.
/// </summary>
internal static class StateCopy
{
    private static readonly ConcurrentDictionary<Type, Copier?> Copiers = new();

    private static readonly Func<object, object> CloneObject = typeof(object)
        .GetMethod(nameof(MemberwiseClone), BindingFlags.Instance | BindingFlags.NonPublic)!.CreateDelegate<Func<object, object>>();

    /// <summary>Returns a copy that later commands cannot change.</summary>
    /// <exception cref="UnexpectedTypeException">The value, or a part of it, is of a subclass of its declared type.</exception>
    private delegate object? Copier(object? value);

    public static bool TryCopy<T>(T state, [MaybeNullWhen(false)] out T copy)
    {
        var isCopied = TryCopy(state, typeof(T), out var untyped, out _);
        copy = isCopied ? (T)untyped! : default;
        return isCopied;
    }

    /// <summary>
    /// Copies a state, or returns false if it cannot. <c>sizeBytes</c> is the memory that the copy takes, without the parts that it shares.
    /// </summary>
    public static bool TryCopy(object? state, Type type, out object? copy, out long sizeBytes)
    {
        copy = null;
        sizeBytes = 0;
        if (Copiers.GetOrAdd(type, static root => CopierOf(root, above: [])) is not { } copier)
        {
            return false;
        }

        try
        {
            var allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
            copy = copier(state);
            sizeBytes = GC.GetAllocatedBytesForCurrentThread() - allocatedBefore;
            return true;
        }
        catch (UnexpectedTypeException)
        {
            // The serializer either stores that subclass, or says why it cannot.
            return false;
        }
    }

    private static bool IsImmutable(Type type) => !JsonShape.Check(type).IsMutable;

    private static Copier? CopierOf(Type type, ImmutableHashSet<Type> above)
    {
        if (IsImmutable(type))
        {
            return value => value;
        }

        // A type that contains itself may form a cycle, or be nested too deeply for this thread's stack.
        if (above.Contains(type) || CopierOfExactly(type, above.Add(type)) is not { } copy)
        {
            return null;
        }

        return value => value switch
        {
            null => null,
            _ when value.GetType() == type => copy(value),
            _ => throw new UnexpectedTypeException(),
        };
    }

    private static Copier? CopierOfExactly(Type type, ImmutableHashSet<Type> above)
    {
        var info = RaftJson.States.GetTypeInfo(type);
        if (info.Kind == JsonTypeInfoKind.Object)
        {
            return CopierOfObject(info, above);
        }

        if (info.ElementType is not { } element || (info.KeyType is { } key && !IsImmutable(key))
            || CopierOf(element, above) is not { } copier)
        {
            return null;
        }

        // Immutable items need no visit.
        var copyItem = IsImmutable(element) ? null : copier;
        if (type.IsSZArray)
        {
            return items => CopyArray((Array)items!, copyItem);
        }

        var method = (type.IsGenericType ? type.GetGenericTypeDefinition() : null) switch
        {
            var kind when kind == typeof(List<>) => nameof(CopyList),
            var kind when kind == typeof(Dictionary<,>) => nameof(CopyDictionary),
            var kind when kind == typeof(HashSet<>) && copyItem is null => nameof(CopySet),
            _ => null,
        };
        if (method is null)
        {
            return null;
        }

        var copy = typeof(StateCopy).GetMethod(method, BindingFlags.Static | BindingFlags.NonPublic)!
            .MakeGenericMethod(type.GenericTypeArguments).CreateDelegate<Func<object, Copier?, object>>();
        return items => copy(items!, copyItem);
    }

    private static Copier? CopierOfObject(JsonTypeInfo info, ImmutableHashSet<Type> above)
    {
        // A getter or a converter that the user wrote could read anything, also through a field that is not stored.
        var fields = JsonShape.FieldsOf(info.Type).ToList();
        if (info.Type.IsAbstract || !fields.TrueForAll(field => IsStoredAsItIs(field, info)))
        {
            return null;
        }

        List<(FieldInfo Field, Copier Copy)> mutable = [];
        foreach (var field in fields.Where(field => !IsImmutable(field.FieldType)))
        {
            if (CopierOf(field.FieldType, above) is not { } copy)
            {
                return null;
            }

            mutable.Add((field, copy));
        }

        return value =>
        {
            var clone = CloneObject(value!);
            foreach (var (field, copy) in mutable)
            {
                field.SetValue(clone, copy(field.GetValue(clone)));
            }

            return clone;
        };
    }

    /// <summary>Whether a field is stored itself, or backs an automatic property that is.</summary>
    private static bool IsStoredAsItIs(FieldInfo field, JsonTypeInfo info) => info.Properties.Any(property =>
        property is { Get: not null, CustomConverter: null, AttributeProvider: MemberInfo member }
        && property.PropertyType == field.FieldType
        && (field.Name == member.Name || field.Name == $"<{member.Name}>k__BackingField"));

    private static Array CopyArray(Array items, Copier? copyItem)
    {
        var copy = (Array)items.Clone();
        for (var i = 0; copyItem is not null && i < copy.Length; i++)
        {
            copy.SetValue(copyItem(copy.GetValue(i)), i);
        }

        return copy;
    }

    private static List<T> CopyList<T>(object items, Copier? copyItem) =>
        copyItem is null ? [.. (List<T>)items] : ((List<T>)items).ConvertAll(item => (T)copyItem(item)!);

    private static HashSet<T> CopySet<T>(object items, Copier? _) => new((HashSet<T>)items, ((HashSet<T>)items).Comparer);

    private static Dictionary<TKey, TValue> CopyDictionary<TKey, TValue>(object items, Copier? copyValue)
        where TKey : notnull
    {
        var original = (Dictionary<TKey, TValue>)items;
        if (copyValue is null)
        {
            // With the same comparer, the constructor copies the entries without hashing them again.
            return new Dictionary<TKey, TValue>(original, original.Comparer);
        }

        var copy = new Dictionary<TKey, TValue>(original.Count, original.Comparer);
        foreach (var (key, value) in original)
        {
            copy.Add(key, (TValue)copyValue(value)!);
        }

        return copy;
    }

    private sealed class UnexpectedTypeException : Exception;
}
