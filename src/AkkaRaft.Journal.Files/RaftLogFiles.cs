using Akka.Actor;
using AkkaRaft.Storage;

namespace AkkaRaft.Journal.Files;

/// <summary>The directory of a raft-log journal, which has one folder of segments for each server.</summary>
internal sealed class RaftLogFiles(string directory) : IJournalFiles
{
    public string Location => directory;

    /// <summary>A host names the folder <c>log</c>, and <c>akkaraft</c> names it <c>raft-log</c>. Hosts and tools accept both.</summary>
    public static RaftLogFiles Of(string dataDirectory)
    {
        var ofNode = Path.Combine(dataDirectory, "raft-log");
        return new RaftLogFiles(Directory.Exists(ofNode) ? ofNode : Path.Combine(dataDirectory, "log"));
    }

    public IJournalFiles In(string dataDirectory) => Of(dataDirectory);

    public bool Exists(string serverId) => LogFolder.Files(LogFolder.Of(directory, serverId)).Length > 0;

    public IEnumerable<string> PathsOf(string serverId) => [LogFolder.Of(directory, serverId)];

    public JournalCopy Copy(string serverId, string temporary, bool isInUse) => RaftLogCopy.Make(directory, serverId, temporary);

    public Task ClosePluginAsync(ActorSystem system, RaftSettings server) =>
        new CloseFiles(server.ServerId.Value).SendAsync(system, server.JournalPluginId);

    public void ClosePool()
    {
        // Only the plugin opens these files.
    }
}
