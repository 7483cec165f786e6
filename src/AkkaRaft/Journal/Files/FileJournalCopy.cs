using AkkaRaft.FileSystem;
using AkkaRaft.Settings;

namespace AkkaRaft.Journal.Files;

/// <summary>Copies the readable part of each segment, because the plugin would not open a log whose last segment is damaged.</summary>
internal static class FileJournalCopy
{
    private const string Plugin = FileJournalSettings.Plugin;

    public static JournalCopy Make(string path, string serverId, string temporary)
    {
        var folder = new DirectoryInfo(LogFolder.Files(path).Length > 0 ? path : LogFolder.Of(path, serverId));
        var synced = EndMark.Read(LogFolder.EndMarkPath(folder.FullName));
        var segments = LogFolder.Files(folder.FullName);
        if (segments.Length == 0)
        {
            throw new RaftJournalException($"There is no journal in {folder}: it has no segments.");
        }

        var copyFolder = LogFolder.Of(temporary, serverId);
        PrivateFiles.CreateDirectory(copyFolder);

        // The plugin rewrites the last segment of the copy. With the smallest size, that takes little time and space.
        var hocon = new HoconLines()
            .Add($"{Plugin}.directory", temporary)
            .Add($"{Plugin}.segment-size", "64KiB");
        var settings = hocon.ToConfig().WithFallback(FileJournal.DefaultConfig);
        var source = new JournalCopy($"{folder.Parent?.Name}/{folder.Name}", Plugin, settings)
        {
            Folders = (copyFolder, folder.FullName),
        };
        Array.Sort(segments, StringComparer.Ordinal);
        foreach (var segment in segments)
        {
            SegmentScan? scan = null;
            try
            {
                scan = SegmentScan.Of(segment);
                scan.ReadToEnd();
                if (segment == segments[^1])
                {
                    LogFolder.CheckEnd(folder.FullName, synced, scan.LastRecord);
                }
            }
            catch (Exception error) when (error is JournalDamagedException or IOException)
            {
                source.Errors.Add(error.Message.TrimEnd('.'));
            }

            if (scan is not null)
            {
                using var copy = PrivateFiles.CreateNew(Path.Combine(copyFolder, Path.GetFileName(segment)), FileShare.None);
                copy.Write((scan.Header with { FileLength = scan.End }).ToBytes());
                copy.Write(scan.FrameBytes);
            }
        }

        var spares = Directory.GetFiles(folder.FullName, "*.spare");
        source.Facts = new FileJournalFacts(
            segments.Length, segments.Sum(JournalCopy.SizeOf), spares.Length, spares.Sum(JournalCopy.SizeOf), SegmentHeader.LatestFormat);
        return source;
    }
}

/// <summary>What <c>akkaraft inspect</c> shows about the files of a file journal.</summary>
internal sealed record FileJournalFacts(int Segments, long SizeBytes, int Spares, long SpareSizeBytes, int Format)
{
    public override string ToString() =>
        $"Log: {Segments} segments ({SizeBytes} bytes, format {Format}) and {Spares} spare files ({SpareSizeBytes} bytes).";
}
