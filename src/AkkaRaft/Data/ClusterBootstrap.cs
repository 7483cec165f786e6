using AkkaRaft.Core;
using AkkaRaft.Core.Decisions;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft.Data;

/// <summary>
/// Produces the snapshot and the journal records for the first server of a rebuilt cluster. The other members then join with empty data
/// directories.
/// </summary>
internal sealed class ClusterBootstrap
{
    private readonly RaftSettings _settings;

    /// <param name="settings">The first server's settings.</param>
    /// <param name="stateFormat">See <see cref="JournalOwner.StateFormat"/>.</param>
    /// <exception cref="RaftConfigurationException">The server would wait to be added to a cluster.</exception>
    public ClusterBootstrap(RaftSettings settings, int stateFormat)
    {
        if (settings.Join)
        {
            throw JoinRefusal();
        }

        _settings = settings;
        Owner = new JournalOwner(settings.ClusterId, settings.ServerId)
        {
            Incarnation = Random.Shared.NextInt64(1, ProtoReader.MaxNumber),
            StateFormat = stateFormat,
        };
    }

    /// <summary>The journal's first record.</summary>
    public JournalOwner Owner { get; }

    /// <summary>Whether to hold the event handlers and timers even if the cluster keeps its id.</summary>
    public bool IsAskedToHold { get; init; }

    /// <summary>
    /// Returns the error for a restore or a recovery with <c>akka-raft.join = on</c>. The other members must confirm the new cluster, and a
    /// server that waits to be added confirms none.
    /// </summary>
    public static RaftConfigurationException JoinRefusal() => new(
        "akka-raft.join", "on", "a restore or a recovery forms a new cluster. Turn it off on all members until that cluster has a leader");

    /// <summary>The records that follow <see cref="Owner"/> if the cluster starts from a backup.</summary>
    public object[] RecordsAfter(SnapshotMetadata restored, string sourceClusterId, long history = 0)
    {
        var term = restored.LastIncludedTerm.Next;
        return
        [
            new TermAndVote(term, null, history),
            new SnapshotRecorded(restored, Installed: false),
            NewMembers(restored.LastIncludedIndex, term, restored.Configuration, sourceClusterId),
        ];
    }

    /// <summary>
    /// Returns the entries that make this server the only voter, because no other server has the data. The others catch up as learners,
    /// and commands wait until a majority votes. A copy is held from these entries on.
    /// </summary>
    public EntriesAppended NewMembers(LogIndex last, Term term, ClusterConfiguration former, string sourceClusterId)
    {
        var others = _settings.Members.Select(member => member.Id).Where(member => member != _settings.ServerId).ToList();

        // With discovery through Akka.Cluster, the settings have no addresses.
        var addresses = _settings.Members.Where(member => member.Address.Length > 0)
            .Select(member => KeyValuePair.Create(member.Id, member.Address));
        var members = new ClusterConfiguration(
            [_settings.ServerId], [], others, addresses, promotable: others, [KeyValuePair.Create(_settings.ServerId, Owner.Incarnation)])
        {
            History = former.History,
            Origin = former.Origin,
            Format = former.Format,
        };
        var isHeld = RestoreHold.IsNeeded(sourceClusterId, _settings.ClusterId, IsAskedToHold);
        return new EntriesAppended(RestoreHold.FirstEntries(last, term, members.AwaitingMajority(), isHeld));
    }

    /// <summary>Writes a backup or a survivor's snapshot into the server's folder, with the new cluster's id.</summary>
    /// <param name="source">The file to copy.</param>
    /// <param name="sourcePath">Its path. The files that a linked snapshot lists are copied too.</param>
    /// <param name="isBackup">A backup loses its sessions, because they lack the results of the commands that ran after it.</param>
    /// <param name="machine">
    /// An empty state machine that reads the state and writes it again, which proves that it can. Null copies the bytes.
    /// </param>
    /// <exception cref="RaftConfigurationException">The folder holds other snapshots, which the server would delete.</exception>
    public SnapshotMetadata WriteSnapshot(SnapshotFileReader source, string sourcePath, bool isBackup, ISnapshotStateMachine? machine)
    {
        using var folder = SnapshotFolder.Open(_settings.SnapshotDirectory);
        using var converted = EarlyEventStore.Convert(source.Header, sourcePath, folder.TemporaryPathOf("converted"));
        source = converted is null ? source : new SnapshotFileReader(converted);
        var header = FormatTwoSnapshots.WithCurrentChecksums(source.Header, sourcePath) with
        {
            ClusterId = _settings.ClusterId,
            IsRestored = isBackup,
        };
        var sessions = isBackup ? new SessionsCapture<Answer>(source.Sessions.ReplicatedTime, []) : source.Sessions;
        using var target = folder.BeginOwn(header.LastIncludedIndex);
        SnapshotFileWriter.Write(target, header, sessions, state => CopyState(source, machine, state), source.ReadRows());
        var snapshot = SnapshotFolder.MetadataOf(header, target);
        using var rows = snapshot.LinkedBytes > 0 ? folder.BeginRows() : null;
        foreach (var file in header.LinkedFiles)
        {
            file.In(SnapshotFolder.RowsOf(sourcePath)).CopyTo(file.In(rows!.Path).Path);
        }

        // This check comes last, so that the file of an interrupted attempt does not count.
        if (folder.WhyForeign(_settings.ClusterId, [snapshot], journalIsEmpty: true) is { } why)
        {
            throw new RaftConfigurationException("akka-raft.snapshot-directory", $"'{_settings.SnapshotDirectory}'", why);
        }

        folder.Keep(snapshot, target, rows);
        return snapshot;
    }

    private static void CopyState(SnapshotFileReader source, ISnapshotStateMachine? machine, Stream target)
    {
        if (machine is null)
        {
            source.ReadState(state => state.CopyTo(target));
            return;
        }

        source.Restore(machine);
        using var capture = machine.Capture();
        capture.WriteTo(target);
    }
}
