using System.Collections;
using System.Globalization;
using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Akka.Actor;
using Akka.Util;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Wire.RoundTrips;

/// <summary>
/// Hashes a value that has no parts to visit. That includes the classes of .NET and Akka's references: their fields hold caches, or lead to
/// a whole actor system, so their text stands for them.
/// </summary>
internal sealed class LeafLayout(Type type, Slot slot) : Layout(type)
{
    private static readonly Type[] Structs =
    [
        typeof(decimal), typeof(DateTime), typeof(DateTimeOffset), typeof(Guid), typeof(Half), typeof(JsonElement), typeof(Memory<byte>),
        typeof(ReadOnlyMemory<byte>),
    ];

    public static bool Handles(Type type)
    {
        var isOpaque = type.IsClass && JsonShape.IsOfFramework(type) && !type.IsAssignableTo(typeof(IEnumerable))
            && !type.IsAssignableTo(typeof(ITuple));
        return type.IsPrimitive || type.IsEnum || type == typeof(string) || Structs.Contains(type) || isOpaque
            || type.IsAssignableTo(typeof(JsonNode)) || type.IsAssignableTo(typeof(ISurrogated));
    }

    public static ulong Of(ReadOnlySpan<byte> bytes) => XxHash3.HashToUInt64(bytes);

    public override bool IsMutable(object value) => value is JsonObject or JsonArray;

    public override ulong Hash(object value, Place place, Fingerprint fingerprint)
    {
        switch (value)
        {
            case DateTime time when time.Kind == DateTimeKind.Local:
                fingerprint.Note(Trait.LocalTime, place);
                break;

            // MessagePack and others mark each time as UTC. Its date and hour stay, and all servers read the same.
            case DateTime time when slot.Use == ValueUse.ForeignMessage:
                return Fingerprint.Mix(TypeHash, ContentOf(DateTime.SpecifyKind(time, DateTimeKind.Utc)));

            // These have several classes for one value.
            case JsonNode node:
                return Of(node.ToJsonString());
            case IActorRef actor:
                return Of(actor.Path.ToStringWithUid());
        }

        return Fingerprint.Mix(TypeHash, ContentOf(value));
    }

    private static ulong ContentOf(object value) => value switch
    {
        string text => Of(text),
        int number => (ulong)number,
        long number => (ulong)number,
        bool flag => flag ? 1UL : 0,

        // All NaNs are one value.
        double number => BitConverter.DoubleToUInt64Bits(double.IsNaN(number) ? double.NaN : number),

        // The scale shows when the number is printed. The sign of a zero does not.
        decimal number => BitsOf(number == 0 ? Math.Abs(number) : number),
        Guid id => BitsOf(id),
        DateTime time => Fingerprint.Mix((ulong)time.Ticks, (ulong)time.Kind),
        DateTimeOffset time => Fingerprint.Mix((ulong)time.Ticks, (ulong)time.Offset.Ticks),
        Memory<byte> bytes => Of(bytes.Span),
        ReadOnlyMemory<byte> bytes => Of(bytes.Span),
        JsonElement json => Of(JsonSerializer.SerializeToUtf8Bytes(json, RaftJson.States)),
        JsonDocument json => ContentOf(json.RootElement),
        Uri address => Fingerprint.Mix(Of(address.OriginalString), address.IsAbsoluteUri ? 1UL : 0),
        StringComparer comparer => (ulong)comparer.GetHashCode(),
        _ => Of(Convert.ToString(value, CultureInfo.InvariantCulture) ?? ""),
    };

    private static ulong Of(string text) => Of(MemoryMarshal.AsBytes(text.AsSpan()));

    private static ulong BitsOf<T>(T value)
        where T : struct => Of(MemoryMarshal.AsBytes(new ReadOnlySpan<T>(in value)));
}
