using AkkaRaft.Journal.Files;
using AkkaRaft.Journal.Sqlite;

namespace AkkaRaft.EndToEnd.Safeguards;

/// <summary>Breaks the end of a stopped node's journal. The journal is so short that no file has been reused.</summary>
internal sealed class JournalEnd(string directory)
{
    private const int WalHeader = 32;
    private const int WalSaltAt = 16;

    private readonly string _database = SqliteFile.PathIn(directory);

    public string MarkPath => IsSqlite ? SqliteFile.EndMarkOf(_database) : LogFolder.EndMarkPath(Path.GetDirectoryName(Segment)!);

    private bool IsSqlite => File.Exists(_database);

    private string Segment => Directory.GetFiles(directory, "*.segment", SearchOption.AllDirectories).Single();

    public void FlipBitInLastWrite()
    {
        var path = IsSqlite ? WriteAheadLog.PathOf(_database) : Segment;
        var bytes = File.ReadAllBytes(path);

        // The bytes at the very end of a frame may be padding.
        bytes[(IsSqlite ? bytes.Length : ScanSegment().End) - Frame.Alignment] ^= 1;
        File.WriteAllBytes(path, bytes);
    }

    /// <summary>Leaves the beginning of a write that never ended.</summary>
    public void AppendTornWrite()
    {
        if (IsSqlite)
        {
            var log = WriteAheadLog.PathOf(_database);
            var salt = File.ReadAllBytes(log)[WalSaltAt..(WalHeader - sizeof(long))];
            File.AppendAllBytes(log, [0, 0, 0, 2, 0, 0, 0, 9, .. salt, .. new byte[1000]]);
            return;
        }

        var scan = ScanSegment();
        var frame = new Frame(FrameKind.Records, scan.LastRecord, scan.LastRecord + 1, 1, "", Enumerable.Repeat((byte)1, 2000).ToArray());
        var bytes = new byte[frame.Length];
        frame.Write(bytes, scan.Header.Salt);
        using var file = File.OpenHandle(Segment, FileMode.Open, FileAccess.Write);
        RandomAccess.Write(file, bytes.AsSpan(0, 512), scan.End);
    }

    private SegmentScan ScanSegment()
    {
        var scan = SegmentScan.Of(Segment);
        scan.ReadToEnd();
        return scan;
    }
}
