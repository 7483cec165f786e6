using Akka.Configuration;
using AkkaRaft.Settings;

namespace AkkaRaft.Journal.Files;

/// <summary>The checked settings of the journal plugin.</summary>
internal sealed record FileJournalSettings(string Directory, int SegmentSize)
{
    public const string Plugin = "akka.persistence.journal.file-journal";
    private const long MinSegmentSize = 64 * 1024;
    private const long MaxSegmentSize = 1024 * 1024 * 1024;

    public static FileJournalSettings Of(Config section)
    {
        var directory = section.GetString("directory", "") ?? "";
        if (directory.Trim().Length == 0)
        {
            throw new ConfigurationException($"{Plugin}.directory is empty: the path of the journal's folder is expected.");
        }

        var text = section.GetString("segment-size") ?? "";
        if (HoconValues.SizeOf(text) is not { } size || size is < MinSegmentSize or > MaxSegmentSize)
        {
            throw new ConfigurationException($"{Plugin}.segment-size is {text}: a size from 64 KiB to 1 GiB is expected.");
        }

        return new FileJournalSettings(Path.GetFullPath(directory), (int)size);
    }
}
