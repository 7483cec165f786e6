using System.Collections;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using AkkaRaft.Etcd.Transport;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace AkkaRaft.Node.Tests.Etcd;

/// <summary>The gateway writes what Protobuf's own formatter writes, but without spaces.</summary>
public sealed class JsonResponsesTests
{
    private static readonly JsonFormatter Formatter = new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    [Fact]
    public void Every_type_of_response_is_written_as_protobuf_writes_it()
    {
        var random = new Random(1);
        var types = MethodTable.Services.SelectMany(service => service.Methods).Select(method => method.OutputType);
        foreach (var message in types.SelectMany(type => Enumerable.Range(0, 30).Select(_ => Fill(type, random, depth: 0))))
        {
            using var bytes = new MemoryStream();
            using (var writer = new Utf8JsonWriter(bytes))
            {
                writer.WriteMessage(message);
            }

            Assert.Equal(JsonNode.Parse(Formatter.Format(message))!.ToJsonString(), Encoding.UTF8.GetString(bytes.ToArray()));
        }
    }

    /// <summary>Leaves out some fields, and sets others to their defaults.</summary>
    private static IMessage Fill(MessageDescriptor type, Random random, int depth)
    {
        var message = type.Parser.ParseFrom([]);
        foreach (var field in type.Fields.InFieldNumberOrder().Where(_ => depth < 5 && random.Next(4) > 0))
        {
            if (!field.IsRepeated)
            {
                field.Accessor.SetValue(message, ValueOf(field, random, depth));
                continue;
            }

            for (var left = random.Next(3); left > 0; left--)
            {
                ((IList)field.Accessor.GetValue(message)).Add(ValueOf(field, random, depth));
            }
        }

        return message;
    }

    private static object ValueOf(FieldDescriptor field, Random random, int depth)
    {
        var isDefault = random.Next(3) == 0;
        return field.FieldType switch
        {
            FieldType.Message => Fill(field.MessageType, random, depth + 1),
            FieldType.Int64 => isDefault ? 0L : long.MinValue,
            FieldType.UInt64 => isDefault ? 0UL : ulong.MaxValue,
            FieldType.Int32 => isDefault ? 0 : int.MinValue,
            FieldType.UInt32 => isDefault ? 0U : uint.MaxValue,
            FieldType.Bool => !isDefault,
            FieldType.String => isDefault ? "" : "a \"quoted\" name",
            FieldType.Bytes => isDefault ? ByteString.Empty : ByteString.CopyFrom(0, 1, 2, 3),
            FieldType.Enum => Enum.ToObject(field.EnumType.ClrType, random.GetItems([0, 1, 99], 1)[0]),
            var other => throw new NotSupportedException($"{field.FullName} is a {other}."),
        };
    }
}
