using AkkaRaft.Wire.Json;

namespace AkkaRaft.Wire.RoundTrips;

/// <summary>Compares a value with what is read back from its bytes. Each result is a sentence with a path and advice, or null.</summary>
internal static class RoundTrip
{
    /// <summary>Compares a value. It is read back only if its types do not prove that it comes back equal.</summary>
    public static string? ChangeOf(object? value, Slot slot, Func<object?> readBack)
    {
        if (slot is { IsPlain: true, HasPlainConstructors: true })
        {
            return null;
        }

        var original = Fingerprint.Of(value, slot);
        return original.NeedsReadBack ? original.ChangeTo(Fingerprint.Of(readBack(), slot)) : null;
    }

    /// <summary>
    /// Whether a state has one mutable object in two places. A copy of it would not. This visits only the mutable parts, and only on this
    /// thread, so the type must not contain itself.
    /// </summary>
    public static bool HasSharing(object? state, Type type) =>
        Slot.ForJson(type, ValueUse.Sharing) is { IsPlain: false } slot && Fingerprint.Of(state, slot).HasSharing;
}

/// <summary>What becomes of a value, which decides what counts as a change.</summary>
internal enum ValueUse
{
    /// <summary>A command, query, result or event. Only what its receiver sees through the declared types counts.</summary>
    Message,

    /// <summary>A message that another serializer writes.</summary>
    ForeignMessage,

    /// <summary>A row. Later commands change it, so it also counts which collections it has, and which objects it shares.</summary>
    Row,

    /// <summary>Like a row, but it may be nested as deeply as <see cref="DeepStack"/> allows.</summary>
    State,

    /// <summary>A state in which only shared objects are of interest.</summary>
    Sharing,
}
