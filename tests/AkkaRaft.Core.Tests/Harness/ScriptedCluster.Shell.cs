using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Tests.Harness;

// What a shell provides around a server: a journal that can be trimmed, snapshot files and a state machine.
internal sealed partial class ScriptedCluster
{
    /// <summary>For each snapshot, the entries that the state machine had applied when it was taken.</summary>
    private readonly Dictionary<SnapshotMetadata, LogEntry[]> _contents = [];

    /// <summary>The size of the snapshots that are taken from now on.</summary>
    public long SnapshotSize { get; set; } = 100;

    /// <summary>The snapshots on a server's disk, the oldest first.</summary>
    public IReadOnlyList<SnapshotMetadata> SnapshotsOf(ServerId id) => _nodes[id].Files;

    /// <summary>How many records have been trimmed from the head of a server's journal.</summary>
    public int TrimmedOf(ServerId id) => _nodes[id].Trimmed;

    /// <summary>Corrupts a snapshot on a server's disk.</summary>
    public void DamageSnapshot(ServerId id, SnapshotMetadata snapshot) => _nodes[id].Files.Remove(snapshot);

    /// <summary>Starts a server without data. It contacts its configured members, or waits until it is added.</summary>
    public void StartNew(ServerId id, long incarnation = 0, ClusterConfiguration? members = null)
    {
        if (_nodes.ContainsKey(id))
        {
            Crash(id);
        }

        Add(new ScriptedNode(id, new PersistentState()) { Incarnation = incarnation, Members = members ?? ClusterConfiguration.Empty });
        Start(id);
    }

    /// <summary>Carries out an effect, and adds the shell's resulting inputs for the server to <paramref name="results"/>.</summary>
    private void Interpret(ScriptedNode node, RaftEffect effect, List<RaftInput> results)
    {
        switch (effect)
        {
            case Persist persist:
                node.Unwritten.Enqueue(persist);
                break;
            case Send send:
                Send(node, send.Message);
                break;
            case SetTimer timer:
                Assert.True(timer.After >= TimeSpan.Zero, $"{node.Id} sets {timer}");
                node.Timers[timer.Timer] = Now + timer.After;
                break;
            case Serve or Reply or Forward or Done:
                node.Answers.Add(effect);
                break;
            case Joined joined:
                node.Initial = joined.Configuration;
                break;
            case Apply apply:
                node.Answers.Add(apply);
                node.Applied.AddRange(apply.Entries);
                results.Add(new Applied(Now, apply.Entries[^1].Index));
                break;
            case TakeSnapshot:
                var last = node.Applied[^1];
                var name = $"{node.Id} at {last.Index}";
                var taken = new SnapshotMetadata(last.Index, last.Term, node.AppliedConfiguration, SnapshotSize, name);
                _contents[taken] = [.. node.Applied];
                node.Files.Add(taken);
                results.Add(new SnapshotTaken(Now, taken));
                break;
            case SendSnapshotChunk chunk:
                var data = new byte[chunk.Length];
                var from = node.Id;
                Send(node, new InstallSnapshot(from, chunk.To, chunk.Term, chunk.Snapshot, chunk.Offset, data, chunk.HeartbeatSequence));
                break;
            case StoreSnapshotChunk chunk:
                node.PartLength = chunk.Offset == 0 ? 0 : node.PartLength;
                Assert.Equal(node.PartLength, chunk.Offset);
                node.PartLength += chunk.Data.Length;
                if (chunk.IsLast)
                {
                    node.Files.Add(chunk.Snapshot);
                }

                results.Add(
                    chunk.IsLast
                        ? new SnapshotReceived(Now, chunk.Snapshot)
                        : new SnapshotChunkStored(Now, chunk.Snapshot, node.PartLength));
                break;
            case RestoreSnapshot restore:
                Assert.Contains(restore.Snapshot, node.Files);
                node.Applied.Clear();
                node.Applied.AddRange(_contents[restore.Snapshot]);
                results.Add(new Applied(Now, restore.Snapshot.LastIncludedIndex));
                break;
            case Compact compact:
                node.Files.RemoveAll(file => !compact.Keep.Contains(file));
                node.Trim(compact);
                break;
        }
    }
}
