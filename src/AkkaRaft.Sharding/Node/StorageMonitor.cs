using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Journal;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Replicas;

namespace AkkaRaft.Sharding.Node;

/// <summary>Looks after the journal and the disk that all replicas of a node share, and reports when they stall, fail or fill up.</summary>
internal sealed class StorageMonitor(
    IActorContext context, ITimerScheduler timers, NodeSetup setup, NodeCore core, PeerNodes peers, ReplicaServices services,
    ReportedProblems problems, BoundedLog log)
{
    public void OnTick()
    {
        setup.Journal.Tell(new CheckJournal());
        setup.Data.Promises.SaveInBackground();
        if (setup.Data.Cut.IsSet && core.HasMadeUpForCut)
        {
            setup.Data.Cut.Clear();
        }
    }

    public void MeasureInBackground() =>
        DiskMonitor.MeasureAsync(context.System, setup.Settings, setup.Data, services.IsDiskFull)?.PipeTo(context.Self);

    public void OnJournalChecked(JournalChecked journal)
    {
        core.Health.OnJournalChecked(journal.Waited, hasFailed: journal.Failure is not null);
        var isStalled = core.Health.HasJournalStalled;
        if (isStalled && !peers.IsSilent)
        {
            log.Warning(
                "{Region}: the journal has stalled, so the other nodes take over all groups. Check its disk and the host's thread pool",
                setup.Name);
        }

        peers.IsSilent = isStalled;
        var stall = isStalled ? "the journal of this node has stalled" : null;
        problems.Update(ProblemKind.JournalFails, journal.Failure ?? stall);
        problems.Update(ProblemKind.JournalNotTrimmed, journal.TrimFailure);
    }

    public void OnDiskMeasured(DiskMeasured disk)
    {
        timers.StartSingleTimer(nameof(MeasureDisk), new MeasureDisk(), DiskMonitor.Interval);
        problems.OfDisk = disk.Problems;
        if (disk.IsFull != services.IsDiskFull)
        {
            services.IsDiskFull = disk.IsFull;
            log.Warning("{Region}: {Action} entries: {Details}", setup.Name, disk.IsFull ? "refusing" : "accepting", disk.Details);
        }

        var isLow = disk.FreeBytes / 2 < setup.Settings.MinFreeDiskBytes;
        core.OnDiskMeasured(disk.IsFull ? DiskSpace.Full : isLow ? DiskSpace.Low : DiskSpace.Enough);
    }
}
