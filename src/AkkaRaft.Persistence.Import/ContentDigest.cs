using System.IO.Hashing;
using AkkaRaft.Persistence.Client;
using Google.Protobuf;

namespace AkkaRaft.Persistence.Import;

/// <summary>Counts and hashes the content of the database or of the store, in any order. Thread-safe.</summary>
internal sealed class ContentDigest
{
    private readonly Lock _gate = new();

    public ImportResult Counts { get; private set; } = new(0, 0, 0);

    public UInt128 Hash { get; private set; }

    public void AddId(string persistenceId, long highest)
    {
        var key = new Proto.EventKey { PersistenceId = persistenceId, SequenceNr = highest };
        Add(key, counts => counts with { PersistenceIds = counts.PersistenceIds + 1 });
    }

    /// <remarks>The database has no blocks.</remarks>
    public void AddEvent(Proto.Event @event) =>
        Add(new Proto.Event(@event) { BlockEnd = 0 }, counts => counts with { Events = counts.Events + 1 });

    public void AddSnapshot(string persistenceId, WholeSnapshot snapshot)
    {
        // An event has all the fields that a snapshot has.
        var fields = new Proto.Event
        {
            PersistenceId = persistenceId,
            SequenceNr = snapshot.SequenceNr,
            Timestamp = snapshot.Timestamp,
            Payload = snapshot.Payload,
        };
        Add(fields, counts => counts with { Snapshots = counts.Snapshots + 1 });
    }

    public override string ToString() =>
        $"{Counts.PersistenceIds} ids, {Counts.Events} events and {Counts.Snapshots} snapshots with the hash {Hash:x32}";

    private void Add(IMessage item, Func<ImportResult, ImportResult> count)
    {
        var hash = XxHash128.HashToUInt128(item.ToByteArray());
        using var scope = _gate.EnterScope();
        Hash += hash;
        Counts = count(Counts);
    }
}
