using Akka.Configuration;
using AkkaRaft.Journal.Files;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Server.Repair;

namespace AkkaRaft.Node.Storage;

/// <summary>Creates or checks a node's raft-log journal before the actor system starts.</summary>
internal static class RaftLogStorage
{
    public static RaftLogJournalSettings SettingsOf(Config config) =>
        RaftLogJournalSettings.Of(config.GetConfig(RaftLogJournalSettings.Plugin));

    public static string PathIn(string dataDirectory) => Path.Combine(dataDirectory, "raft-log");

    public static bool Exists(string? directory, string serverId) =>
        Directory.Exists(directory) && LogFolder.Files(LogFolder.Of(directory, serverId)).Length > 0;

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
            else if (Exists(settings.Directory, serverId))
            {
                // Check only the tail, which the plugin rewrites when it opens the log. The replay checks the rest.
                using var held = SegmentedLog.Lock(folder);
                LogFolder.ScanTail(folder, serverId);
            }
            else
            {
                var logs = Directory.Exists(settings.Directory) ? Directory.GetDirectories(settings.Directory) : [];
                if (logs.FirstOrDefault(log => !DataRepair.IsSetAside(log) && LogFolder.Files(log).Length > 0) is { } other)
                {
                    throw new RaftJournalException(
                        $"The journal {settings.Directory} belongs to the server '{Path.GetFileName(other)}', not to '{serverId}'."
                        + $" Check {RaftLogJournalSettings.Plugin}.directory.");
                }

                throw new DataDamagedException($"The journal {folder} is missing or empty, but the data directory is not new.");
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
}
