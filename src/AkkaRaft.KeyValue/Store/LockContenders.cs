using System.Text;
using AkkaRaft.KeyValue.Proto;

namespace AkkaRaft.KeyValue.Store;

/// <summary>Finds a contender's place in the queue of a lock, so that no client has to download the queue.</summary>
internal static class LockContenders
{
    /// <summary>Formats a lease id the way etcd's clients do in lock keys.</summary>
    public static string HexOf(long lease) => lease < 0 ? $"-{unchecked(-lease):x}" : $"{lease:x}";

    /// <summary>Whether a key under a lock's prefix is a contender's. Nested locks and plain keys can have that prefix too.</summary>
    public static bool IsContender(ReadOnlySpan<byte> key, int prefixBytes, long lease) =>
        lease != 0 && key.Length > prefixBytes && Ascii.Equals(key[prefixBytes..], HexOf(lease));

    /// <summary>Returns the oldest contender, and the two newest up to the request's revision of creation, in key order.</summary>
    public static IEnumerable<KeyRecord> Select(IEnumerable<KeyRecord> records, RangeRequest range)
    {
        // The end of the range differs from the prefix only in its last byte. The start moves from page to page.
        var prefixBytes = range.RangeEnd.Length;
        KeyRecord? oldest = null;
        KeyRecord? newest = null;
        KeyRecord? predecessor = null;
        foreach (var record in records)
        {
            var created = record.Head.CreateRevision;
            var isOldest = oldest is null || created < oldest.Value.Head.CreateRevision;
            var isNew = created <= range.MaxCreateRevision && created >= (predecessor?.Head.CreateRevision ?? 0);
            if (!(isOldest || isNew) || !IsContender(record.Key, prefixBytes, record.Head.Lease))
            {
                continue;
            }

            if (isOldest)
            {
                oldest = record;
            }

            if (isNew && created >= (newest?.Head.CreateRevision ?? 0))
            {
                predecessor = newest;
                newest = record;
            }
            else if (isNew)
            {
                predecessor = record;
            }
        }

        KeyRecord?[] found = [oldest, predecessor, newest];
        return found.OfType<KeyRecord>().Distinct().Order(Comparer<KeyRecord>.Create((a, b) => a.Key.SequenceCompareTo(b.Key)));
    }
}
