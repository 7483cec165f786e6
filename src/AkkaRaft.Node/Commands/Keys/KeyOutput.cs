using System.Text.Json.Nodes;
using AkkaRaft.KeyValue;

namespace AkkaRaft.Node.Commands.Keys;

/// <summary>Formats keys, values and events as text or JSON. Bytes that are not text appear in base64.</summary>
internal static class KeyOutput
{
    public static JsonObject ToJson(KeyEntry entry) => new()
    {
        [KeyFieldOf(entry)] = TextOf(entry.KeyBytes),
        [NameOf(entry.Value)] = TextOf(entry.Value),
        ["revision"] = entry.Revision,
        ["createRevision"] = entry.CreateRevision,
        ["version"] = entry.Version,
        ["lease"] = entry.Lease,
    };

    public static JsonObject ToJson(KeyEvent change)
    {
        var field = KeyFieldOf(change.Entry);
        var key = TextOf(change.Entry.KeyBytes);
        var json = new JsonObject { ["revision"] = change.Revision, ["kind"] = NameOf(change.Kind), [field] = key };
        if (change.Kind == KeyEventKind.Set)
        {
            json[NameOf(change.Value)] = TextOf(change.Value);
            json["createRevision"] = change.Entry.CreateRevision;
            json["version"] = change.Entry.Version;
            json["lease"] = change.Entry.Lease;
        }

        return json;
    }

    public static JsonObject ToJson(string key, KeyEntry? read) => read is null
        ? new JsonObject { ["key"] = key, ["found"] = false }
        : new JsonObject { ["key"] = key, ["found"] = true, [NameOf(read.Value)] = TextOf(read.Value), ["revision"] = read.Revision };

    public static async IAsyncEnumerable<JsonObject> ToJsonAsync(IAsyncEnumerable<KeyEntry> entries)
    {
        await foreach (var entry in entries)
        {
            yield return ToJson(entry);
        }
    }

    public static string ToLine(KeyEvent change) => change.Kind == KeyEventKind.Set
        ? $"{change.Revision} set {ToLine(change.Key, change.Value)}"
        : $"{change.Revision} {NameOf(change.Kind)} {change.Key}";

    public static string Describe(KeyEntry? entry) => entry switch
    {
        null => "no value",
        { Value.IsText: true } => $"the value '{TextOf(entry.Value)}' at revision {entry.Revision}",
        _ => $"a binary value of {entry.Value.Length} bytes, in base64 {TextOf(entry.Value)}, at revision {entry.Revision}",
    };

    public static string TextOf(ValueBytes value) => value.TryGetText(out var text) ? text : Convert.ToBase64String(value.Span);

    public static string ToLine(string key, ValueBytes value) => $"{key} {(value.IsText ? "=" : "=base64")} {TextOf(value)}";

    private static string KeyFieldOf(KeyEntry entry) => entry.KeyBytes.IsText ? "key" : "keyBase64";

    private static string NameOf(ValueBytes value) => value.IsText ? "value" : "valueBase64";

    private static string NameOf(KeyEventKind kind) => kind.ToString().ToLowerInvariant();
}
