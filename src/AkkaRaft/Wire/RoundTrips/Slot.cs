using System.Collections.Concurrent;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Wire.RoundTrips;

/// <summary>What is known about the values of a member, or of a collection's items, from the declared type alone. Thread-safe.</summary>
internal sealed class Slot
{
    private static readonly ConcurrentDictionary<(Type Declared, ValueUse Use, bool IsReachedExactly), Slot> All = new();

    private readonly ConcurrentDictionary<Type, Layout> _layouts = new();
    private readonly Lazy<bool> _hasPlainConstructors;
    private Layout? _last;

    private Slot(Type declared, ValueUse use, bool isReachedExactly)
    {
        Declared = Nullable.GetUnderlyingType(declared) ?? declared;
        Use = use;
        IsProven = isReachedExactly && JsonProof.Covers(Declared);
        IsPlain = use == ValueUse.Sharing
            ? !JsonShape.Check(Declared).IsMutable
            : IsProven && JsonProof.IsPlain(Declared, mayBeMutable: use == ValueUse.Message);
        IsReadOnly = CollectionTypes.IsReadOnlyInterface(Declared);
        _hasPlainConstructors = new Lazy<bool>(() => IsProven && JsonProof.HasPlainConstructors(Declared));
    }

    public Type Declared { get; }

    public ValueUse Use { get; }

    public bool IsOfMessage => Use is ValueUse.Message or ValueUse.ForeignMessage;

    /// <summary>Whether System.Text.Json stores the value with a converter of its own, and none of the user's code sees the copy.</summary>
    public bool IsProven { get; }

    /// <summary>Whether no value needs a visit.</summary>
    public bool IsPlain { get; }

    /// <inheritdoc cref="JsonProof.HasPlainConstructors" />
    public bool HasPlainConstructors => _hasPlainConstructors.Value;

    /// <summary>Whether the declared type has no way to change a collection.</summary>
    public bool IsReadOnly { get; }

    public string TypeName => field ??= JsonShape.NameOf(Declared);

    /// <summary>The slot of a whole value that is written as JSON.</summary>
    public static Slot ForJson(Type type, ValueUse use) => Of(type, use, isReachedExactly: true);

    /// <summary>The slot of a whole message that another serializer writes. Nothing is known about that one.</summary>
    public static Slot ForSerializer(Type type) => Of(type, ValueUse.ForeignMessage, isReachedExactly: false);

    /// <summary>The slot of a part of this slot's values. <c>isExact</c> says that the value passes that part on untouched.</summary>
    public Slot Part(Type declared, bool isExact) => Of(declared, Use, IsProven && isExact);

    public Layout LayoutOf(Type actual)
    {
        if (_last is { } last && last.Type == actual)
        {
            return last;
        }

        return _last = _layouts.GetOrAdd(actual, static (type, slot) => Layout.Of(type, slot), this);
    }

    private static Slot Of(Type declared, ValueUse use, bool isReachedExactly) =>
        All.GetOrAdd((declared, use, isReachedExactly), static key => new Slot(key.Declared, key.Use, key.IsReachedExactly));
}
