using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Runtime.Serialization;
using System.Text.Json;
using Akka.Actor;
using Akka.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Settings;
using AkkaRaft.Wire.Json;
using AkkaRaft.Wire.RoundTrips;

namespace AkkaRaft.Wire;

/// <summary>
/// Serializes commands, queries, results and events. Uses the type's Akka serializer if one is bound, and System.Text.Json otherwise. Every
/// failure is reported as a <see cref="SerializationException"/>, and so is a value that would come back changed.
/// </summary>
internal sealed class PayloadCodec(ActorSystem system, bool allowJson)
{
    /// <summary>The id of Akka's fallback serializer. It is refused by default, because it lets a sender instantiate any type.</summary>
    public const int JsonSerializerId = 1;

    /// <summary>The id for System.Text.Json. The manifest is a <see cref="TypeSet"/> discriminator, or a result's type name.</summary>
    public const int TypedJsonId = 21066;

    /// <summary>The highest serializer id that Akka reserves.</summary>
    private const int MaxAkkaId = 40;

    private readonly ConcurrentDictionary<Type, RequestFormat> _requests = new();
    private readonly ConcurrentDictionary<Type, Serializer?> _serializers = new();

    /// <summary>Lets the TestKit fail a spec that does not look at a result which would have changed.</summary>
    public Action<string>? OnResultRefused { get; set; }

    /// <summary>
    /// Whether an id is one that Akka reserves, other than those for JSON, Protobuf, bytes and primitives. Those serializers read Akka's
    /// own messages. They resolve actors and run further serializers, so they must not even begin to read a caller's command.
    /// </summary>
    public static bool IsForAkkasMessages(int serializerId) =>
        serializerId is >= 0 and <= MaxAkkaId and not (JsonSerializerId or 2 or 4 or 17);

    /// <summary>Checks that a command or query type and its result type can be serialized.</summary>
    public void Check(Type request) => FormatOf(request);

    /// <summary>Serializes a command, a query or an event.</summary>
    /// <param name="request">The value.</param>
    /// <param name="isEarly">Whether it is part of an entry from before <see cref="ClusterFormat.ExactValues"/>, which let it change.</param>
    public Command Encode(object request, bool isEarly = false)
    {
        if (request is EntityMessage entity)
        {
            return EntityPayload.Wrap(entity.Id, Encode(entity.Message, isEarly));
        }

        var type = request.GetType();
        var format = FormatOf(type);
        var options = isEarly ? RaftJson.EarlyCommands : RaftJson.Commands;
        var payload = Write(request, format.Serializer, type, format.Name, options, int.MaxValue);
        if (!isEarly && ChangeOf(request, format.Serializer, type, payload, options) is { } change)
        {
            throw new SerializationException(change);
        }

        return new Command(payload.SerializerId, payload.Manifest, payload.Data) { Defaults = format.Defaults };
    }

    /// <summary>Serializes a result. Returns a <c>NoResultAnswer</c> if the result is too large or not serializable.</summary>
    public Answer AnswerOf(LogIndex index, object? result, object? request, int maxBytes)
    {
        try
        {
            var answer = new ResultAnswer(0, index, result is null ? null : EncodeResult(result, request, maxBytes));
            return answer.SizeBytes <= maxBytes ? answer : FrameLimit.Exceeded(answer, maxBytes, isClients: false);
        }
        catch (SerializationException cause)
        {
            return new NoResultAnswer(0, index, FailureText.MessageOf(cause)) { LacksMemory = OutOfMemory.IsCauseOf(cause) };
        }
    }

    public Payload EncodeResult(object result, object? request, int maxBytes = int.MaxValue)
    {
        request = (request as EntityMessage)?.Message ?? request;
        var declared = request is null ? null : FormatOf(request.GetType()).Result;
        var type = declared?.IsInstanceOfType(result) == true ? declared : result.GetType();
        var serializer = SerializerFor(result, declared);
        if (serializer is null)
        {
            JsonShape.Check(type);
        }

        var payload = Write(result, serializer, type, (declared ?? type).ToString(), RaftJson.Results, maxBytes);
        if (ChangeOf(result, serializer, type, payload, RaftJson.Results) is { } change)
        {
            OnResultRefused?.Invoke(change);
            throw new SerializationException(change);
        }

        try
        {
            // Accept a result of another type if its JSON can be read as the declared type, such as an int for a decimal.
            if (declared is not null && type != declared)
            {
                Read(payload.Data, declared, RaftJson.Commands);
            }

            return payload;
        }
        catch (SerializationException cause)
        {
            throw new SerializationException(
                $"the state machine returned {JsonShape.NameOf(type)} for {request!.GetType().Name}, which declares"
                + $" IReturns<{JsonShape.NameOf(declared!)}>", cause);
        }
    }

    public object Decode(Payload payload, Type? expected = null) => payload.SerializerId == TypedJsonId
        ? Read(payload.Data, expected ?? DeclaredResults.Find(payload.Manifest) ?? typeof(JsonElement), RaftJson.Results)
        : Decode(payload.SerializerId, payload.Manifest, payload.Data);

    /// <summary>Returns a result as the caller of a request gets it.</summary>
    public T ResultOf<T>(Payload? payload, object request)
    {
        var result = IResultSelector.Select(payload, IResultSelector.KindOf(request));

        // A region's actor passes the result on to a remote sender, which decodes it.
        if (typeof(T) == typeof(Payload))
        {
            return (T)(object)result!;
        }

        var value = result is null ? null : Decode(result, typeof(T) == typeof(object) ? null : typeof(T));
        return value switch
        {
            RefusedResult refused => throw refused.Cause,
            T typed => typed,
            null when default(T) is null => default!,
            _ => throw new SerializationException($"expected {typeof(T)}, but got {value?.GetType().ToString() ?? "null"}"),
        };
    }

    public object Decode(Command command) => Decode(command.SerializerId, command.Manifest, command.Data);

    /// <summary>Reads what an Akka serializer wrote.</summary>
    public object Decode(int serializerId, string manifest, ReadOnlyMemory<byte> data)
    {
        if (serializerId == JsonSerializerId && !allowJson)
        {
            throw new SerializationException(
                $"Refused a JSON payload that names the type to create ('{manifest}'), because akka-raft.allow-json-payloads = off.");
        }

        try
        {
            var isWhole = MemoryMarshal.TryGetArray(data, out var segment) && segment.Count == segment.Array!.Length;
            var value = system.Serialization.Deserialize(isWhole ? segment.Array : data.ToArray(), serializerId, manifest)
                ?? throw new SerializationException($"A payload of serializer {serializerId} is null.");

            // Akka returns a byte[] payload without copying it. Copy it, so that the state machine cannot modify the log.
            return ReferenceEquals(value, segment.Array) ? data.ToArray() : value;
        }
        catch (Exception cause) when (cause is not SerializationException)
        {
            throw new SerializationException(
                $"A payload of serializer {serializerId}, '{manifest}', cannot be read: {FailureText.MessageOf(cause)}", cause);
        }
    }

    /// <summary>Reads the JSON of a command, a query or an event, unless its writer had other default values.</summary>
    public static object Read(Command typed, Type type, JsonSerializerOptions options)
    {
        DefaultValues.RequireSame(type, typed.Defaults);
        return Read(typed.Data, type, options);
    }

    private static object Read(ReadOnlyMemory<byte> json, Type type, JsonSerializerOptions options)
    {
        try
        {
            return JsonSerializer.Deserialize(json.Span, type, options) ?? throw new JsonException("it is null");
        }
        catch (Exception cause)
        {
            var shown = RedactedFailure.Of(cause, type) ?? cause;
            throw new SerializationException($"{JsonShape.NameOf(type)} cannot be read: {FailureText.MessageOf(shown)}", shown);
        }
    }

    /// <summary>Returns the Akka serializer for a result, or null if the result is written as JSON.</summary>
    private Serializer? SerializerFor(object result, Type? declared)
    {
        if (declared is null)
        {
            return BoundTo(result.GetType()) ?? Fallback();
        }

        return declared.IsInstanceOfType(result) ? BoundTo(result.GetType()) : null;
    }

    private Payload Write(object value, Serializer? serializer, Type type, string name, JsonSerializerOptions options, int maxBytes)
    {
        try
        {
            if (serializer is null)
            {
                return new Payload(TypedJsonId, name, WriteJson(value, type, options, maxBytes));
            }

            var bytes = system.Serialization.Serialize(value);
            var manifest = Akka.Serialization.Serialization.ManifestFor(serializer, value);
            if (!StoredText.IsValid(manifest))
            {
                throw new SerializationException(
                    $"{serializer.GetType().Name} gives {value.GetType()} a manifest that is null or not valid Unicode.");
            }

            return new Payload(serializer.Identifier, manifest, ReferenceEquals(bytes, value) ? bytes.AsSpan().ToArray() : bytes);
        }
        catch (Exception cause) when (cause is not SerializationException)
        {
            throw new SerializationException(JsonFailure.OfWriting(value.GetType(), cause), cause);
        }
    }

    /// <summary>Says how a value would change on its way, or returns null.</summary>
    private string? ChangeOf(object value, Serializer? serializer, Type type, Payload written, JsonSerializerOptions options)
    {
        // Protobuf and Akka's own serializers are as exact as ours, except Akka's one for JSON.
        var isExact = serializer is IExactSerializer or { Identifier: >= 0 and <= MaxAkkaId and not JsonSerializerId };
        if (isExact || (serializer is not null && value is Google.Protobuf.IMessage))
        {
            return null;
        }

        var slot = serializer is null ? Slot.ForJson(type, ValueUse.Message) : Slot.ForSerializer(value.GetType());
        var (id, manifest, data) = written;
        try
        {
            return RoundTrip.ChangeOf(
                value, slot, () => id == TypedJsonId ? Read(data, slot.Declared, options) : Decode(id, manifest, data));
        }
        catch (Exception cause) when (cause is not SerializationException)
        {
            // The user's getters and enumerators can throw anything.
            var shown = RedactedFailure.Of(cause) ?? cause;
            throw new SerializationException($"{slot.TypeName} cannot be compared with its copy: {FailureText.MessageOf(shown)}", shown);
        }
    }

    private static byte[] WriteJson(object value, Type type, JsonSerializerOptions options, int maxBytes)
    {
        using var json = new LimitedStream(maxBytes);
        try
        {
            JsonSerializer.Serialize(json, value, type, options);
            return json.ToArray();
        }
        catch (IOException cause) when (json.IsExceeded)
        {
            throw new SerializationException(FrameLimit.Exceeded(maxBytes), cause);
        }
    }

    private RequestFormat FormatOf(Type type) => _requests.GetOrAdd(type, static (type, codec) => codec.CreateFormat(type), this);

    private RequestFormat CreateFormat(Type type)
    {
        if (type.GetCustomAttribute<RequiresSerializerAttribute>() is { } required)
        {
            var bound = BoundTo(type) ?? throw new SerializationException($"{type.Name} has no serializer. {required.Advice}");
            return new RequestFormat(bound, "", Result: null);
        }

        var result = DeclaredResults.Of(type);
        if (result is not null && BoundTo(result) is null)
        {
            try
            {
                JsonShape.Check(result);
            }
            catch (SerializationException cause)
            {
                throw new SerializationException($"The result of {type.Name} cannot be serialized. {FailureText.MessageOf(cause)}", cause);
            }
        }

        var sets = TypeSet.Above(type);
        if ((BoundTo(type) ?? (sets.Count == 0 ? Fallback() : null)) is { } serializer)
        {
            return new RequestFormat(serializer, "", result);
        }

        var names = sets.SelectMany(set => set.ByName).Where(known => known.Value == type).Select(known => known.Key).Distinct().ToList();
        if (names is not [var name])
        {
            throw new SerializationException(sets.Count == 0
                ? $"{type} has no serializer. List it on its base type with {TypeSet.Example(type)}, or bind it to an Akka serializer in"
                    + " akka.actor.serialization-bindings."
                : $"{type} needs exactly one {TypeSet.Example(type)} on {sets[^1].BaseType.Name}. The known types are {sets[^1]}.");
        }

        JsonShape.Check(type);
        return new RequestFormat(null, name, result, DefaultValues.Write(DefaultValues.Of(type)));
    }

    // Compare identifiers, not instances: Akka recreates all serializers when an extension adds configuration.
    // See tests/Upstream/akka-extension-replaces-all-serializers.sh.
    private Serializer? BoundTo(Type type) =>
        Find(type) is { } found && found.Identifier != Find(typeof(object))?.Identifier ? found : null;

    private Serializer? Fallback() =>
        Find(typeof(object)) is { } found && (allowJson || found.Identifier != JsonSerializerId) ? found : null;

    private Serializer? Find(Type type) => _serializers.GetOrAdd(
        type,
        static (type, system) =>
        {
            try
            {
                return system.Serialization.FindSerializerForType(type);
            }
            catch (SerializationException)
            {
                // With allow-unregistered-types = off, Akka throws for a type without a binding.
                return null;
            }
        },
        system);

    private sealed record RequestFormat(Serializer? Serializer, string Name, Type? Result, string? Defaults = null);
}
