using AkkaRaft.Wire.Json;

namespace AkkaRaft.Wire.RoundTrips;

/// <summary>
/// A value's fields as hashes, by member. It stands in for the value in a comparison, because commands go on changing a state while its
/// snapshot is read back. It leaves out whatever <see cref="JsonProof"/> shows to come back equal. It is valid only in this process.
/// </summary>
internal sealed class Fingerprint
{
    /// <summary>
    /// The deepest level that is visited outside a state. JSON itself stops at 64, so only the inside of a converter's type can be deeper.
    /// </summary>
    private const int MaxShallowDepth = 256;

    private const ulong Nothing = 1;

    private readonly Place _root;
    private readonly Slot _slot;
    private Dictionary<object, Sighting>? _mutableObjects;
    private ulong _hash;
    private int _depth;

    private Fingerprint(Slot slot)
    {
        _root = new Place(parent: null, slot.TypeName, advice: null);
        _slot = slot;
    }

    /// <summary>Whether nothing in the value needs a comparison.</summary>
    public bool IsProven { get; private set; } = true;

    /// <summary>Whether only reading the value shows that it comes back, and comes back equal.</summary>
    public bool NeedsReadBack => !IsProven || !_slot.HasPlainConstructors;

    public bool HasSharing { get; private set; }

    /// <summary>Describes an object that contains itself, where JSON would follow it without end. Null if there is none.</summary>
    public string? Cycle { get; private set; }

    public static Fingerprint Of(object? value, Slot slot)
    {
        var fingerprint = new Fingerprint(slot);
        fingerprint._hash = slot.IsPlain ? Nothing : fingerprint.Visit(value, slot, fingerprint._root);
        fingerprint._mutableObjects = null;
        return fingerprint;
    }

    /// <summary>Combines two hashes with the finalizer of SplitMix64. Their order counts.</summary>
    public static ulong Mix(ulong first, ulong second)
    {
        var bits = ((first + 1) * 0x9e3779b97f4a7c15) + second;
        bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9;
        bits = (bits ^ (bits >> 27)) * 0x94d049bb133111eb;
        return bits ^ (bits >> 31);
    }

    /// <summary>Says which member of the other value differs, and what to do. Returns null if none does.</summary>
    public string? ChangeTo(Fingerprint readBack) =>
        _root.LostTrait(readBack._root) ?? (_hash == readBack._hash ? null : _root.ChangedContent(readBack._root));

    public ulong Visit(object? value, Slot slot, Place place)
    {
        IsProven &= slot.IsProven;
        var hash = Nothing;
        if (value is not null && _depth < (_slot.Use == ValueUse.State ? DeepStack.MaxDepth : MaxShallowDepth))
        {
            _depth++;
            var layout = slot.LayoutOf(value.GetType());
            hash = layout.IsMutable(value) ? VisitMutable(value, slot, layout, place) : layout.Hash(value, place, this);
            _depth--;
        }

        place.Add(hash);
        return hash;
    }

    /// <summary>Records something that JSON usually loses. It is a change only if the value that is read back lacks it.</summary>
    public void Note(Trait trait, Place place)
    {
        IsProven = false;
        place.Add(trait);
    }

    private ulong VisitMutable(object value, Slot slot, Layout layout, Place place)
    {
        _mutableObjects ??= new Dictionary<object, Sighting>(ReferenceEqualityComparer.Instance);
        if (_mutableObjects.TryGetValue(value, out var first))
        {
            if (first.Hash is null && slot.IsProven)
            {
                Cycle ??= $"{place} is {first.Place} again, and JSON cannot store an object that contains itself. Refer to it by id.";
            }

            // If both members are read-only, nothing can show that they are one object.
            var isShared = !slot.IsOfMessage && !(first.IsReadOnly && slot.IsReadOnly);
            if (isShared)
            {
                HasSharing = true;
                Note(Trait.SameAs(first.Place, place), place);
            }

            if (isShared || first.Hash is null)
            {
                IsProven = false;
                return first.Hash ?? Nothing;
            }
        }

        // Commands may be waiting for this, and most objects cannot lead back to themselves. They need only one entry.
        if (layout.HasParts)
        {
            _mutableObjects[value] = new Sighting(place, slot.IsReadOnly, Hash: null);
        }

        var hash = layout.Hash(value, place, this);
        _mutableObjects[value] = new Sighting(place, slot.IsReadOnly, hash);
        return hash;
    }

    /// <summary>Where a mutable object was found. It has no hash while its own members are being visited.</summary>
    private readonly record struct Sighting(Place Place, bool IsReadOnly, ulong? Hash);
}
