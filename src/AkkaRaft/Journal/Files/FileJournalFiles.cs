using Akka.Actor;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Journal.Files;

/// <summary>The directory of a file journal, which has one folder of segments for each server.</summary>
internal sealed class FileJournalFiles(string directory) : IJournalFiles
{
    public string Location => OnlyLog ?? directory;

    /// <summary>The folder of a log that is read from another place than its own, or null.</summary>
    public string? OnlyLog { get; init; }

    public static FileJournalFiles Of(string dataDirectory) => new(Path.Combine(dataDirectory, "file-journal"));

    public IJournalFiles In(string dataDirectory) => Of(dataDirectory);

    public bool Exists(string serverId) => LogFolder.Files(OnlyLog ?? LogFolder.Of(directory, serverId)).Length > 0;

    public string? OtherOwner(string serverId) => (Directory.Exists(directory) ? Directory.GetDirectories(directory) : [])
        .Where(log => !Path.GetFileName(log).Contains(IJournalFiles.SetAsideMark, StringComparison.Ordinal))
        .Where(log => LogFolder.Files(log).Length > 0)
        .Select(Path.GetFileName)
        .FirstOrDefault(owner => owner != FileNames.Of(serverId));

    public string? FindBrokenWrite(string serverId) =>
        Exists(serverId) && LogFolder.ScanTail(LogFolder.Of(directory, serverId), serverId) is { EndsWithBrokenFrame: true } tail
            ? $"at byte {tail.End} of {tail.Path}"
            : null;

    public IEnumerable<string> PathsOf(string serverId) => [LogFolder.Of(directory, serverId)];

    public JournalCopy Copy(string serverId, string temporary, bool isInUse) => FileJournalCopy.Make(Location, serverId, temporary);

    public Task ClosePluginAsync(ActorSystem system, string plugin, string serverId) => new CloseFiles(serverId).SendAsync(system, plugin);

    public void ClosePool()
    {
        // Only the plugin opens these files.
    }
}
