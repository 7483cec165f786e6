using System.Collections;

namespace AkkaRaft.Wire.RoundTrips;

/// <summary>How to visit the values of one type in one <see cref="Slot"/>.</summary>
internal abstract class Layout(Type type)
{
    public Type Type => type;

    /// <summary>Tells this type from all others in the process.</summary>
    protected ulong TypeHash { get; } = (ulong)type.TypeHandle.Value;

    /// <summary>Whether <see cref="Hash"/> visits other values.</summary>
    public virtual bool HasParts => true;

    public static Layout Of(Type actual, Slot slot)
    {
        if (LeafLayout.Handles(actual))
        {
            return new LeafLayout(actual, slot);
        }

        return actual.IsAssignableTo(typeof(IEnumerable)) ? new CollectionLayout(actual, slot) : new ObjectLayout(actual, slot);
    }

    /// <summary>Whether the value itself can be changed in place, whatever its parts can.</summary>
    public abstract bool IsMutable(object value);

    /// <summary>Visits the value's parts, and returns its hash.</summary>
    public abstract ulong Hash(object value, Place place, Fingerprint fingerprint);
}
