using AkkaRaft.Core;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

// Writes, their durability, and the loss or replacement of the disk.
internal sealed partial class SimulatedServer
{
    private readonly List<(long Incarnation, SimulatedLog Log)> _lostLogs = [];
    private long _historyOnDisk;

    /// <summary>How much longer than usual each sync takes, whichever disk it has.</summary>
    public long ExtraSyncTime { get; set; }

    /// <summary>The id of its log's history; 0 if it has no log, or has restored data that has not started a history yet.</summary>
    public long HistoryName => DurableLog.Configuration.Voters.IsEmpty ? 0 : _historyOnDisk;

    /// <summary>Whether it has restored data that has not started a history yet.</summary>
    public bool HoldsRestoredData => HistoryName == 0 && !DurableLog.Configuration.Voters.IsEmpty;

    /// <summary>
    /// The history that it is checked against: its own, the one that its restored data came from, or the latest if it has no data.
    /// </summary>
    public ClusterHistory History => _world.Histories.Named(Core is { History: > 0 and var name } ? name : HistoryName)
        ?? _world.Histories.Named(DurableLog.Configuration.History) ?? _world.Histories.Latest;

    /// <summary>Whether it can be a member of the latest history: it has no data, or data of that history.</summary>
    public bool CanJoin => !HoldsRestoredData && (HistoryName == 0 || _world.Histories.Named(HistoryName) == _world.Histories.Latest);

    /// <summary>Whether it runs on the disk of an incarnation, or has done so.</summary>
    public bool HasHad(long incarnation) => incarnation == Disk.Incarnation || _lostLogs.Exists(lost => lost.Incarnation == incarnation);

    /// <summary>Whether the disk of an incarnation has an entry, or had it when it was lost.</summary>
    public bool HasWritten(long incarnation, long index, Term term) => LogsOf(incarnation).Any(log => log.Covers(index, term));

    /// <summary>Whether the disk of an incarnation has the entry that admitted it, or had it when it was lost.</summary>
    public bool KnowsItsAdmission(long incarnation) => LogsOf(incarnation).Any(log => log.Configuration.Admits(Id, incarnation));

    /// <summary>Replaces the disk with an empty one.</summary>
    public void Wipe(long restartAfter)
    {
        _world.Statistics.Wipes++;
        Replace(Disk.Empty(), "its disk is lost", restartAfter);
    }

    /// <summary>Stops the process and replaces its disk.</summary>
    public void Replace(SimulatedDisk disk, string why, long restartAfter)
    {
        Stop(why, restartAfter, powerLost: true);
        _lostLogs.Add((Disk.Incarnation, DurableLog.Copy()));
        (Disk, HasDiskSince) = (disk, _world.Now);
        (DurableTerm, DurableVote, _historyOnDisk) = (Term.Zero, null, 0);
        (IsOlder, KnowsThatItIsOlder, StopsBeforeItVotes) = (false, false, false);
        ColdStartAfter = null;
        Absent = [];
        _mark = default;
        _syncedMark = default;
        disk.Recover(out var records);
        Recover(records);
        Process = ProcessState.Stopped;
        RestartAfter(restartAfter);
    }

    private IEnumerable<SimulatedLog> LogsOf(long incarnation) =>
        _lostLogs.Append((Disk.Incarnation, Log: DurableLog)).Where(each => each.Incarnation == incarnation).Select(each => each.Log);

    private void OnDiskSynced()
    {
        if (!Disk.FinishSync(_synced))
        {
            Stop("its fsync failed", _random.Between(100 * Duration.Millisecond, 500 * Duration.Millisecond));
            return;
        }

        foreach (var record in _synced)
        {
            foreach (var written in record.Events)
            {
                NoteDurable(written);
            }
        }

        var upTo = _synced[^1].Sequence;
        _synced.Clear();
        if (Process == ProcessState.Running)
        {
            StartSync();
        }

        Receive(new SimulatedEvent(EventKind.Persisted, Index, Life, null, upTo));
    }

    private void StartSync()
    {
        if (Disk.TryStartSync(_world.Now, out var doneAt))
        {
            _world.Schedule(doneAt + ExtraSyncTime, new SimulatedEvent(EventKind.DiskSynced, Index, Life, null, _sync));
        }
    }

    private void NoteDurable(RaftEvent written)
    {
        NoteTermAndVote(written);
        Follow(DurableLog, written);
    }

    private void NoteTermAndVote(RaftEvent written)
    {
        if (written is TermAndVote vote)
        {
            DurableTerm = vote.CurrentTerm;
            DurableVote = vote.VotedFor;
            _historyOnDisk = vote.History;
        }
    }

    private static void Follow(SimulatedLog log, RaftEvent written)
    {
        switch (written)
        {
            case Bootstrapped bootstrapped:
                log.Load(0, Term.Zero, bootstrapped.Configuration, []);
                break;
            case EntriesAppended appended:
                log.Replace(appended.Entries);
                break;
            case SnapshotRecorded { Installed: true } recorded:
                log.Install(recorded.Snapshot);
                break;
        }
    }

    private RaftEvent Remembered(RaftEvent written) =>
        written is TermAndVote vote && _world.Mutation == CoreMutation.ForgetVoteAtRestart ? vote with { VotedFor = null } : written;
}
