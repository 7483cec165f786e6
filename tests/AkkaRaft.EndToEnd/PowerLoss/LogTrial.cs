using Akka.Configuration;
using AkkaRaft.Data;
using AkkaRaft.EndToEnd.Disks;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal.Files;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Data;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.PowerLoss;

/// <summary>
/// Opens a node's file journal on a state that a power loss may have left, as a start does, and looks for the entries that were
/// acknowledged before the loss. It starts no process, so it can try many states.
/// </summary>
/// <param name="recording">What the node did before.</param>
/// <param name="seed">The source of all draws.</param>
/// <param name="fault">The bug to simulate.</param>
internal sealed class LogTrial(PowerLossRecording recording, int seed, SyncFault fault = SyncFault.None)
{
    private const string Server = "node1";
    private readonly CrashStates _states = new(recording.Operations, fault);

    private readonly NodeSettings _node = NodeSettings.Load(NodeConfiguration.Load(
        Path.Combine(ClusterFiles.HoconFolder, JournalKind.Files.ConfigFile()),
        $"akka-raft.server-id={Server}", $"akka-raft.cluster-id={new TestClusterOptions().ClusterId}", "akka.remote.dot-netty.tcp.port=4051"));

    /// <summary>Tries one state.</summary>
    /// <returns>A description of what is wrong, or null.</returns>
    public async Task<string?> TryAsync(int state)
    {
        var random = new Random(PowerLossTrial.HashCode(seed, state));
        var moment = _states.Draw(random, recording.Told);
        using var folder = new TemporaryFolder();
        var directory = Path.Combine(folder.Path, "data");
        _states.Write(moment, random, directory);
        try
        {
            Open(directory);
        }
        catch (Exception failure) when (failure is RaftJournalException or IOException or DataDamagedException)
        {
            return $"at {moment:O} the log does not open: {failure.Message}";
        }

        var journal = await JournalInspection.OfAsync(FileJournalData.PathIn(directory), DirectoryIdentity.Of(_node.Server, 0));
        var acknowledged = recording.Writes.Where(write => write.Told <= moment).Select(write => write.Index).DefaultIfEmpty(0).Max();
        if (journal.State.LastIndex.Value < acknowledged)
        {
            return $"at {moment:O} entry {acknowledged} was acknowledged, and the log ends with {journal.State.LastIndex}";
        }

        // A journal without a record has no owner yet.
        return journal.Records == 0 || journal.Errors.Count == 0 ? null : $"at {moment:O}: {string.Join("; ", journal.Errors)}";
    }

    /// <summary>Does what a starting node does with its journal: checks it, and then opens it.</summary>
    private void Open(string directory)
    {
        var config = ConfigurationFactory.ParseString(
            $$"""
            akka-raft.data-directory = "{{directory}}"
            akka.persistence.journal.file-journal { directory = "{{FileJournalData.PathIn(directory)}}", segment-size = 64KiB }
            """).WithFallback(_node.Config);
        NodeData.Open(new NodeSettings(config, _node.Server, NodeJournal.Of(config)));
        SegmentedLog.Open(FileJournalSettings.Of(config.GetConfig(FileJournalSettings.Plugin)), Server).Dispose();
    }
}
