using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Replay;

/// <summary>The snapshots of a data directory, and those of its entries that are known to be committed.</summary>
internal sealed class DirectoryPast : IRecordedLog
{
    private readonly IReadOnlyList<LogEntry> _entries;
    private readonly Dictionary<LogIndex, SkipEntry> _decisions = [];

    private DirectoryPast(InspectedDirectory found)
    {
        var state = found.Journal.State;
        var earlier = found.Journal.EntriesInSnapshot?.TakeWhile(entry => entry.Index <= state.LastIncludedIndex) ?? [];
        _entries = [.. earlier, .. state.Entries];
        foreach (var skip in _entries.Select(entry => entry.Payload).OfType<SkipEntry>())
        {
            _decisions.TryAdd(skip.Skipped, skip);
        }

        // The end of a log may never have been committed. The mark counts only for the entry that it names: the disk may have another.
        var mark = MarkSlot.Peek(found.Path, found.Journal.Owner!.Incarnation, found.Identity.Server);
        var isMarked = _entries.Any(entry => entry.Index == mark.Committed.Index && entry.Term == mark.Committed.Term);
        var committed = _entries.Select(entry => entry.LeaderApplied)
            .Append(isMarked ? LogIndex.Min(mark.Applied, mark.Committed.Index) : LogIndex.Zero)
            .Append(state.Snapshot?.LastIncludedIndex ?? LogIndex.Zero).Max();
        FirstKept = _entries is [var first, ..] ? first.Index : LogIndex.Zero;
        Last = LogIndex.Min(committed, state.LastIndex);
    }

    public LogIndex FirstKept { get; }

    public LogIndex Last { get; }

    /// <exception cref="InvalidDataException">The data is damaged, or is that of another state machine.</exception>
    /// <exception cref="RaftJournalException">It is not the data directory of a server, or its journal cannot be opened.</exception>
    public static async Task<RecordedPast> ReadAsync(RaftServerOptions server, IStateMachine machine)
    {
        var path = server.DataDirectory!;
        using var held = DirectoryLock.TryHold(path, out var obstacle);
        var found = await InspectedDirectory.OfAsync(server.Journal!, path, server.SnapshotDirectory, isInUse: obstacle is not null)
            .ConfigureAwait(false);
        if (WhyNotFor(found, machine) is { } why)
        {
            throw new InvalidDataException($"{path} cannot be used: {why.TrimEnd('.')}.");
        }

        var state = found.Journal.State;
        List<ReplayStart> starts =
        [
            .. from recorded in state.Snapshots
               from file in found.Snapshots
               where file.Checksum == recorded.Checksum
               select new ReplayStart(file.Header!, file.Path),
        ];
        var log = new DirectoryPast(found);
        if (state.Bootstrap is { } initial && (log.FirstKept == LogIndex.Zero.Next || starts.Count == 0))
        {
            starts.Insert(0, new ReplayStart(new SnapshotHeader(found.Identity.Cluster, LogIndex.Zero, Term.Zero, initial), File: null));
        }

        return new RecordedPast(path, starts, log);
    }

    public IEnumerable<RecordedEntry> After(LogIndex index) => _entries.Where(entry => entry.Index > index && entry.Index <= Last)
        .Select(entry => new RecordedEntry(entry, _decisions.GetValueOrDefault(entry.Index)));

    private static string? WhyNotFor(InspectedDirectory found, IStateMachine machine)
    {
        if (found.Errors is [var error, ..])
        {
            return error;
        }

        if (found.Journal.State.IsEmpty)
        {
            return "its server has never received a cluster's data";
        }

        if (found.Identity.Format <= FormatTwo.Number)
        {
            return $"it has format {found.Identity.Format}. Start a server on the copy first, which migrates it";
        }

        return StateFormats.WhyRefused(found.Journal.Owner!.StateFormat, StateFormats.Of(machine)) is { } why
            ? $"it {why}"
            : found.UsableSnapshot?.Header!.WhyNotFor(machine.StateMachineName);
    }
}
