using Akka.Configuration;
using AkkaRaft.Journal;

namespace AkkaRaft.Node.Storage;

internal static class RaftLogStorage
{
    public static RaftLogJournalSettings SettingsOf(Config config) =>
        RaftLogJournalSettings.Of(config.GetConfig(RaftLogJournalSettings.Plugin));

    public static void Open(Config config, string serverId, bool isNew)
    {
        var settings = SettingsOf(config);
        var folder = LogFolder.Of(settings.Directory, serverId);
        try
        {
            if (isNew)
            {
                SegmentedLog.Open(settings, serverId).Dispose();
            }
            else
            {
                Check(settings, folder, serverId);
            }
        }
        catch (JournalDamagedException damage)
        {
            throw new DataDamagedException($"The journal {folder} is damaged: {damage.Message}", damage);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new NodeException($"The journal {folder} cannot be opened: {failure.Message}", ExitCodes.Failure, failure);
        }
    }

    /// <summary>Checks only the tail, which the journal rewrites when it opens the log. Recovery reads the rest.</summary>
    private static void Check(RaftLogJournalSettings settings, string folder, string serverId)
    {
        if (!RaftLogSource.HasLog(settings.Directory, serverId))
        {
            var logs = Directory.Exists(settings.Directory) ? Directory.GetDirectories(settings.Directory) : [];
            if (logs.FirstOrDefault(log => !DataRepair.IsSetAside(log) && RaftLogSource.HasSegments(log)) is { } other)
            {
                throw new NodeException(
                    $"The journal {settings.Directory} belongs to the server '{Path.GetFileName(other)}', not to '{serverId}'."
                    + $" Check {RaftLogJournalSettings.Plugin}.directory.",
                    ExitCodes.Failure);
            }

            throw new DataDamagedException($"The journal {folder} is missing or empty, but the data directory is not new.");
        }

        SegmentedLog.CheckIsFree(folder);
        _ = new LogReader(folder, serverId).Frames(from: long.MaxValue).Count();
    }
}
