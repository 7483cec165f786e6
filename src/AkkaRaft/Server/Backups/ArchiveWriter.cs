using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Server;

/// <summary>Writes entries into a server's folder of the archive, each of them once. It blocks, and takes one call at a time.</summary>
/// <param name="settings">The server's settings.</param>
/// <param name="folder">Its folder.</param>
/// <param name="origin">What each file says about the log.</param>
/// <param name="replayed">The entries before the last snapshot that the journal had at the start. The last run may have left some.</param>
internal sealed class ArchiveWriter(RaftSettings settings, ArchiveFolder folder, ArchiveOrigin origin, StoredEntries? replayed)
{
    /// <summary>The size at which a file ends. A reader holds one file in memory.</summary>
    public const int FileBytes = 4 << 20;

    private const string Unfinished = ".unfinished";

    private StoredEntries? _replayed = replayed;

    /// <summary>The last archived entry; null until the folder has been read.</summary>
    private LogIndex? _last;
    private bool _hasLeftGap;

    public ArchiveWritten Write(IReadOnlyList<UnarchivedEntries> runs)
    {
        _hasLeftGap = false;
        try
        {
            _last ??= Open();
            WriteReplayed();
            foreach (var run in runs)
            {
                Write(run);
            }

            return new ArchiveWritten(_last.Value, _hasLeftGap, Failure: null);
        }
        catch (Exception cause)
        {
            // This is reported as a problem, and tried again. Nothing that happens to the archive may stop the server.
            return new ArchiveWritten(_last ?? LogIndex.Zero, _hasLeftGap, FailureText.Of(cause));
        }
    }

    private LogIndex Open()
    {
        DiskSync.CreateDirectory(folder.Path);
        foreach (var file in FileNames.In(folder.Path, Unfinished))
        {
            File.Delete(file);
        }

        // The last run may have ended between renaming a file and this sync.
        DiskSync.SyncDirectoryAndParent(folder.Path);

        // The journal of an idle cluster can have entries that have already expired here. They must not come back.
        var expired = new BackupFolder(settings, settings.ServerId.Value).ExpiredUpTo(folder.History);
        return folder.Files().Select(file => file.Last).Append(expired).Max();
    }

    private void WriteReplayed()
    {
        while (_replayed is { } entries && NextFrom(entries.FirstIndex) - entries.FirstIndex < entries.Count)
        {
            var run = new UnarchivedEntries(NextFrom(entries.FirstIndex));
            for (var position = (int)(run.First - entries.FirstIndex); position < entries.Count && run.SizeBytes < FileBytes; position++)
            {
                run.Add(entries[position]);
            }

            Write(run);
        }

        _replayed = null;
    }

    private void Write(UnarchivedEntries run)
    {
        while (NextFrom(run.First) is var first && first <= run.Last)
        {
            var last = first;
            for (var sizeBytes = run.Records[first.Value].Length; last < run.Last && sizeBytes < FileBytes; last = last.Next)
            {
                sizeBytes += run.Records[last.Next.Value].Length;
            }

            Write(new ArchiveFile(folder, first, last, run.FirstSkippedIn(first, last)), run.Records);
        }
    }

    private void Write(ArchiveFile file, RecordQueue entries)
    {
        // The directory may have been emptied, or mounted again.
        _hasLeftGap |= !Directory.Exists(folder.Path);
        DiskSync.CreateDirectory(folder.Path);

        // A write of the server's former run may still hang. With the same name, it has the same entries.
        using var content = new DurableFile(file.Path + Unfinished);
        using var guarded = new DiskReserve(content, folder.Path, settings);
        file.WriteTo(guarded, origin, entries);
        content.Keep(file.Path);
        _hasLeftGap |= file.First.Previous != _last;
        _last = file.Last;
    }

    private LogIndex NextFrom(LogIndex first) => LogIndex.Max(first, _last!.Value.Next);
}

/// <summary>The outcome of a write to the archive.</summary>
/// <param name="UpTo">The last archived entry, or 0.</param>
/// <param name="HasLeftGap">Whether a new file does not continue an earlier one.</param>
/// <param name="Failure">Why the write has not finished, or null.</param>
internal sealed record ArchiveWritten(LogIndex UpTo, bool HasLeftGap, string? Failure) : Akka.Event.IDeadLetterSuppression;
