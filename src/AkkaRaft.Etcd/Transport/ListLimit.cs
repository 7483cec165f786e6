using System.Buffers;
using System.Text.Json;
using AkkaRaft.Etcd.Services;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace AkkaRaft.Etcd.Transport;

/// <summary>
/// Refuses a request whose lists have more items than any transaction may have, before it becomes objects. An empty item has two bytes
/// on the wire, but about a hundred in memory.
/// </summary>
internal static class ListLimit
{
    /// <summary>Protobuf's parser refuses a deeper message.</summary>
    private const int MaxDepth = 100;

    /// <exception cref="Grpc.Core.RpcException">The message has too many items.</exception>
    /// <exception cref="InvalidProtocolBufferException">It is malformed.</exception>
    public static void Check(ReadOnlySequence<byte> message, MessageDescriptor type)
    {
        // Counting needs a copy. So skip a message that is too short to exceed the limit, or that cannot have a list, such as a put.
        if (message.Length > Transaction.MaxOperations && type.Fields.InDeclarationOrder().Any(MayHaveItems))
        {
            using var input = new CodedInputStream(message.ToArray());
            Check(CountItems(input, end: message.Length, type, depth: 0));
        }
    }

    /// <exception cref="Grpc.Core.RpcException">The document has too many items.</exception>
    public static void Check(JsonElement json) => Check(CountItems(json));

    private static void Check(long items)
    {
        if (items > Transaction.MaxOperations)
        {
            throw EtcdErrors.Of(StoreErrors.TooManyOperations);
        }
    }

    private static bool MayHaveItems(FieldDescriptor field) => field.IsRepeated || field.FieldType == FieldType.Message;

    private static long CountItems(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Array => json.GetArrayLength() + json.EnumerateArray().Sum(CountItems),
        JsonValueKind.Object => json.EnumerateObject().Sum(property => CountItems(property.Value)),
        _ => 0,
    };

    private static long CountItems(CodedInputStream input, long end, MessageDescriptor type, int depth)
    {
        long items = 0;
        while (input.Position < end && input.ReadTag() is not 0 and var tag)
        {
            var field = type.FindFieldByNumber(WireFormat.GetTagFieldNumber(tag));
            var hasLength = WireFormat.GetTagWireType(tag) == WireFormat.WireType.LengthDelimited;
            var start = input.Position;
            if (hasLength && field?.FieldType == FieldType.Message && depth <= MaxDepth)
            {
                var length = input.ReadLength();
                items += CountItems(input, end: input.Position + length, field.MessageType, depth + 1);
            }
            else
            {
                input.SkipLastField();
            }

            // A packed list can have an item in each byte.
            if (field is { IsRepeated: true })
            {
                items += field.FieldType is FieldType.Message or FieldType.String or FieldType.Bytes ? 1 : input.Position - start;
            }
        }

        return items;
    }
}
