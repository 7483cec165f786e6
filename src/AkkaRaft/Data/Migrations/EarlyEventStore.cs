using System.Buffers.Binary;
using System.Runtime.Serialization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using AkkaRaft.FileSystem;
using AkkaRaft.Tables;
using Google.Protobuf;
using Proto = AkkaRaft.Wire.Proto;

namespace AkkaRaft.Data;

/// <summary>
/// The store of AkkaRaft.Persistence without namespaces, which some builds of format 2 have. Its backups are converted. Its log is refused,
/// because today's rules would give each server other rows, depending on its snapshot.
/// </summary>
internal static class EarlyEventStore
{
    private const int SerializerId = 21068;
    private const string StateMachine = "PersistenceStore";
    private const string DefaultNamespace = "default";

    /// <summary>The namespace as the first part of a key. See <see cref="KeyCodec"/>.</summary>
    private static readonly byte[] NamespaceInKey = [1, .. Encoding.ASCII.GetBytes(DefaultNamespace), 0];

    private static readonly ValueCodec Messages = new(StateMachine, typeof(byte[]));
    private static readonly ValueCodec Numbers = new(StateMachine, typeof(long));

    /// <exception cref="SerializationException">The entry is a command for such a store.</exception>
    public static void Refuse(Proto.Entry entry)
    {
        // The commands of timers have no namespace in any store.
        if ((entry.Command ?? entry.SessionCommand?.Command) is { SerializerId: SerializerId } command
            && Proto.EarlyCommand.Parser.ParseFrom(command.Data) is { Namespace: "", HasSweep: false, HasAbandonUpload: false })
        {
            throw Refusal();
        }
    }

    /// <exception cref="SerializationException">The snapshot has such a store.</exception>
    public static void Refuse(SnapshotHeader header, string path)
    {
        if (StateIn(header, path) is not null)
        {
            throw Refusal();
        }
    }

    /// <summary>Returns a backup in today's form, as a temporary file. Returns null if the backup has any other state.</summary>
    /// <exception cref="SerializationException">It is a snapshot whose rows are in the files of an engine.</exception>
    public static FileStream? Convert(SnapshotHeader header, string path, string temporaryPath)
    {
        if (StateIn(header, path) is not { } state)
        {
            return null;
        }

        if (header.LinkedFiles.Count > 0)
        {
            throw Refusal();
        }

        using var source = KnownFile.OpenToRead(path);
        var totals = new SnapshotFileReader(source).ReadRows().Select(Convert).Aggregate(new RowTotals(), (sum, row) => sum.With(row));
        source.Position = 0;
        var reader = new SnapshotFileReader(source);
        using (var target = PrivateFiles.CreateNew(temporaryPath, FileShare.None))
        {
            var rows = reader.ReadRows().Select(Convert);
            SnapshotFileWriter.Write(target, header with { Rows = totals }, reader.Sessions, state.WriteTo, rows);
        }

        return new FileStream(temporaryPath, FileMode.Open, FileAccess.Read, FileShare.None, bufferSize: 0, FileOptions.DeleteOnClose);
    }

    private static SerializationException Refusal() => new($"The store of AkkaRaft.Persistence has no namespaces. {FormatOne.Steps}");

    /// <summary>Returns the state of such a store, or null for any other.</summary>
    private static State? StateIn(SnapshotHeader header, string path)
    {
        if (header.StateMachine != StateMachine || header.Configuration.Format > Core.Membership.ClusterFormat.Base)
        {
            return null;
        }

        using var file = KnownFile.OpenToRead(path);
        using var state = new MemoryStream();
        new SnapshotFileReader(file).ReadState(stored => stored.CopyTo(state));
        var json = state.ToArray();
        return json.AsSpan().StartsWith("{\"LastOffset\""u8) ? JsonSerializer.Deserialize<State>(json) : null;
    }

    /// <summary>Puts a row into the default namespace, where each event is a block of its own. That keeps the order of the keys.</summary>
    private static StoredRow Convert(StoredRow row)
    {
        var afterTable = Array.IndexOf(row.Key, (byte)0) + 1;
        byte[] key = [.. row.Key[..afterTable], .. NamespaceInKey, .. row.Key[afterTable..]];
        return Encoding.ASCII.GetString(row.Key, 0, afterTable - 1) switch
        {
            "ids" or "snapshots" => Messages.Encode(key, row.Content.ToArray()),
            "deleted-events" => Numbers.Encode(key, Numbers.Decode(row)),
            "events" => Messages.Encode(key, EventOf(row).ToByteArray()),
            "streams" => Messages.Encode(key, StreamRowOf(row).ToByteArray()),
            _ => row,
        };
    }

    private static Proto.EarlyEvent EventOf(StoredRow row)
    {
        var stored = Proto.EarlyEvent.Parser.ParseFrom(row.Content);
        stored.BlockEnd = stored.Offset;
        return stored;
    }

    private static Proto.EarlyStreamRow StreamRowOf(StoredRow row)
    {
        var entry = Proto.EarlyEventKey.Parser.ParseFrom(row.Content);
        entry.Offset = BinaryPrimitives.ReadInt64BigEndian(row.Key.AsSpan(^sizeof(long)));
        return new Proto.EarlyStreamRow { Entries = { entry } };
    }

    private sealed record State(long LastOffset, long LastIdOffset, bool IsImporting, string? SweepFrom = null)
    {
        public void WriteTo(Stream target)
        {
            var counters = new JsonObject
            {
                [nameof(LastOffset)] = LastOffset,
                [nameof(LastIdOffset)] = LastIdOffset,
                ["ImportId"] = IsImporting ? "interrupted" : "",
            };
            var sweep = SweepFrom is null ? null : new JsonObject { ["Namespace"] = DefaultNamespace, ["PersistenceId"] = SweepFrom };
            JsonSerializer.Serialize(target, new JsonObject
            {
                ["Namespaces"] = new JsonObject { [DefaultNamespace] = counters },
                [nameof(SweepFrom)] = sweep,
            });
        }
    }
}
