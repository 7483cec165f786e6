using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>Collects the server's status from its parts, for clients and for the metrics.</summary>
internal sealed class StatusReporter(
    ActorSystem system,
    ServerSetup setup,
    ServerContext server,
    ServerJournal journal,
    DiskMonitor disk,
    PeerTransport peers,
    StateMachineDriver stateMachine,
    SnapshotCoordinator snapshots,
    ProblemMonitor problems,
    string? lastFailure)
{
    private readonly TimeSpan _startedAt = server.Now;
    private readonly string _address = $"{((ExtendedActorSystem)system).Provider.DefaultAddress}";

    public RaftStatus Current() => stateMachine.AddTo(Collect());

    public void OnGetStatus(GetStatus request, IActorRef client)
    {
        var status = Current();
        if (request.WithDigest)
        {
            status = stateMachine.AddDigestTo(status);
        }

        client.Tell(new StatusAnswer(request.Id, status));
    }

    /// <summary>Answers a request that asked the server to do something. <c>refusal</c> is null if it was accepted.</summary>
    public void Answer(ServerRequest request, IActorRef client, string? refusal, LogPage? log = null) =>
        client.Tell(new StatusAnswer(request.Id, Current(), refusal) { Log = log });

    public void PublishMetricsIfDue()
    {
        // Checking for a listener first saves reading the clock in every step. A region sums up the gauges of its many groups itself.
        if (RaftMetrics.Term.Enabled && setup.Replica is null && server.Diagnostics.MustPublish(server.Now))
        {
            server.Diagnostics.Publish(server.Now, Current(), journal.PendingWrites, journal.Waited);
        }
    }

    private IEnumerable<Address> UnresponsiveNodes() =>
        from member in server.Protocol.Formation?.Unresponsive ?? peers.Directory.Unresponsive()
        let address = peers.Directory.AddressOf(member)
        where !string.IsNullOrEmpty(address)
        select new RaftMember(member, address).Node;

    private RaftStatus Collect()
    {
        var protocol = server.Protocol;
        return new RaftStatus
        {
            ClusterId = setup.Settings.ClusterId,
            Server = setup.Settings.ServerId,
            Address = _address,
            Role = server.Protocol.Role,
            Term = server.CurrentTerm,
            LastLogIndex = server.Protocol.LastLogIndex,
            CommitIndex = server.Protocol.CommitIndex,
            LastApplied = server.Protocol.LastApplied,
            Leader = server.Protocol.Leader,
            Members = protocol.Formation is null ? peers.Directory.Members() : setup.Settings.Members,
            UnresponsiveMembers = peers.Directory.Unresponsive(),
            LostMembers = peers.Directory.LostMembers(),
            ConnectionFailures = DialResults.Of(system).Explain(UnresponsiveNodes()),
            PendingWrites = journal.PendingWrites,
            DroppedMessages = peers.Filter.Dropped,
            UnappliedEntries = protocol.UnappliedEntries,
            UnappliedBytes = protocol.UnappliedBytes,
            Learners = protocol.Configuration.Learners,
            Membership = protocol.Membership,
            Formation = protocol.Formation is { } formation ? setup.WithPaths(formation) : null,
            MembersWithoutData = protocol.MembersWithoutData,
            OtherHistories = protocol.OtherHistories,
            IsChangingMembers = protocol.IsChangingMembers,
            History = protocol.History,
            IsRestored = protocol.IsRestored,
            FirstHistory = protocol.FirstHistory,
            Format = protocol.Configuration.Format,
            LatestFormat = ClusterFormat.Latest,
            Problems = problems.Current(),
            SnapshotFailures = snapshots.Failures,
            SnapshotIndex = server.SnapshotIndex,
            TakesSnapshots = snapshots.TakesSnapshots,
            SnapshotSizeBytes = protocol.Snapshot?.SizeBytes ?? 0,
            SnapshotWrittenBytes = snapshots.WrittenBytes,
            IsSnapshotUnreadable = protocol.IsSnapshotUnreadable,
            CompactedIndex = protocol.LastIncludedIndex,
            PendingSnapshotOperations = snapshots.Work + journal.TrimWork,
            LongestLeaderContactGap = server.Protocol.Role == RaftRole.Leader ? TimeSpan.Zero : peers.LongestContactGap,
            IsDiskFull = protocol.UnhealthyReasons.HasFlag(UnhealthyReasons.DiskFull),
            FreeDiskBytes = disk.FreeBytes,
            LastFailure = server.Now - _startedAt <= setup.Settings.RestartBackoffMax ? lastFailure : null,
            Progress = protocol.Progress,
            Incarnation = journal.Extent.HasOwner ? journal.Incarnation : 0,
            IsWaitingToJoin = !protocol.Configuration.Members.Any(),
        };
    }
}
