using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using Akka.Serialization;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Wire;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Wire;

/// <summary>
/// Writes the store's messages, with the manifests of <see cref="StoreMessages"/>. A request is the length of its token, the token, and a
/// Protobuf message. A response is a revision, a flag and a message. Journals keep commands for years, so none of this may change.
/// </summary>
internal sealed class KeyValueSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system), IExactSerializer
{
    public const int Id = 151;

    private const int TokenOffset = sizeof(byte);
    private const int FlagOffset = sizeof(long);
    private const int ResponseHeadBytes = FlagOffset + sizeof(byte);

    private static readonly uint KeyTag = WireFormat.MakeTag(PutRequest.KeyFieldNumber, WireFormat.WireType.LengthDelimited);
    private static readonly uint ValueTag = WireFormat.MakeTag(PutRequest.ValueFieldNumber, WireFormat.WireType.LengthDelimited);

    private static readonly string WatchedManifest = RowOf(new KeysWatched()).ResponseManifest;

    /// <summary>The watchers of one key get the same array. Each keeps its last event, so they must share that too.</summary>
    private readonly ConditionalWeakTable<byte[], object> _pages = [];

    public override int Identifier => Id;

    public override string Manifest(object o)
    {
        if (o is StoreResponse response)
        {
            return RowOf(response.Body).ResponseManifest;
        }

        var request = RequestOf(o);
        var row = RowOf(request.Body);
        return request.IsMemoryFull ? row.MemoryFullManifest : row.Manifest;
    }

    public override byte[] ToBinary(object obj) => obj is StoreResponse response ? Write(response) : Write(RequestOf(obj));

    public override object FromBinary(byte[] bytes, string manifest)
    {
        var separator = manifest.IndexOf(IResultSelector.Separator);
        if (separator < 0)
        {
            var isShared = bytes.Length >= SharedRecord.MinValueBytes && manifest == WatchedManifest;
            return isShared ? _pages.GetValue(bytes, page => Read(page, WatchedManifest)) : Read(bytes, manifest);
        }

        var response = Read(bytes, manifest[..separator]) as StoreResponse
            ?? throw new SerializationException($"The manifest '{manifest}' selects a result, but the message is not a response.");
        return StoreResults.Of(response, kind: manifest[(separator + 1)..]);
    }

    private static StoreMessage RowOf(IMessage body) =>
        StoreMessages.Find(body) ?? throw new SerializationException($"The key-value store has no message {body.GetType().Name}.");

    /// <summary>Returns the request to write for a message.</summary>
    /// <remarks>A public message is written as the request that it stands for, so the log does not depend on who sent it.</remarks>
    private static StoreRequest RequestOf(object message) => message switch
    {
        KeyValueRequest request => new StoreRequest(request.ToMessage(), request.Login?.Token ?? default),
        KeyOperation operation => new StoreRequest(operation.ToTransaction()),
        _ => (StoreRequest)message,
    };

    private static byte[] Write(StoreRequest request)
    {
        var bytes = WriteAfter(TokenOffset + request.Token.Length, request.Body);
        var tokenLength = Encoding.ASCII.GetBytes(request.Token.Reveal(), bytes.AsSpan(TokenOffset));
        bytes[0] = checked((byte)tokenLength);
        return bytes;
    }

    private static byte[] Write(StoreResponse response)
    {
        var bytes = WriteAfter(ResponseHeadBytes, response.Body);
        BinaryPrimitives.WriteInt64LittleEndian(bytes, response.Revision);
        bytes[FlagOffset] = Convert.ToByte(response.TokenIsOld);
        return bytes;
    }

    private static byte[] WriteAfter(int headBytes, IMessage body)
    {
        var bytes = new byte[headBytes + body.CalculateSize()];
        body.WriteTo(bytes.AsSpan(headBytes));
        return bytes;
    }

    private static object Read(byte[] bytes, string manifest)
    {
        var isResponse = manifest.StartsWith(StoreMessage.ResponsePrefix);
        var isMemoryFull = manifest.StartsWith(StoreMessage.MemoryFullPrefix);
        var prefixLength = isResponse || isMemoryFull ? 1 : 0;
        var row = StoreMessages.Find(manifest.AsSpan(prefixLength)) ?? throw new SerializationException(
            $"The key-value store has no message with the manifest '{manifest}'. It may come from another version of the program.");
        var body = row.Create();
        if (isResponse)
        {
            body.MergeFrom(bytes.AsSpan(ResponseHeadBytes));
            return new StoreResponse(body, BinaryPrimitives.ReadInt64LittleEndian(bytes), TokenIsOld: bytes[FlagOffset] != 0);
        }

        var tokenLength = bytes[0];
        var bodyOffset = TokenOffset + tokenLength;
        if (body is not PutRequest put || !TryReadLargePut(bytes, bodyOffset, put))
        {
            body.MergeFrom(bytes.AsSpan(bodyOffset));
        }

        return new StoreRequest(body, Encoding.ASCII.GetString(bytes, TokenOffset, tokenLength)) { IsMemoryFull = isMemoryFull };
    }

    /// <summary>Reads a put whose value becomes a slice of the bytes, for a <see cref="SharedRecord"/>. Protobuf would copy it.</summary>
    /// <returns>False if the message does not begin with a key and a large value. Then the put is unchanged.</returns>
    private static bool TryReadLargePut(byte[] bytes, int offset, PutRequest put)
    {
        if (bytes.Length < SharedRecord.MinValueBytes)
        {
            return false;
        }

        using var input = new CodedInputStream(bytes, offset, bytes.Length - offset);
        if (input.ReadTag() != KeyTag)
        {
            return false;
        }

        var key = input.ReadBytes();
        if (input.ReadTag() != ValueTag)
        {
            return false;
        }

        // The store keeps the whole array, but its quota counts only the value. So the value must be most of the array.
        var length = input.ReadLength();
        var rest = bytes.AsMemory((int)input.Position);
        if (length < bytes.Length / 8 * 7 || length > rest.Length)
        {
            return false;
        }

        put.Key = key;
        put.Value = UnsafeByteOperations.UnsafeWrap(rest[..length]);
        put.MergeFrom(rest.Span[length..]);
        return true;
    }
}
