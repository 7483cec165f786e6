using System.Runtime.Serialization;
using System.Text;
using System.Text.Unicode;
using Akka.Actor;
using Akka.Serialization;
using Google.Protobuf;
using static AkkaRaft.KeyValue.ValueBytes;

namespace AkkaRaft.KeyValue;

/// <summary>
/// Serializes the key-value store's messages as protobuf. Journals keep commands for years, so the identifier, the manifests and the fields
/// never change; new ones are only added.
/// </summary>
internal sealed class KeyValueSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private const int KeyTag = (Proto.SetKey.KeyFieldNumber << 3) | (int)WireFormat.WireType.LengthDelimited;
    private const int ValueTag = (Proto.SetKey.ValueFieldNumber << 3) | (int)WireFormat.WireType.LengthDelimited;
    private const int LeaseTag = (Proto.SetKey.LeaseFieldNumber << 3) | (int)WireFormat.WireType.Varint;

    /// <summary>Each row converts a message (m) to its protobuf form (p) and back.</summary>
    private static readonly Row[] Rows =
    [
        new("s", typeof(SetKey), m => WriteSet((SetKey)m), ReadSet),
        Map("d", Proto.DeleteKey.Parser, (DeleteKey m) => new() { Key = CheckKey(m.Key) }, p => new(p.Key)),
        Map("c", Proto.CompareAndSetKey.Parser, (CompareAndSetKey m) => WriteCompare(m), ReadCompare),
        Map("g", Proto.GetKey.Parser, (GetKey m) => new() { Key = CheckKey(m.Key) }, p => new(p.Key)),
        Map("l", Proto.ListKeys.Parser,
            (ListKeys m) => new() { After = CheckKey(m.After), Limit = m.Limit, Prefix = CheckKey(m.Prefix) },
            p => new(p.After, p.Limit, p.Prefix)),
        Map("w", Proto.WatchKeys.Parser,
            (WatchKeys m) => new() { Prefix = CheckKey(m.Prefix), FromRevision = m.FromRevision, Skip = m.Skip, Limit = m.Limit },
            p => new(p.Prefix, p.FromRevision, p.Skip, p.Limit)),
        Map("lg", Proto.GrantLease.Parser,
            (GrantLease m) => new() { TimeToLive = m.TimeToLive.Ticks, Id = m.Id },
            p => new(TimeSpan.FromTicks(p.TimeToLive), p.Id)),
        Map("lk", Proto.LeaseRequest.Parser, (KeepLeaseAlive m) => new() { Id = m.Id }, p => new(p.Id)),
        Map("lr", Proto.LeaseRequest.Parser, (RevokeLease m) => new() { Id = m.Id }, p => new(p.Id)),
        Map("lq", Proto.LeaseRequest.Parser, (GetLease m) => new() { Id = m.Id }, p => new(p.Id)),
        Map("W", Proto.KeyWritten.Parser,
            (KeyWritten m) => new() { Revision = m.Revision, Existed = m.Existed, LeaseMissing = m.LeaseMissing },
            p => new(p.Revision, p.Existed, p.LeaseMissing)),
        Map("C", Proto.KeyCompared.Parser,
            (KeyCompared m) =>
                new() { Revision = m.Revision, Succeeded = m.Succeeded, Current = WriteEntry(m.Current), LeaseMissing = m.LeaseMissing },
            p => new(p.Revision, p.Succeeded, p.Current is null ? null : ReadEntry(p.Current), p.LeaseMissing)),
        Map("R", Proto.KeyRead.Parser,
            (KeyRead m) => new()
            {
                Found = m.Found, Value = m.Value.ToByteString(), Lease = m.Lease,
                Revision = m.Revision, CreateRevision = m.CreateRevision, Version = m.Version,
            },
            p => new(p.Found, ValueBytes.Of(p.Value), p.Revision, p.CreateRevision, p.Version, p.Lease)),
        Map("L", Proto.KeysListed.Parser,
            (KeysListed m) => new() { Items = { m.Items.Select(entry => WriteEntry(entry)!) }, More = m.More, Revision = m.Revision },
            p => new([.. p.Items.Select(ReadEntry)], p.More, p.Revision)),
        Map("E", Proto.KeysWatched.Parser,
            (KeysWatched m) => new()
            {
                Events = { m.Events.Select(e => new Proto.KeysWatched.Types.Event { Kind = (int)e.Kind, Entry = WriteEntry(e.Entry) }) },
                NextRevision = m.NextRevision, NextSkip = m.NextSkip, CompactedRevision = m.CompactedRevision,
            },
            p => new(
                [.. p.Events.Select(e => new KeyEvent((KeyEventKind)e.Kind, ReadEntry(e.Entry)))],
                p.NextRevision, p.NextSkip, p.CompactedRevision)),
        Map("LG", Proto.LeaseGranted.Parser,
            (LeaseGranted m) => new() { Id = m.Id, TimeToLive = m.TimeToLive.Ticks },
            p => new(p.Id, TimeSpan.FromTicks(p.TimeToLive))),
        Map("LK", Proto.LeaseRenewed.Parser,
            (LeaseRenewed m) => new() { Found = m.Found, TimeToLive = m.TimeToLive.Ticks },
            p => new(p.Found, TimeSpan.FromTicks(p.TimeToLive))),
        Map("LR", Proto.LeaseRevoked.Parser,
            (LeaseRevoked m) => new() { Found = m.Found, RemovedKeys = m.RemovedKeys },
            p => new(p.Found, p.RemovedKeys)),
        Map("LQ", Proto.LeaseRead.Parser,
            (LeaseRead m) => new() { Found = m.Found, TimeToLive = m.TimeToLive.Ticks, Remaining = m.Remaining.Ticks, Keys = m.Keys },
            p => new(p.Found, TimeSpan.FromTicks(p.TimeToLive), TimeSpan.FromTicks(p.Remaining), p.Keys)),
    ];

    private static readonly Dictionary<Type, Row> ByType = Rows.ToDictionary(row => row.Type);
    private static readonly Dictionary<string, Row> ByManifest = Rows.ToDictionary(row => row.Manifest);

    public override int Identifier => 151;

    public override string Manifest(object o) => RowOf(o).Manifest;

    public override byte[] ToBinary(object obj) => RowOf(obj).Write(obj).ToByteArray();

    public override object FromBinary(byte[] bytes, string manifest) => ByManifest.TryGetValue(manifest, out var row)
        ? row.Read(bytes)
        : throw new SerializationException(
            $"The key-value store has no message with the manifest '{manifest}'. It may come from a newer version of the program.");

    public static Proto.SetKey WriteSet(SetKey m) => new() { Key = CheckKey(m.Key), Value = m.Value.ToByteString(), Lease = m.Lease };

    /// <summary>Parses the most common command without copying its value, so the bytes must not change afterwards.</summary>
    public static SetKey ReadSet(byte[] bytes)
    {
        var rest = bytes.AsMemory();
        if (TryReadBytes(ref rest, KeyTag, out var key) && TryReadBytes(ref rest, ValueTag, out var value)
            && TryReadNumber(ref rest, LeaseTag, out var lease) && rest.IsEmpty && Utf8.IsValid(key.Span))
        {
            return new SetKey(Encoding.UTF8.GetString(key.Span), value.IsEmpty ? ValueBytes.Empty : new ValueBytes(value), (long)lease);
        }

        // Protobuf handles unexpected input.
        var set = Proto.SetKey.Parser.ParseFrom(bytes);
        return new SetKey(set.Key, ValueBytes.Of(set.Value), set.Lease);
    }

    private static bool TryReadBytes(ref Memory<byte> rest, int tag, out ReadOnlyMemory<byte> bytes)
    {
        var isComplete = TryReadNumber(ref rest, tag, out var length) && length <= (ulong)rest.Length;
        bytes = rest[..(isComplete ? (int)length : 0)];
        rest = rest[bytes.Length..];
        return isComplete;
    }

    /// <summary>Reads a tag and the varint after it. An absent field is 0.</summary>
    private static bool TryReadNumber(ref Memory<byte> rest, int tag, out ulong number)
    {
        const int maxVarintBytes = 10;
        var bytes = rest.Span;
        var isPresent = !bytes.IsEmpty && bytes[0] == tag;
        number = 0;
        for (var at = 1; isPresent && at <= maxVarintBytes && at < bytes.Length; at++)
        {
            number |= (ulong)(bytes[at] & 0x7f) << (7 * (at - 1));
            if (bytes[at] < 0x80)
            {
                rest = rest[(at + 1)..];
                return true;
            }
        }

        return !isPresent;
    }

    private static Proto.CompareAndSetKey WriteCompare(CompareAndSetKey set)
    {
        var value = set.Value?.ToByteString() ?? ByteString.Empty;
        var proto = new Proto.CompareAndSetKey { Key = CheckKey(set.Key), Value = value, Delete = set.Value is null, Lease = set.Lease };
        if (set.Expected is { } expected)
        {
            proto.Expected = expected.ToByteString();
        }

        if (set.ExpectedRevision is { } revision)
        {
            proto.ExpectedRevision = revision;
        }

        return proto;
    }

    private static CompareAndSetKey ReadCompare(Proto.CompareAndSetKey set) => new(
        set.Key,
        set.HasExpected ? ValueBytes.Of(set.Expected) : null,
        set.Delete ? null : ValueBytes.Of(set.Value),
        set.HasExpectedRevision ? set.ExpectedRevision : null,
        set.Lease);

    private static Proto.Entry? WriteEntry(KeyEntry? m) => m is null ? null : new Proto.Entry
    {
        Key = m.Key, Value = m.Value.ToByteString(), Lease = m.Lease,
        Revision = m.Revision, CreateRevision = m.CreateRevision, Version = m.Version,
    };

    private static KeyEntry ReadEntry(Proto.Entry p) =>
        new(p.Key, ValueBytes.Of(p.Value), p.Revision, p.CreateRevision, p.Version, p.Lease);

    private static Row RowOf(object message) => ByType.TryGetValue(message.GetType(), out var row)
        ? row
        : throw new ArgumentException($"{message.GetType()} is not a message of the key-value store.", nameof(message));

    private static Row Map<T, TProto>(string manifest, MessageParser<TProto> parser, Func<T, TProto> write, Func<TProto, T> read)
        where T : class
        where TProto : class, IMessage<TProto> =>
        new(manifest, typeof(T), message => write((T)message), bytes => read(parser.ParseFrom(bytes)));

    private sealed record Row(string Manifest, Type Type, Func<object, IMessage> Write, Func<byte[], object> Read);
}

internal interface IKeyValueMessage;

internal sealed record SetKey(string Key, ValueBytes Value, long Lease = 0) : IKeyValueMessage;

internal sealed record DeleteKey(string Key) : IKeyValueMessage;

/// <summary>Compares the revision if given, otherwise the value; 0 and null mean absent. A null <c>Value</c> deletes the key.</summary>
internal sealed record CompareAndSetKey(string Key, ValueBytes? Expected, ValueBytes? Value, long? ExpectedRevision = null, long Lease = 0)
    : IKeyValueMessage;

internal sealed record GetKey(string Key) : IKeyValueMessage;

internal sealed record ListKeys(string After, int Limit, string Prefix = "") : IKeyValueMessage;

internal sealed record KeyRead(bool Found, ValueBytes Value, long Revision, long CreateRevision = 0, long Version = 0, long Lease = 0)
    : IKeyValueMessage;

/// <summary>The client picks a random positive id, so that it is unique across all histories of the cluster.</summary>
internal sealed record GrantLease(TimeSpan TimeToLive, long Id) : IKeyValueMessage;

internal sealed record KeepLeaseAlive(long Id) : IKeyValueMessage;

internal sealed record RevokeLease(long Id) : IKeyValueMessage;

internal sealed record GetLease(long Id) : IKeyValueMessage;

internal sealed record LeaseRenewed(bool Found, TimeSpan TimeToLive) : IKeyValueMessage;

/// <summary>
/// Waits for events, skipping the first <c>Skip</c> events (of any key) at <c>FromRevision</c>. Revision 0 returns the next revision
/// without waiting.
/// </summary>
internal sealed record WatchKeys(string Prefix, long FromRevision, int Skip, int Limit) : IKeyValueMessage;

/// <summary>A nonzero <c>CompactedRevision</c> means that the requested events are gone.</summary>
internal sealed record KeysWatched(IReadOnlyList<KeyEvent> Events, long NextRevision, int NextSkip, long CompactedRevision = 0)
    : IKeyValueMessage;
