using System.Collections;

namespace AkkaRaft.Core.Log;

/// <summary>
/// The entries of a journal record, decoded on first use. A snapshot covers at least half of a journal, and a server needs those entries
/// only if that snapshot is damaged.
/// </summary>
/// <param name="firstIndex">The index of the first entry.</param>
/// <param name="count">The number of entries.</param>
/// <param name="sizeBytes">The size of the record.</param>
/// <param name="decode">Returns the entries. Its exceptions reach the code that first reads an entry.</param>
internal sealed class StoredEntries(LogIndex firstIndex, int count, int sizeBytes, Func<IReadOnlyList<LogEntry>> decode)
    : IReadOnlyList<LogEntry>
{
    /// <inheritdoc />
    public int Count => count;

    internal LogIndex FirstIndex => firstIndex;

    internal int SizeBytes => sizeBytes;

    private IReadOnlyList<LogEntry> Decoded => field ??= decode();

    /// <inheritdoc />
    public LogEntry this[int position] => Decoded[position];

    /// <inheritdoc />
    public IEnumerator<LogEntry> GetEnumerator() => Decoded.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
