using AkkaRaft.Core;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Data;

/// <summary>Committed entries that can be read without a cluster: those of an archive, or of a data directory.</summary>
internal interface IRecordedLog
{
    /// <summary>The first entry that has not expired, or 0 if there is none. There may be older ones, with a gap after them.</summary>
    LogIndex FirstKept { get; }

    /// <summary>The last entry, or 0 if there is none.</summary>
    LogIndex Last { get; }

    /// <summary>Reads all entries after an index, as they are enumerated.</summary>
    /// <exception cref="InvalidDataException">The next entry is missing or damaged.</exception>
    IEnumerable<RecordedEntry> After(LogIndex index);
}

/// <summary>An entry, and the first decision to skip it, if there is one.</summary>
internal readonly record struct RecordedEntry(LogEntry Entry, SkipEntry? Decision);
