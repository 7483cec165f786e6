using System.Collections;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using AkkaRaft.KeyValue.Proto;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace AkkaRaft.KeyValue.Store;

/// <summary>
/// Shows a command as JSON for <c>akkaraft log</c>. Unlike Protobuf's JSON, it shows keys as text, and leaves secrets out.
/// </summary>
internal static class CommandPrinter
{
    /// <summary>
    /// The fields that commands about users and roles show. A field of another name is never shown, so that a new secret stays hidden even
    /// if nobody thinks of this class.
    /// </summary>
    private static readonly HashSet<string> ShownInAuthCommands = ["name", "user", "role", "perm", "needs_root"];

    public static JsonObject ToJson(IMessage command)
    {
        var concernsAuth = command is not (PutRequest or TxnRequest or CompactionRequest or GrantLease or KeepLeaseAlive or KeepLeasesAlive
            or RevokeLease or StoreLimits or SetAlarm or PublishMember or InitialLimits or BeginImport or ImportPart or FinishImport
            or CancelImport);
        return ToJson(command, field => !concernsAuth || ShownInAuthCommands.Contains(field.Name));
    }

    private static JsonObject ToJson(IMessage message, Func<FieldDescriptor, bool> isShown)
    {
        var json = new JsonObject();
        foreach (var field in message.Descriptor.Fields.InFieldNumberOrder().Where(isShown))
        {
            if (ValueOf(field.Accessor.GetValue(message)) is { } value)
            {
                json[field.JsonName] = value;
            }
        }

        return json;
    }

    /// <summary>Converts a field's value to JSON, or returns null for a default value.</summary>
    private static JsonNode? ValueOf(object? value) => value switch
    {
        null or false or 0 or 0L or "" or ByteString { IsEmpty: true } or IList { Count: 0 } => null,
        IMessage message => ToJson(message, _ => true),
        ByteString bytes when Utf8.IsValid(bytes.Span) => bytes.ToStringUtf8(),
        ByteString bytes => new JsonObject { ["base64"] = bytes.ToBase64() },
        IList list => new JsonArray([.. list.Cast<object>().Select(ValueOf)]),
        true => true,
        int number => number,
        long number => number,
        _ => value.ToString(),
    };
}
