using System.Text.Json;
using AkkaRaft.Data;
using AkkaRaft.Wire.Json;
using AkkaRaft.Wire.RoundTrips;

namespace AkkaRaft.StateMachines;

/// <summary>Writes a state as JSON, reads it, and compares the two. It does that on a stack that is deep enough for any state.</summary>
internal static class StateJson
{
    /// <exception cref="UnrestorableStateException">The state cannot be written.</exception>
    public static byte[] Write(object? state, Type type) =>
        Guarded(type, () => JsonSerializer.SerializeToUtf8Bytes(state, type, RaftJson.States));

    /// <inheritdoc cref="Write(object?, Type)" />
    public static void Write(Stream target, object? state, Type type) => Guarded(type, () =>
    {
        JsonSerializer.Serialize(target, state, type, RaftJson.States);
        return target;
    });

    public static object? Read(byte[] json, Type type) => Redacted(type, () => JsonSerializer.Deserialize(json, type, RaftJson.States));

    public static object? Read(Stream source, Type type) => Redacted(type, () => JsonSerializer.Deserialize(source, type, RaftJson.States));

    /// <exception cref="UnrestorableStateException">The state contains itself, or the user's code has thrown.</exception>
    public static Fingerprint FingerprintOf(object? state, Type type)
    {
        var fingerprint = Guarded(type, () => Fingerprint.Of(state, Slot.ForJson(type, ValueUse.State)));
        return fingerprint.Cycle is { } cycle ? throw new UnrestorableStateException(cycle) : fingerprint;
    }

    /// <summary>Reads a state back and compares it, unless its types prove the outcome.</summary>
    /// <exception cref="UnrestorableStateException">The state that was read back is not the original.</exception>
    public static void RequireSame(Fingerprint original, Func<object?> readBack, Type type)
    {
        if (!original.NeedsReadBack)
        {
            return;
        }

        var copy = readBack();
        if (!original.IsProven && original.ChangeTo(FingerprintOf(copy, type)) is { } change)
        {
            throw new UnrestorableStateException(change);
        }
    }

    /// <summary>Copies a state through JSON.</summary>
    /// <exception cref="UnrestorableStateException">The copy would differ.</exception>
    public static object? CopyExactly(object? state, Type type) => DeepStack.Run(() =>
    {
        var original = FingerprintOf(state, type);
        var copy = Read(Write(state, type), type);
        RequireSame(original, () => copy, type);
        return copy;
    });

    private static object? Redacted(Type type, Func<object?> read)
    {
        try
        {
            return DeepStack.Run(read);
        }
        catch (Exception cause) when (RedactedFailure.Of(cause, type) is { } redacted)
        {
            throw redacted;
        }
    }

    private static T Guarded<T>(Type type, Func<T> work)
    {
        try
        {
            return DeepStack.Run(work);
        }
        catch (Exception cause) when (UnrestorableStateException.IsFaultOfState(cause))
        {
            // The user's getters and converters can throw anything.
            throw new UnrestorableStateException(JsonFailure.OfWriting(type, cause), cause);
        }
    }
}
