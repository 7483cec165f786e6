namespace AkkaRaft.Simulation;

/// <summary>Counts of a run, for the progress line and the report.</summary>
internal sealed class Statistics
{
    public long Steps;
    public long Messages;
    public long MessagesLost;
    public long Faults;
    public long Operations;
    public long Rejections;
    public long Timeouts;
    public long Sessions;
    public long Retries;
    public long LeadersElected;
    public long SnapshotsTaken;
    public long SnapshotsReceived;
    public long SnapshotsUnreadable;
    public long SnapshotsRestored;
    public long ConfigurationsCommitted;
    public long Transfers;
    public long Wipes;
    public long OlderDisksAtColdStart;
    public long DamagedLastWrites;
    public long CutMarksDeleted;
    public long Restorations;
    public long SecondClusters;
    public long ClientMoves;
    public long Skips;
    public long Activations;
    public long TimersFired;
    public long TimersCanceled;
    public long TimersSkipped;
    public long PeriodsMissed;
    public long ClockJumps;
    public long StampedAheadOfClock;
    public long EventsReceived;
    public long EventsNotKept;
    public long EventsHandled;
    public long EventsHandledAgain;
    public long BacklogRejections;
    public long Skipped;
    public long RepeatedDecisions;
    public long BatchesRetried;
    public long GracefulShutdowns;
    public long Rebuilds;
    public long EntriesRetried;
    public long MayHaveSucceeded;
    public long FailuresSeen;
    public long Undone;
    public long Deployments;
    public long Rollouts;
    public long OperatorSkips;
    public long Digests;
    public long Divergences;
    public long StatesReplaced;
    public long ChangesAccepted;

    /// <summary>What healed servers could do, by <see cref="Prospect"/>.</summary>
    public readonly long[] Prospects = new long[Enum.GetValues<Prospect>().Length];

    /// <summary>Adds the counts of another run.</summary>
    public void Add(Statistics other)
    {
        Steps += other.Steps;
        Messages += other.Messages;
        MessagesLost += other.MessagesLost;
        Faults += other.Faults;
        Operations += other.Operations;
        Rejections += other.Rejections;
        Timeouts += other.Timeouts;
        Sessions += other.Sessions;
        Retries += other.Retries;
        LeadersElected += other.LeadersElected;
        SnapshotsTaken += other.SnapshotsTaken;
        SnapshotsReceived += other.SnapshotsReceived;
        SnapshotsUnreadable += other.SnapshotsUnreadable;
        SnapshotsRestored += other.SnapshotsRestored;
        ConfigurationsCommitted += other.ConfigurationsCommitted;
        Transfers += other.Transfers;
        Wipes += other.Wipes;
        OlderDisksAtColdStart += other.OlderDisksAtColdStart;
        DamagedLastWrites += other.DamagedLastWrites;
        CutMarksDeleted += other.CutMarksDeleted;
        Restorations += other.Restorations;
        SecondClusters += other.SecondClusters;
        ClientMoves += other.ClientMoves;
        Skips += other.Skips;
        Activations += other.Activations;
        TimersFired += other.TimersFired;
        TimersCanceled += other.TimersCanceled;
        TimersSkipped += other.TimersSkipped;
        PeriodsMissed += other.PeriodsMissed;
        ClockJumps += other.ClockJumps;
        StampedAheadOfClock += other.StampedAheadOfClock;
        EventsReceived += other.EventsReceived;
        EventsNotKept += other.EventsNotKept;
        EventsHandled += other.EventsHandled;
        EventsHandledAgain += other.EventsHandledAgain;
        BacklogRejections += other.BacklogRejections;
        Skipped += other.Skipped;
        RepeatedDecisions += other.RepeatedDecisions;
        BatchesRetried += other.BatchesRetried;
        GracefulShutdowns += other.GracefulShutdowns;
        Rebuilds += other.Rebuilds;
        EntriesRetried += other.EntriesRetried;
        MayHaveSucceeded += other.MayHaveSucceeded;
        FailuresSeen += other.FailuresSeen;
        Undone += other.Undone;
        Deployments += other.Deployments;
        Rollouts += other.Rollouts;
        OperatorSkips += other.OperatorSkips;
        Digests += other.Digests;
        Divergences += other.Divergences;
        StatesReplaced += other.StatesReplaced;
        ChangesAccepted += other.ChangesAccepted;
        for (var i = 0; i < Prospects.Length; i++)
        {
            Prospects[i] += other.Prospects[i];
        }
    }

    public override string ToString() =>
        $"{SnapshotsTaken} snapshots taken, {SnapshotsReceived} received, {SnapshotsUnreadable} found damaged; "
        + $"{ConfigurationsCommitted} configurations; "
        + $"{LeadersElected} leaders, {Transfers} transfers; {Sessions} sessions, {Retries} retries; "
        + $"{Wipes} disks lost, {Restorations} clusters restored, {SecondClusters} formed by mistake, {ClientMoves} moves of clients; "
        + $"{OlderDisksAtColdStart} older disks at a cold start, {DamagedLastWrites} last writes damaged, {CutMarksDeleted} cuts accepted; "
        + $"{Skips} skips, {Activations} activations; "
        + $"{TimersFired} timers fired, {TimersCanceled} canceled or replaced, {TimersSkipped} failed, {PeriodsMissed} missed a period; "
        + $"{ClockJumps} jumps of clocks, {StampedAheadOfClock} commands under a clock that was behind; "
        + $"{EventsReceived} events received, {EventsNotKept} positions not kept, {EventsHandled} handled, {EventsHandledAgain} again, "
        + $"{BacklogRejections} commands rejected for the backlog; {Skipped} entries skipped, {RepeatedDecisions} decisions repeated, "
        + $"{BatchesRetried} batches retried, {GracefulShutdowns} graceful shutdowns, {Rebuilds} rebuilds, "
        + $"{EntriesRetried} entries retried, "
        + $"{FailuresSeen} failures reported, {MayHaveSucceeded} kept as they may have succeeded, {Undone} undone, "
        + $"{OperatorSkips} skips asked for after a halt, {Rollouts} rolling deployments, {Deployments} deployments of fixed code; "
        + $"{Digests} digests, {Divergences} divergences, {StatesReplaced} states replaced, {ChangesAccepted} changes accepted; "
        + $"at the end {string.Join(", ", Prospects.Select((count, prospect) => $"{count} {(Prospect)prospect}"))}";
}
