using System.IO.Hashing;
using System.Runtime.Serialization;
using System.Text.Json;
using AkkaRaft.Diagnostics;
using AkkaRaft.Wire.Json;
using AkkaRaft.Wire.RoundTrips;

namespace AkkaRaft.Tables;

/// <summary>
/// Converts the values of one table to rows. Nothing may cache the objects: the user's code can change them, so results would depend on
/// what each server has in its cache.
/// </summary>
internal sealed class ValueCodec
{
    /// <summary>This is not a setting, because all servers must fail the same commands.</summary>
    private const int MaxValueBytes = 4 << 20;

    private readonly string _table;
    private readonly Type _type;

    /// <exception cref="SerializationException">The type cannot be stored as JSON.</exception>
    public ValueCodec(string table, Type type)
    {
        _table = table;
        _type = type;
        if (!IsBinary)
        {
            JsonShape.Check(type);
        }
    }

    private bool IsBinary => _type == typeof(byte[]);

    private Slot Slot => field ??= Slot.ForJson(_type, ValueUse.Row);

    /// <exception cref="SerializationException">The value is too large, or would not come back as it is.</exception>
    public StoredRow Encode(byte[] key, object value, bool isEarly = false)
    {
        var content = IsBinary ? (byte[])value : ToJson(value, isEarly);
        if (content.Length > MaxValueBytes)
        {
            throw Refusal($"It has {content.Length} bytes, and the limit is {MaxValueBytes}. Split it into several rows.");
        }

        // Equal values can have different JSON on two servers, if they contain a dictionary or a set.
        var ofValue = IsBinary ? XxHash128.HashToUInt128(content) : ValueDigest.OfShallow(value, _type);
        return StoredRow.Of(key, (ulong)ValueDigest.Combine(XxHash128.HashToUInt128(key), ofValue), content);
    }

    /// <exception cref="SerializationException">The row was written with another type.</exception>
    public object Decode(StoredRow row)
    {
        try
        {
            return IsBinary ? row.Content.ToArray() : FromJson(row.Content);
        }
        catch (Exception cause)
        {
            // The user's constructors and converters can throw anything.
            var shown = RedactedFailure.Of(cause, _type) ?? cause;
            throw new SerializationException(
                $"A row of the table '{_table}' cannot be read as {JsonShape.NameOf(_type)}: {FailureText.MessageOf(shown)}", shown);
        }
    }

    private byte[] ToJson(object value, bool isEarly)
    {
        byte[] json;
        string? change;
        try
        {
            json = JsonSerializer.SerializeToUtf8Bytes(value, _type, isEarly ? RaftJson.EarlyRows : RaftJson.Rows);
        }
        catch (Exception cause)
        {
            throw Refusal(JsonFailure.OfWriting(_type, cause), cause);
        }

        // A row that cannot be read must fail this command, and not each later one.
        try
        {
            if (isEarly)
            {
                FromJson(json);
                change = EarlyRowRules.RefusalOf(value, _type);
            }
            else
            {
                change = RoundTrip.ChangeOf(value, Slot, () => FromJson(json));
            }
        }
        catch (Exception cause)
        {
            var shown = RedactedFailure.Of(cause, _type) ?? cause;
            throw Refusal(FailureText.MessageOf(shown), shown);
        }

        return change is null ? json : throw Refusal(change);
    }

    private object FromJson(ReadOnlySpan<byte> json) =>
        JsonSerializer.Deserialize(json, _type, RaftJson.Rows) ?? throw new JsonException("It is null.");

    private SerializationException Refusal(string why, Exception? cause = null) =>
        new($"The table '{_table}' cannot store this {JsonShape.NameOf(_type)}. {why}", cause);
}
