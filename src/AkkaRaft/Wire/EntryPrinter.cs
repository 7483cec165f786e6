using System.Runtime.Serialization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Wire;

/// <summary>Describes log entries for operators. It needs none of the user's types, so it also works on a stopped server's files.</summary>
internal sealed class EntryPrinter(PayloadCodec codec)
{
    public const string CommandKind = "command";
    public const string TimeKind = "time";
    public const string TimerKind = "timer";

    /// <summary>
    /// The options for an entry's JSON. They leave letters of all languages readable, and still escape the control characters that a
    /// terminal would obey.
    /// </summary>
    private static readonly JsonSerializerOptions OneLine = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public RaftLogEntry Describe(LogEntry entry)
    {
        return entry.Payload switch
        {
            Command command => Describe(entry, command),
            SessionCommand inSession => Describe(entry, inSession.Command),
            NoOp => Own("no-op", []),
            ConfigurationChange change => Own("members", new() { ["members"] = $"{change.Configuration}" }),
            OpenSession open => Own("open-session", new() { ["timeoutSeconds"] = open.Timeout.TotalSeconds }),
            CloseSession => Own("close-session", []),
            TimeEntry time => Own(TimeKind, new() { ["elapsedSeconds"] = time.Elapsed.TotalSeconds }),
            FireTimer => Own(TimerKind, []),
            ExpireEvents(var time, var position) => Own("expire-events", new() { ["publishedUpTo"] = $"{time:O}", ["upTo"] = position }),
            HoldChange change => Own(change.IsHeld ? "hold" : "release", []),
            HandlerChange(var name, var action, var position) =>
                Own("event-handler", new() { ["name"] = name, ["action"] = $"{action}", ["position"] = position }),
            SkipEntry { Error: { } error } skip => Own("skip", new() { ["entry"] = skip.Skipped.Value, ["error"] = error }),
            SkipEntry { Covers: { } kind } skip => Own("skip", new() { ["entry"] = skip.Skipped.Value, ["covers"] = kind }),
            CommandsLost lost =>
                Own("lost", new() { ["first"] = lost.First.Value, ["last"] = lost.Last.Value, ["accepted"] = lost.IsAccepted }),
            SkipEntry skip => Own("skip", new() { ["entry"] = skip.Skipped.Value }),
            ActivateVersion activate => Own("activate-version", new() { ["version"] = activate.Version }),
            CompareStates => Own("compare-states", []),
            DigestEntry(var compared, var version, var value) =>
                Own("digest", new() { ["entry"] = compared.Value, ["version"] = version, ["digest"] = value }),
            var other => Own(JsonNamingPolicy.KebabCaseLower.ConvertName(other.GetType().Name), []),
        };

        RaftLogEntry Own(string kind, JsonObject content) =>
            new(entry.Index, entry.Term, kind, "", content.ToJsonString(OneLine)) { Words = EntryWords.Shortened(EntryWords.OfOwn(entry)) };
    }

    /// <summary>Describes an entry by a command: its own, or that of the timer that it has fired.</summary>
    public RaftLogEntry Describe(LogEntry entry, Command command)
    {
        var kind = entry.Payload is FireTimer ? TimerKind : CommandKind;
        try
        {
            if (command.SerializerId == EntityPayload.SerializerId)
            {
                var (id, payload) = EntityPayload.Unwrap(command);
                var inner = Describe(entry, payload);
                var entity = JsonSerializer.Serialize(id, OneLine);
                return inner with
                {
                    Json = $$"""{"entity":{{entity}},"command":{{inner.Json}}}""",
                    Words = EntryWords.Shortened($"entity {entity}: {EntryWords.Of(inner)}"),
                };
            }

            if (command.SerializerId == PayloadCodec.TypedJsonId)
            {
                return Named(command.Manifest, JsonNode.Parse(command.Data.Span));
            }

            return codec.Decode(command) switch
            {
                IPrintableCommand printable => Named(printable.Name, JsonNode.Parse(printable.ToJson())) with
                {
                    Words = EntryWords.Shortened(printable.ToWords()),
                },
                int number => Named("int", number),
                long number => Named("long", number),
                string text => Named("string", text),
                byte[] bytes => Named("bytes", Convert.ToBase64String(bytes)),
                var other => Named(other.GetType().Name, other.ToString()),
            };
        }
        catch (Exception cause) when (cause is SerializationException or JsonException)
        {
            // This process lacks the serializer. Unknown bytes may hold a secret, so show only what they are.
            return Named(command.Manifest, new JsonObject { ["serializer"] = command.SerializerId, ["bytes"] = command.Data.Length });
        }
        catch (Exception cause)
        {
            // The user's ToString has failed, which must not stop the server.
            return Named(command.Manifest, new JsonObject { ["error"] = cause.GetType().Name });
        }

        RaftLogEntry Named(string name, JsonNode? content) =>
            new(entry.Index, entry.Term, kind, OneLine.Encoder!.Encode(name), content?.ToJsonString(OneLine) ?? "null");
    }
}
