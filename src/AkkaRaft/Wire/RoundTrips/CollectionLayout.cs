using System.Collections;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Wire.RoundTrips;

/// <summary>Hashes a collection: its items, its comparers, and any fields that the user's class adds.</summary>
internal sealed class CollectionLayout : Layout
{
    private readonly Slot _slot;
    private readonly Slot _items;
    private readonly bool _isUnordered;
    private readonly bool _isMutable;

    /// <summary>Whether only the interface counts, and not the class behind it: any list will do for an <c>IReadOnlyList</c>.</summary>
    private readonly bool _isBehindInterface;
    private readonly object? _unset;
    private readonly Trait? _otherKind;
    private readonly ObjectLayout? _fields;

    public CollectionLayout(Type type, Slot slot)
        : base(type)
    {
        var declared = slot.Declared;
        var isOfUser = !JsonShape.IsOfFramework(type) && !type.IsArray
            && !type.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false);
        var isMessage = slot.IsOfMessage;
        _slot = slot;
        _isBehindInterface = declared.IsInterface && JsonShape.IsOfFramework(declared) && declared.IsAssignableTo(typeof(IEnumerable));
        _isUnordered = CollectionTypes.IsKeyed(_isBehindInterface ? declared : type);
        _isMutable = !type.IsValueType && !CollectionTypes.IsImmutable(type);
        _unset = CollectionTypes.Is(type, typeof(ImmutableArray<>)) ? Activator.CreateInstance(type) : null;
        _fields = isOfUser && !(_isBehindInterface && isMessage) ? new ObjectLayout(type, slot) : null;

        // Behind an interface, a collection comes back as a plain list, set or dictionary. That has the same items in the same order,
        // unless it is an immutable one. But it treats later changes in another way.
        var losesOrder = CollectionComparers.IsSorted(type) && (!isMessage || (_isUnordered && CollectionTypes.IsImmutable(declared)));
        var losesKeys = !isMessage && CollectionTypes.IsKeyed(type) && !_isUnordered;
        var isOtherKind = _isBehindInterface ? losesOrder || losesKeys || _fields is not null : type != declared && !type.IsArray;
        _otherKind = isOtherKind ? Trait.Is(type, declared) : null;

        // Two keys that differ now may be equal when they are read back, and then become one.
        var item = CollectionTypes.ItemOf(declared) ?? CollectionTypes.ItemOf(type) ?? typeof(object);
        var key = CollectionTypes.Is(item, typeof(KeyValuePair<,>)) ? item.GenericTypeArguments[0] : item;
        _items = slot.Part(item, isExact: !_isUnordered || (slot.IsProven && JsonProof.IsPlain(key, mayBeMutable: false)));
    }

    private Trait Comparer => field ??= Trait.ComparerOf(Type);

    // All empty arrays of a type are usually one object, and nothing can change it.
    public override bool IsMutable(object value) => _isMutable && value is not Array { Length: 0 };

    public override ulong Hash(object value, Place place, Fingerprint fingerprint)
    {
        if (_unset?.Equals(value) == true)
        {
            fingerprint.Note(Trait.UnsetArray, place);
            return TypeHash;
        }

        if (_otherKind is not null)
        {
            fingerprint.Note(_otherKind, place);
        }

        var hash = _items.IsPlain ? 0 : HashItems((IEnumerable)value, place, fingerprint);
        foreach (var comparer in UnusualComparersOf(value))
        {
            fingerprint.Note(Comparer, place);
            var ofComparer = fingerprint.Visit(comparer, Slot.ForSerializer(comparer.GetType()), place.Child(".Comparer", 1, null));
            hash = Fingerprint.Mix(hash, ofComparer);
        }

        return _fields is null ? hash : Fingerprint.Mix(hash, _fields.Hash(value, place, fingerprint));
    }

    private IEnumerable<object> UnusualComparersOf(object value)
    {
        if (!_isBehindInterface || !_slot.IsOfMessage)
        {
            return CollectionComparers.UnusualOf(value);
        }

        // The receiver of a message gets the items in the sender's order, so a comparer counts only if it decides what a lookup finds.
        return _isUnordered ? CollectionComparers.UnusualOf(value).Where(CollectionComparers.ChangesLookups) : [];
    }

    private ulong HashItems(IEnumerable items, Place place, Fingerprint fingerprint)
    {
        if (items is byte[] bytes && _slot.Declared == typeof(byte[]))
        {
            return LeafLayout.Of(bytes);
        }

        ulong hash = 0;
        var itemsPlace = place.Child(Place.Items, 0, null);
        foreach (var item in items)
        {
            var ofItem = fingerprint.Visit(item, _items, itemsPlace);
            hash = _isUnordered ? hash + Fingerprint.Mix(0, ofItem) : Fingerprint.Mix(hash, ofItem);
        }

        return hash;
    }
}
