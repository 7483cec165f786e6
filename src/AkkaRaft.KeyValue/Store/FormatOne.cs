namespace AkkaRaft.KeyValue.Store;

/// <summary>
/// Reads journals and snapshots of format 1, in which a revision was a log index. Replay keeps that numbering, because commands compare
/// revisions. It records no old versions, because the state would then depend on which snapshot a member started from.
/// </summary>
internal static class FormatOne
{
    private const long MaxTimeToLive = 365 * TimeSpan.TicksPerDay;

    public static Command? ReadCommand(byte[] bytes, string manifest) => manifest switch
    {
        "s" => new(PutRequest.Parser.ParseFrom(bytes)),
        "d" => new(DeleteRangeRequest.Parser.ParseFrom(bytes)),
        "c" => new(FormatOneCompare.Parser.ParseFrom(bytes)),
        "lg" => new(GrantLease.Parser.ParseFrom(bytes)),
        "lk" => new(KeepLeaseAlive.Parser.ParseFrom(bytes)),
        "lr" => new(RevokeLease.Parser.ParseFrom(bytes)),
        _ => null,
    };

    public static void Apply(KeyValueStore store, IMessage command)
    {
        switch (command)
        {
            case PutRequest put when store.Check(put) is null:
                store.Put(put);
                break;
            case DeleteRangeRequest delete when store.Keys.Find(delete.Key.Span) is not null:
                store.Write(delete.Key.Span, [], 0, KeyEventKind.Deleted);
                break;
            case FormatOneCompare set when IsAsExpected(store, set) && store.Check(new PutRequest { Lease = set.Lease }) is null:
                Apply(store, set.Delete
                    ? new DeleteRangeRequest { Key = set.Key }
                    : new PutRequest { Key = set.Key, Value = set.Value, Lease = set.Lease });
                break;
            case GrantLease grant when !store.Leases.ById.ContainsKey(grant.Id):
                store.Leases.Start(grant.Id, Math.Min(grant.TimeToLive, MaxTimeToLive));
                break;
            case KeepLeaseAlive or RevokeLease:
                store.Execute(command);
                break;
        }
    }

    public static KeyHead Write(KeyValueStore store, long revision, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long? lease)
    {
        var before = store.Keys.Find(key)?.Head ?? default;
        store.Keys.Unload(key);
        if (lease is not null)
        {
            store.Keys.Load(KeyRecord.Fill(new byte[KeyRecord.SizeOf(key, value)], key, before.Next(revision, lease.Value, -1), value));
        }

        store.Metadata.HasFormatOneRevisions = true;
        store.Keys.Revision = store.Keys.CompactedRevision = revision + 1;
        return before;
    }

    public static void ReadSnapshot(BinaryReader reader, KeyValueStore store)
    {
        (_, store.Metadata.RevisionOffset, store.Metadata.Now) = (Number(), Number(), Number());
        for (var left = Number(); left > 0; left--)
        {
            store.Leases.Put(id: Number(), new StoredLease(Number(), reader.ReadBoolean() ? Number() : StoredLease.NotStarted));
        }

        for (var left = Number(); left > 0; left--)
        {
            var (key, value, head) = (Bytes(), Bytes(), Head());
            store.Keys.Load(KeyRecord.Fill(new byte[KeyRecord.SizeOf(key, value)], key, head, value));
            store.Leases.Move(key, from: 0, to: head.Lease);
        }

        // Only the revision of the last event matters.
        var (droppedEvents, revision, events) = (Number(), Number(), Number());
        for (var left = events; left > 0; left--)
        {
            var (kind, _) = ((KeyEventKind)reader.ReadByte(), Bytes());
            revision = kind == KeyEventKind.Set ? (Value: Bytes(), Head: Head()).Head.ModRevision : Number();
        }

        // The old digest cannot be verified, but the snapshot file has a checksum.
        reader.BaseStream.ReadExactly(new byte[16]);
        store.Metadata.HasFormatOneRevisions = droppedEvents + events > 0;
        store.Keys.Revision = 1 + (store.Metadata.HasFormatOneRevisions ? revision : store.Metadata.RevisionOffset);
        store.Keys.CompactedRevision = store.Keys.Revision > 1 ? store.Keys.Revision : -1;

        long Number() => reader.Read7BitEncodedInt64();
        byte[] Bytes() => StoreSnapshot.ReadBytes(reader);
        KeyHead Head() => new(Number(), Number(), Number(), Number(), Change: -1);
    }

    private static bool IsAsExpected(KeyValueStore store, FormatOneCompare set)
    {
        var current = store.Keys.Find(set.Key.Span)?.ToMessage();
        return set.HasExpectedRevision
            ? set.ExpectedRevision == (current?.ModRevision ?? 0)
            : current?.Value == (set.HasExpected ? set.Expected : null);
    }

    internal sealed record Command(IMessage Body);
}
