using AkkaRaft.Core;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Data;

/// <summary>
/// The archived log of one history, as a directory has it at one moment. It joins the folders of all servers, so the files of one fill the
/// gaps of another.
/// </summary>
internal sealed class LogArchive : IRecordedLog
{
    private readonly string _directory;

    /// <summary>The files to read, in order. Each reaches further than the one before, and may repeat some of its entries.</summary>
    private readonly List<ArchiveFile> _files = [];
    private readonly List<ArchiveGap> _gaps = [];

    /// <param name="directory">The full path of the directory of backups.</param>
    /// <param name="cluster">The cluster's id, as a file name.</param>
    /// <param name="history">The history.</param>
    public LogArchive(string directory, string cluster, long history)
        : this(directory, ArchiveFolder.AllIn(directory).Where(folder => folder.Cluster == cluster && folder.History == history))
    {
    }

    public LogArchive(string directory, IEnumerable<ArchiveFolder> folders)
    {
        _directory = directory;
        var files = folders.SelectMany(folder => folder.Files()).OrderBy(file => file.First).ThenByDescending(file => file.Last).ToList();
        files.ForEach(Add);

        // A server that is down or removed keeps its old files, while the others delete what has followed them. No server has missed that.
        var spans = files.GroupBy(file => file.Folder).Select(own => (own.First().First, own.Last().Last)).ToList();
        FirstKept = _gaps.FindLast(gap => !spans.Exists(span => span.First < gap.First && span.Last > gap.Last))?.Last.Next ?? First;
    }

    public LogIndex FirstKept { get; }

    public LogIndex First => FirstFile?.First ?? LogIndex.Zero;

    public LogIndex Last => _files.Count == 0 ? LogIndex.Zero : _files[^1].Last;

    public ArchiveFile? FirstFile => _files.Count == 0 ? null : _files[0];

    /// <summary>The entries that are missing between the first and the last one, in order.</summary>
    public IReadOnlyList<ArchiveGap> Gaps => _gaps;

    /// <summary>Returns the first of the consecutive entries that lead up to an index.</summary>
    public LogIndex StartOfRunTo(LogIndex index) => _gaps.FindLast(gap => gap.Last < index)?.Last.Next ?? First;

    /// <summary>Returns what is missing of a range of entries, in order.</summary>
    public List<ArchiveGap> MissingIn(LogIndex first, LogIndex last)
    {
        ArchiveGap[] all = _files.Count == 0 ? [new(first, last)] : [new(first, First.Previous), .. _gaps, new(Last.Next, last)];
        return
        [
            .. all.Select(gap => new ArchiveGap(LogIndex.Max(gap.First, first), LogIndex.Min(gap.Last, last)))
                .Where(gap => gap.First <= gap.Last),
        ];
    }

    public IEnumerable<RecordedEntry> After(LogIndex index)
    {
        var files = _files.FindAll(file => file.Last > index);
        var deciding = new Queue<ArchiveFile>(files.Where(file => file.FirstSkipped > LogIndex.Zero).OrderBy(file => file.FirstSkipped));
        Dictionary<LogIndex, SkipDecision> decisions = [];
        foreach (var file in files)
        {
            if (file.First > index.Next)
            {
                throw new InvalidDataException(
                    $"The archive in {_directory} lacks entries {index.Next} to {file.First.Previous}. If another server has them, copy its"
                    + " archive there. Otherwise only the points before them can be reached, and those from a later backup on.");
            }

            // A decision comes after its entry, possibly in a much later file.
            while (deciding.TryPeek(out var later) && later.FirstSkipped <= file.Last)
            {
                AddDecisions(deciding.Dequeue(), after: index, decisions);
            }

            foreach (var entry in file.ReadEntries().Where(entry => entry.Index > index))
            {
                decisions.Remove(entry.Index, out var decision);
                index = entry.Index;
                yield return new RecordedEntry(entry, decision?.Entry);
            }
        }
    }

    private static void AddDecisions(ArchiveFile file, LogIndex after, Dictionary<LogIndex, SkipDecision> decisions)
    {
        foreach (var entry in file.ReadEntries())
        {
            if (entry.Payload is SkipEntry skip && skip.Skipped > after
                && (decisions.GetValueOrDefault(skip.Skipped) is not { } known || entry.Index < known.At))
            {
                decisions[skip.Skipped] = new SkipDecision(entry.Index, skip);
            }
        }
    }

    /// <summary>Takes the files in the order of their first entries, and keeps as few as possible.</summary>
    private void Add(ArchiveFile file)
    {
        if (file.Last <= Last)
        {
            return;
        }

        if (_files.Count > 0 && file.First > Last.Next)
        {
            _gaps.Add(new ArchiveGap(Last.Next, file.First.Previous));
        }
        else if (_files is [.., var beforeLast, _] && file.First <= beforeLast.Last.Next)
        {
            _files.RemoveAt(_files.Count - 1);
        }

        _files.Add(file);
    }
}

internal sealed record ArchiveGap(LogIndex First, LogIndex Last);
