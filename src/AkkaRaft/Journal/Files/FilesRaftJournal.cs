using AkkaRaft.Core;
using AkkaRaft.FileSystem;
using AkkaRaft.Settings;

namespace AkkaRaft.Journal.Files;

/// <summary>The file journal: a folder of segment files.</summary>
internal sealed class FilesRaftJournal : RaftJournal
{
    private const string Section = FileJournalSettings.Plugin;

    private readonly FileJournalFiles _files;

    /// <summary>Creates the journal that HOCON selects.</summary>
    public FilesRaftJournal(string folder)
        : this(new FileJournalFiles(Path.GetFullPath(folder)))
    {
    }

    public FilesRaftJournal(FileJournalFiles files)
        : base(Section, new HoconLines().Add($"{Section}.directory", files.Location).ToConfig(), FileJournal.DefaultConfig)
    {
        _files = files;
        Files = files;
    }

    /// <summary>
    /// Creates the log's folder and checks the log's tail, which the plugin rewrites when it opens the log. The replay checks the rest.
    /// </summary>
    public override void Prepare(ServerId server)
    {
        var folder = LogFolder.Of(_files.Location, server.Value);
        try
        {
            DiskSync.CreateDirectory(folder);
            using var held = SegmentedLog.Lock(folder);
            if (_files.Exists(server.Value))
            {
                LogFolder.ScanTail(folder, server.Value);
            }
        }
        catch (JournalDamagedException damage)
        {
            throw new DataDamagedException($"The journal {folder} is damaged: {damage.Message}", damage);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new RaftJournalException($"The journal {folder} cannot be opened: {failure.Message}", failure);
        }
    }
}
