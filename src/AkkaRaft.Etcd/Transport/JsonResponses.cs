using System.Collections;
using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace AkkaRaft.Etcd.Transport;

/// <summary>Writes messages in Protobuf's JSON mapping, without spaces and with the field names of the schema, as etcd does.</summary>
/// <remarks><see cref="JsonFormatter"/> adds spaces. With their removal, it takes over ten times the memory of a large response.</remarks>
internal static class JsonResponses
{
    public static void WriteMessage(this Utf8JsonWriter writer, IMessage message)
    {
        writer.WriteStartObject();
        var fields = message.Descriptor.Fields.InFieldNumberOrder();
        for (var i = 0; i < fields.Count; i++)
        {
            var field = fields[i];
            var value = field.Accessor.GetValue(message);
            if (field.HasPresence ? field.Accessor.HasValue(message) : !IsDefault(value))
            {
                writer.WritePropertyName(field.Name);
                WriteValue(writer, field, value);
            }
        }

        writer.WriteEndObject();
    }

    private static bool IsDefault(object value) => value is 0L or 0UL or 0 or 0U or false or "" or ByteString { IsEmpty: true }
        or IList { Count: 0 } || (value is Enum && (int)value == 0);

    private static void WriteValue(Utf8JsonWriter writer, FieldDescriptor field, object value)
    {
        switch (value)
        {
            case long or ulong or string:
                // A number of 64 bits is a string, because JavaScript would round it.
                writer.WriteStringValue(Convert.ToString(value, CultureInfo.InvariantCulture));
                break;
            case ByteString bytes:
                writer.WriteBase64StringValue(bytes.Span);
                break;
            case IMessage message:
                writer.WriteMessage(message);
                break;
            case bool flag:
                writer.WriteBooleanValue(flag);
                break;
            case Enum when field.EnumType.FindValueByNumber((int)value) is { } known:
                writer.WriteStringValue(known.Name);
                break;
            case int or uint or Enum:
                writer.WriteNumberValue(Convert.ToInt64(value, CultureInfo.InvariantCulture));
                break;
            case IList items:
                writer.WriteStartArray();
                foreach (var item in items)
                {
                    WriteValue(writer, field, item);
                }

                writer.WriteEndArray();
                break;
            default:
                throw new NotSupportedException($"The JSON gateway cannot write {field.FullName}.");
        }
    }
}
