using Akka.Actor;

namespace AkkaRaft.Node;

internal sealed class StatusReporter(
    RaftSettings settings,
    ServerCore server,
    ServerJournal journal,
    PeerTransport peers,
    StateMachineDriver stateMachine,
    SnapshotCoordinator snapshots,
    ProblemMonitor problems,
    AccessControl access,
    string? lastFailure)
{
    private readonly TimeSpan _startedAt = server.Now;

    public void OnGetStatus(GetStatus getStatus, IActorRef client)
    {
        // A denial without a detail is temporary, and the client asks again.
        var denial = access.WhyDenied(getStatus);
        if (denial is null && getStatus.WantedSnapshot > SnapshotIndexOf(server.Protocol) && snapshots.TakesSnapshots)
        {
            server.Step(new SnapshotWanted(server.Now));
        }

        var refusal = getStatus.FormWithout.Count > 0 ? FormWithout(getStatus.FormWithout) : denial?.Detail;
        var answer = new StatusAnswer(getStatus.Id, stateMachine.AddTo(Collect())) { Refusal = refusal };
        if (getStatus.AfterApplying)
        {
            stateMachine.Queue.Tell(new AddDigest(client, answer));
        }
        else if (getStatus.WithDigest)
        {
            client.Tell(answer with { Status = stateMachine.AddDigestTo(answer.Status) });
        }
        else
        {
            client.Tell(answer);
        }
    }

    /// <summary>Forms the cluster without the absent members. Returns null on success, or the reason for refusing.</summary>
    private string? FormWithout(IReadOnlyList<ServerId> absent)
    {
        if (server.Protocol.Formation is null)
        {
            return server.Configuration.Members.Any() ? null : $"{settings.ServerId} is waiting to be added to a cluster";
        }

        if (server.Protocol.WhyNotFormWithout(absent) is { } why)
        {
            return why;
        }

        server.Step(new FormCluster(server.Now, absent));
        return null;
    }

    public RaftStatus Collect()
    {
        var core = server.Protocol;
        return new RaftStatus
        {
            ClusterId = settings.ClusterId,
            Server = settings.ServerId,
            Role = server.Role,
            Term = server.CurrentTerm,
            LastLogIndex = server.LastLogIndex,
            CommitIndex = server.CommitIndex,
            LastApplied = server.LastApplied,
            Leader = server.Leader,
            Members = core.Formation is null ? peers.Directory.Members() : settings.Members,
            UnresponsiveMembers = peers.Directory.Unresponsive(),
            LostMembers = peers.Directory.Lost(),
            PendingWrites = journal.PendingWrites,
            DroppedMessages = peers.Filter.Dropped,
            UnappliedEntries = core.UnappliedEntries,
            UnappliedBytes = core.UnappliedBytes,
            Learners = core.Configuration.Learners,
            Membership = core.Membership,
            Formation = core.Formation,
            MembersWithoutData = core.MembersWithoutData,
            OtherHistories = core.OtherHistories,
            IsChangingMembers = core.IsChangingMembers,
            History = core.History,
            IsRestored = core.IsRestored,
            Problems = problems.Current(),
            SnapshotFailures = snapshots.Failures,
            SnapshotIndex = SnapshotIndexOf(core),
            TakesSnapshots = snapshots.TakesSnapshots,
            SnapshotSizeBytes = core.Snapshot?.SizeBytes ?? 0,
            SnapshotWrittenBytes = snapshots.WrittenBytes,
            IsSnapshotUnreadable = core.IsSnapshotUnreadable,
            LastIncludedIndex = core.LastIncludedIndex,
            SnapshotWork = snapshots.Work + journal.TrimWork,
            LongestLeaderContactGap = server.Role == RaftRole.Leader ? TimeSpan.Zero : peers.LongestContactGap,
            IsDiskFull = journal.Disk.IsFull,
            FreeDiskBytes = journal.Disk.FreeBytes,
            LastFailure = server.Now - _startedAt <= settings.RestartBackoffMax ? lastFailure : null,
            Progress = core.Progress,
            Incarnation = journal.Extent.HasOwner ? journal.Incarnation : 0,
            IsWaiting = !core.Configuration.Members.Any(),
        };
    }

    private static LogIndex SnapshotIndexOf(RaftServer core) => core.Snapshot?.LastIncludedIndex ?? LogIndex.Zero;
}
