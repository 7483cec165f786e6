using System.Runtime.InteropServices;

namespace AkkaRaft.Wire.RoundTrips;

/// <summary>
/// A member's path, such as <c>Shop.Orders[].Lines</c>, and the sum of all that a <see cref="Fingerprint"/> has found there. The items of a
/// collection share one place. So a path never shows a key, which may be a secret, and a large value needs few places.
/// </summary>
/// <param name="parent">The place of the object or collection; null for the whole value.</param>
/// <param name="step">What this place adds to its parent's path.</param>
/// <param name="advice">What to do if the content changes; null if the parent's advice holds.</param>
internal sealed class Place(Place? parent, string step, string? advice)
{
    public const string Items = "[]";

    /// <summary>Deeper members share one place, because a type that contains itself has as many paths as objects.</summary>
    private const int MaxDepth = 12;

    private const string Deeper = "…";

    private readonly int _depth = parent is null ? 0 : parent._depth + 1;
    private readonly List<Place> _children = [];
    private Dictionary<Trait, long>? _traits;
    private ulong _sum;
    private long _count;

    private string Path => field ??= $"{parent}{step}";

    private string Step => step;

    private string? Advice => advice ?? parent?.Advice;

    /// <summary>Returns the place of a member. <c>position</c> is where it usually is among the others, which saves a search.</summary>
    public Place Child(string name, int position, string? childAdvice)
    {
        if (_depth > MaxDepth)
        {
            return this;
        }

        name = _depth == MaxDepth ? Deeper : name;
        var child = position < _children.Count && _children[position].Step == name ? _children[position] : Find(name);
        if (child is null)
        {
            child = new Place(this, name, childAdvice);
            _children.Add(child);
        }

        return child;
    }

    public void Add(ulong hash)
    {
        _sum += hash;
        _count++;
    }

    public void Add(Trait trait) => CollectionsMarshal.GetValueRefOrAddDefault(_traits ??= [], trait, out _)++;

    /// <summary>Describes the first trait, here or below, that the value which was read back has less often.</summary>
    public string? LostTrait(Place readBack)
    {
        foreach (var (trait, count) in _traits ?? [])
        {
            if (count > (readBack._traits?.GetValueOrDefault(trait) ?? 0))
            {
                return $"{this} {trait}";
            }
        }

        return _children.Select(child => readBack.Find(child.Step) is { } other ? child.LostTrait(other) : null)
            .FirstOrDefault(lost => lost is not null);
    }

    /// <summary>Describes the innermost place that differs. This one is known to differ.</summary>
    public string ChangedContent(Place readBack)
    {
        foreach (var child in _children)
        {
            var other = readBack.Find(child.Step);
            if (other is null || other._count != child._count)
            {
                return Changed();
            }

            if (other._sum != child._sum)
            {
                return child.ChangedContent(other);
            }
        }

        var hasSameItems = Find(Items) is not null;
        return hasSameItems
            ? $"{this} would come back in another order. Use a List<T>, and do not reorder it in a constructor, setter or converter."
            : Changed();
    }

    public override string ToString() => Path;

    private string Changed() => $"{this} would come back with another value. {Advice ?? "Make its serializer store all of it"}.";

    private Place? Find(string name)
    {
        foreach (var child in _children)
        {
            if (child.Step == name)
            {
                return child;
            }
        }

        return null;
    }
}
