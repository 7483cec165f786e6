using System.Text;
using System.Text.Json;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.StateMachines;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Sharding.Entities;

/// <summary>
/// The entities of a group at one moment. The snapshot has a format number, the id of a history or 0, and a count. Each entity follows with
/// its id, the length of its state, and that state as JSON. <see cref="BinaryWriter"/> writes these values.
/// </summary>
internal sealed class EntityCapture(KeyValuePair<string, object?>[] entities, Type stateType) : ICheckedCapture, IStateDigest
{
    private const int Format = 2;

    // Room for further entities is made only as they are read, because a damaged count may be huge.
    private const int MaxReserved = 1_000_000;

    /// <summary>The group's last restore or recovery, or null.</summary>
    public HistoryStart? History { get; init; }

    /// <summary>The sum of the entities' digests. It is a sum because servers may hold their entities in different orders.</summary>
    public string Digest => DeepStack.Run(() => $"{entities.Aggregate(UInt128.Zero, (sum, entity) => sum + DigestOf(entity)):x32}");

    public static Dictionary<string, object?> Read(Stream source, Type stateType, out HistoryStart? history)
    {
        Dictionary<string, object?> entities = [];

        // A table that grows step by step leaves as much garbage as it has entries, on a heap that is never compacted.
        history = ReadEach(
            source,
            count => entities.EnsureCapacity(Math.Clamp(count, 0, MaxReserved)),
            (id, json) => entities.Add(id, StateOf(id, json, stateType)));
        return entities;
    }

    /// <summary>Reads a snapshot, and compares each entity with its original. It holds only one more entity in memory at a time.</summary>
    public void ReadBack(Stream source)
    {
        var next = 0;
        ReadEach(source, onCount: _ => { }, (id, json) => InEntity(id, () =>
        {
            var original = StateJson.FingerprintOf(entities[next++].Value, stateType);
            StateJson.RequireSame(original, () => StateOf(id, json, stateType), stateType);
            return original;
        }));
    }

    /// <summary>Runs work on an entity's state, and adds the id to a refusal.</summary>
    public static T InEntity<T>(string id, Func<T> work)
    {
        try
        {
            return work();
        }
        catch (UnrestorableStateException refusal)
        {
            throw new UnrestorableStateException($"In the entity '{id}', {refusal.Message}", refusal.InnerException);
        }
    }

    public void WriteTo(Stream target) => DeepStack.Run(() =>
    {
        using var writer = new BinaryWriter(new BufferedStream(target), Encoding.UTF8, leaveOpen: true);
        writer.Write(Format);
        writer.Write(History?.Id ?? 0);
        writer.Write(entities.Length);
        foreach (var (id, state) in entities)
        {
            var json = InEntity(id, () => StateJson.Write(state, stateType));
            writer.Write(id);
            writer.Write(json.Length);
            writer.Write(json);
        }
    });

    private static HistoryStart? ReadEach(Stream source, Action<int> onCount, Action<string, byte[]> onEntity) => DeepStack.Run(() =>
    {
        using var reader = new BinaryReader(new BufferedStream(source), Encoding.UTF8, leaveOpen: true);
        var format = reader.ReadInt32();
        if (format != Format)
        {
            throw new InvalidDataException($"the entities are in format {format}, and this version of AkkaRaft reads format {Format}");
        }

        var historyId = reader.ReadInt64();
        HistoryStart? history = historyId == 0 ? null : new HistoryStart(historyId);
        var count = reader.ReadInt32();
        onCount(count);
        for (var left = count; left > 0; left--)
        {
            var id = reader.ReadString();
            onEntity(id, reader.ReadBytes(reader.ReadInt32()));
        }

        return history;
    });

    private static object? StateOf(string id, byte[] json, Type stateType)
    {
        try
        {
            return JsonSerializer.Deserialize(json, stateType, RaftJson.States);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // The user's constructors and converters can throw anything, and do not know the entity's id.
            throw new InvalidDataException($"in the entity '{id}', {cause.GetType().Name}: {FailureText.MessageOf(cause)}", cause);
        }
    }

    private UInt128 DigestOf(KeyValuePair<string, object?> entity) =>
        ValueDigest.Combine(ValueDigest.Of(entity.Key), ValueDigest.Of(entity.Value, stateType));
}
