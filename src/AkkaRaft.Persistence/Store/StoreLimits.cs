using System.Text;

namespace AkkaRaft.Persistence.Store;

/// <summary>
/// Says why a command is invalid, or returns null. A table throws if a key, a row or a command's writes are too large, and <c>Apply</c>
/// must never throw. So the servers check each command before it enters the log. Callers check first, because actors share commands.
/// </summary>
internal static class StoreLimits
{
    /// <summary>The size of a page, of a part of a snapshot, and of a batch of writes. Larger messages would delay heartbeats.</summary>
    public const int PageBytes = 256 * 1024;

    /// <summary>How many rows one command or query goes through at most. Other requests wait meanwhile.</summary>
    public const int PageRows = 500;

    /// <summary>The most bytes of one atomic write. A row may have 4 MiB, and gets a few more fields than its event had.</summary>
    public const int MaxWriteBytes = 4_000_000;

    public const int MaxSnapshotBytes = 64 << 20;

    /// <summary>The most bytes that a command adds and removes. The tables allow 16 MiB.</summary>
    public const int MaxStoredBytes = 12 << 20;

    /// <summary>Their counters are in memory.</summary>
    public const int MaxNamespaces = 1000;

    /// <summary>The most bytes of a service's name, and of a namespace within it. Each key has both.</summary>
    public const int MaxNamespacePart = 32;

    private const int MaxNamespaceBytes = (2 * MaxNamespacePart) + 1;

    /// <summary>A key may have 4 KiB, and a zero takes two bytes in it.</summary>
    private const int MaxNameBytes = 1024;

    /// <summary>More than a table adds to a row, with its namespace and with the numbers in its key and in its value.</summary>
    private const int RowOverhead = 96 + MaxNamespaceBytes;

    /// <summary>As many as fit into a batch. Each can conflict, and a reply has the other writer's id for each conflict.</summary>
    private const int MaxWrites = PageBytes / (2 * RowOverhead);

    /// <summary>Akka's ids of writers have 36 bytes.</summary>
    private const int MaxWriterBytes = 128;

    /// <summary>Leaves room for all later numbers.</summary>
    private const long MaxNumber = long.MaxValue / 2;

    private const int MaxParts = MaxSnapshotBytes / PageBytes;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public static string? WhyInvalid(Proto.Command command) => WhyInvalidNamespace(command.Namespace)
        ?? WhyInvalidName("the import's id", command.ImportId, MaxWriterBytes)
        ?? WhyInvalidKind(command, isImport: command.ImportId.Length > 0);

    public static string? WhyInvalid(Proto.Write write)
    {
        if (write.First < 1 || write.Last < write.First || write.Last > MaxNumber)
        {
            return $"its sequence numbers are {write.First} to {write.Last}, but they must ascend, from 1 to at most {MaxNumber}";
        }

        var previous = write.First - 1;
        foreach (var @event in write.Events)
        {
            if (@event.SequenceNr <= previous || @event.SequenceNr > write.Last)
            {
                return $"its sequence number {@event.SequenceNr} is out of order";
            }

            previous = @event.SequenceNr;
        }

        return WhyInvalidId(write.PersistenceId)
            ?? WhyInvalidName("the writer's id", write.Writer, MaxWriterBytes)
            ?? FirstOf(write.Events, WhyInvalidContent)
            ?? WhyTooManyRows(StoredBytesOf(write));
    }

    /// <summary>Checks an imported event, which has all its fields.</summary>
    public static string? WhyInvalid(Proto.Event @event) => WhyInvalidId(@event.PersistenceId)
        ?? WhyInvalidNumber("sequence number", @event.SequenceNr, min: 1)
        ?? WhyInvalidNumber("offset", @event.Offset, min: 1)
        ?? WhyInvalidContent(@event)
        ?? WhyTooManyRows(StoredBytesOf(@event));

    public static string? WhyInvalid(string persistenceId, Proto.Snapshot snapshot) => WhyInvalidId(persistenceId)
        ?? WhyInvalidNumber("sequence number", snapshot.SequenceNr, min: 0)
        ?? WhyInvalidName("the manifest", snapshot.Manifest, maxBytes: 4 * MaxNameBytes);

    public static string? WhyInvalidId(string persistenceId) => WhyInvalidName("the persistence id", persistenceId);

    public static string? WhyInvalidTag(string tag) => WhyInvalidName("a tag", tag);

    /// <summary>An upper bound of what a write adds to the tables. It is above the size of the write itself.</summary>
    public static long StoredBytesOf(Proto.Write write)
    {
        var idBytes = RowBytesOf(write.PersistenceId);
        var writerBytes = Encoding.UTF8.GetByteCount(write.Writer);
        return (2 * idBytes) + writerBytes + write.Events.Sum(@event => StoredBytesOf(@event, idBytes) + writerBytes);
    }

    /// <summary>The same for an event that has its persistence id.</summary>
    public static long StoredBytesOf(Proto.Event @event) => StoredBytesOf(@event, RowBytesOf(@event.PersistenceId));

    /// <summary>The same for the two rows of a new persistence id.</summary>
    public static long StoredBytesOf(Proto.EventKey highest) => 2 * RowBytesOf(highest.PersistenceId);

    /// <summary>At worst, an event has its own row, one in the stream of all events, and one per tag. Each row has the id.</summary>
    private static long StoredBytesOf(Proto.Event @event, long idBytes) =>
        @event.CalculateSize() + (2 * idBytes) + @event.Tags.Sum(tag => idBytes + RowBytesOf(tag));

    private static long RowBytesOf(string name) => RowOverhead + Encoding.UTF8.GetByteCount(name) + name.AsSpan().Count('\0');

    private static string? WhyInvalidNamespace(string name) =>
        name.Length <= MaxNamespaceBytes && !name.AsSpan().ContainsAnyExceptInRange('!', '~')
            ? null
            : $"a namespace may have {MaxNamespaceBytes} visible ASCII characters";

    private static string? WhyInvalidKind(Proto.Command command, bool isImport) => command.KindCase switch
    {
        Proto.Command.KindOneofCase.Writes => WhyInvalid(command.Writes),
        Proto.Command.KindOneofCase.DeleteEvents when !isImport => WhyInvalidId(command.DeleteEvents.PersistenceId),
        Proto.Command.KindOneofCase.SavePart => WhyInvalid(command.SavePart),
        Proto.Command.KindOneofCase.DeleteSnapshots => WhyInvalidId(command.DeleteSnapshots.PersistenceId),
        Proto.Command.KindOneofCase.BeginImport or Proto.Command.KindOneofCase.EndImport when isImport => null,
        Proto.Command.KindOneofCase.ImportRows when isImport => WhyInvalid(command.ImportRows),
        _ => "the servers do not accept this kind of command. If the client is newer, upgrade the servers first",
    };

    private static string? WhyInvalid(Proto.Writes writes) => writes.Items.Count > MaxWrites
        ? $"a command may have {MaxWrites} writes"
        : FirstOf(writes.Items, WhyInvalid) ?? WhyTooManyRows(writes.Items.Sum(StoredBytesOf));

    private static string? WhyInvalid(Proto.ImportedRows rows) => FirstOf(rows.Events, WhyInvalid)
        ?? FirstOf(rows.Highest, key => WhyInvalidId(key.PersistenceId) ?? WhyInvalidNumber("highest number", key.SequenceNr, min: 0))
        ?? WhyTooManyRows(rows.Events.Sum(StoredBytesOf) + rows.Highest.Sum(StoredBytesOf));

    private static string? WhyInvalid(Proto.SavePart save)
    {
        if (save.Snapshot is not { Parts: <= MaxParts } snapshot || save.Part < 0 || save.Part >= snapshot.Parts)
        {
            return $"a snapshot has 1 to {MaxParts} parts";
        }

        if (save.Data.Length > PageBytes || snapshot.CalculateSize() > PageBytes)
        {
            return $"a part of a snapshot may have {PageBytes} bytes";
        }

        return WhyInvalid(save.PersistenceId, snapshot) ?? WhyInvalidName("the upload's id", snapshot.Upload);
    }

    private static string? WhyInvalidContent(Proto.Event @event)
    {
        if (@event.Payload is null)
        {
            return "an event has no payload";
        }

        if (@event.CalculateSize() > MaxWriteBytes)
        {
            return $"an event has {@event.CalculateSize()} bytes, and the limit is {MaxWriteBytes}";
        }

        return FirstOf(@event.Tags, WhyInvalidTag);
    }

    private static string? WhyInvalidNumber(string what, long number, long min) =>
        number >= min && number <= MaxNumber ? null : $"its {what} is {number}, but it must be from {min} to {MaxNumber}";

    private static string? WhyTooManyRows(long storedBytes) => storedBytes <= MaxStoredBytes
        ? null
        : $"its events and tags need up to {storedBytes} bytes of rows, and the limit is {MaxStoredBytes}. Persist fewer at once";

    private static string? WhyInvalidName(string what, string name, int maxBytes = MaxNameBytes)
    {
        try
        {
            var bytes = StrictUtf8.GetByteCount(name);
            return bytes <= maxBytes ? null : $"{what} has {bytes} bytes in UTF-8, and the limit is {maxBytes}";
        }
        catch (EncoderFallbackException)
        {
            // Protobuf would replace the invalid characters, so two names could become one.
            return $"{what} is not valid Unicode";
        }
    }

    private static string? FirstOf<T>(IEnumerable<T> items, Func<T, string?> whyInvalid) =>
        items.Select(whyInvalid).FirstOrDefault(why => why is not null);
}
