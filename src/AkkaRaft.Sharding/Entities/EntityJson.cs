using System.Text.Json;
using AkkaRaft.Core.Engine;
using AkkaRaft.Data;
using AkkaRaft.Wire.Json;
using AkkaRaft.Wire.RoundTrips;

namespace AkkaRaft.Sharding.Entities;

/// <summary>An entity's state at one moment: its JSON, and a fingerprint of whatever that JSON may lack.</summary>
internal sealed record EntityJson(byte[] Bytes, Fingerprint Fingerprint)
{
    /// <summary>Returns null if the state cannot be written.</summary>
    public static EntityJson? Of(object? state, Type type)
    {
        try
        {
            // These options refuse deep nesting, so this thread's stack is enough. A DeepStack would cost more than most commands.
            var bytes = JsonSerializer.SerializeToUtf8Bytes(state, type, RaftJson.Rows);
            return new EntityJson(bytes, Fingerprint.Of(state, Slot.ForJson(type, ValueUse.Row)));
        }
        catch (Exception cause) when (!OutOfMemory.IsCauseOf(cause))
        {
            // The user's getters and converters can throw anything, and do so on all servers. That must not fail the command.
            return null;
        }
    }

    /// <summary>Compares two states. For an entry from before format 5, only their JSON counts.</summary>
    public bool IsSameAs(EntityJson? other, bool isEarly) =>
        other is not null && Bytes.SequenceEqual(other.Bytes) && (isEarly || Fingerprint.ChangeTo(other.Fingerprint) is null);

    /// <exception cref="UnrestorableStateException">The state would differ from the one that was written.</exception>
    public object? Read(Type type)
    {
        object? state;
        try
        {
            state = JsonSerializer.Deserialize(Bytes, type, RaftJson.Rows);
        }
        catch (Exception cause) when (RedactedFailure.Of(cause, type) is { } redacted)
        {
            throw redacted;
        }

        var change = Fingerprint.IsProven ? null : Fingerprint.ChangeTo(Fingerprint.Of(state, Slot.ForJson(type, ValueUse.Row)));
        return change is null ? state : throw new UnrestorableStateException(change);
    }
}
