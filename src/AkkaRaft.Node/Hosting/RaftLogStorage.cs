using Akka.Configuration;
using AkkaRaft.Journal;

namespace AkkaRaft.Node.Hosting;

/// <summary>Makes sure that a node's raft-log is fit for use, before its journal opens it.</summary>
internal static class RaftLogStorage
{
    /// <summary>The plugin's settings, checked.</summary>
    /// <exception cref="ConfigurationException">A value is missing or makes no sense.</exception>
    public static RaftLogJournalSettings SettingsOf(Config config) =>
        RaftLogJournalSettings.Of(config.GetConfig(RaftLogJournalSettings.Plugin));

    /// <summary>Prepares a server's journal, and makes sure that it is whole at its end.</summary>
    /// <param name="config">The node's whole configuration.</param>
    /// <param name="serverId">Whose journal it is.</param>
    /// <param name="isNew">Whether it is to be made if it is not there.</param>
    /// <exception cref="DataDamagedException">It is missing or damaged.</exception>
    /// <exception cref="NodeException">It cannot be opened, or is in use.</exception>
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

    /// <summary>Reads the end alone: the journal writes it anew when it opens the log, and a replay reads the rest.</summary>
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

            throw new DataDamagedException($"The journal {folder} is missing or empty, and the data directory is not new.");
        }

        SegmentedLog.CheckIsFree(folder);
        _ = new LogReader(folder, serverId).Frames(from: long.MaxValue).Count();
    }
}
