using Akka.Event;

namespace AkkaRaft.Diagnostics;

/// <summary>All log messages of a server. Structured loggers also receive the cluster id as a field.</summary>
internal sealed class RaftServerLogger(ILoggingAdapter log, string clusterId, ServerId server)
{
    private readonly ILoggingAdapter _log = log.WithContext("Cluster", clusterId);
    private readonly string _server = server.Value;

    public void Starting(Term term, LogIndex last, ServerId? votedFor, SnapshotMetadata? snapshot) =>
        _log.Info(
            "{Server} term {Term}: recovered from its journal: last index {Index}, vote for {VotedFor}, {Snapshot}",
            _server,
            term.Value,
            last.Value,
            NameOf(votedFor),
            snapshot?.ToString() ?? "no snapshot");

    public void FellBack(Term term, string fault, SnapshotMetadata snapshot) =>
        At(snapshot.LastIncludedIndex).Warning(
            "{Server} term {Term}: falling back to {Snapshot} and the entries after it: {Fault}", _server, term.Value, snapshot, fault);

    public void SnapshotTaken(Term term, SnapshotMetadata snapshot, TimeSpan took) =>
        At(snapshot.LastIncludedIndex).Info(
            "{Server} term {Term}: took {Snapshot} in {Milliseconds} ms", _server, term.Value, snapshot, (long)took.TotalMilliseconds);

    public void SnapshotFailed(Term term, string why) =>
        _log.Warning("{Server} term {Term}: no snapshot was taken: {Why}", _server, term.Value, why);

    public void CannotSnapshot(Term term) =>
        _log.Info("{Server} term {Term}: keeping the whole log: the state machine has no snapshots", _server, term.Value);

    public void SnapshotReceived(Term term, SnapshotMetadata snapshot, ServerId? leader) =>
        At(snapshot.LastIncludedIndex).Info(
            "{Server} term {Term}: received {Snapshot} from {Leader}", _server, term.Value, snapshot, NameOf(leader));

    public void ChunkFailed(Term term, string why, long count) =>
        _log.Warning("{Server} term {Term}: {Why} ({Count} such failures so far)", _server, term.Value, why, count);

    public void SnapshotsNotDeleted(Term term, string why) =>
        _log.Warning("{Server} term {Term}: could not delete snapshots that are no longer needed: {Why}", _server, term.Value, why);

    public void NotTrimmed(Term term, long upTo, Exception cause) =>
        _log.Warning(
            "{Server} term {Term}: could not trim the journal up to record {Record}: {Why}", _server, term.Value, upTo, cause.Message);

    public void RoleChanged(RaftRole role, Term term, ServerId? leader) =>
        _log.Info("{Server} term {Term}: is {Role}, leader {Leader}", _server, term.Value, role, NameOf(leader));

    public void LosesLeader(Term term, ServerId leader) =>
        _log.Info("{Server} term {Term}: lost the connection to the leader {Leader}", _server, term.Value, leader);

    public void StartsWithoutData(Term term, IReadOnlyList<RaftMember> members) =>
        _log.Info(
            members.Count == 0
                ? "{Server} term {Term}: is new, without data"
                : "{Server} term {Term}: is new, without data; asking {Members} whether the cluster exists",
            _server,
            term.Value,
            string.Join(", ", members.Select(member => member.Id)));

    public void WaitsToBeAdded(Term term) =>
        _log.Info("{Server} term {Term}: waiting to be added to a cluster (akkaraft member add)", _server, term.Value);

    public void Waits(Term term, string what) => _log.Info("{Server} term {Term}: {What}", _server, term.Value, what);

    public void Joined(Term term, ClusterConfiguration configuration, long history) =>
        _log.Info(
            "{Server} term {Term}: joined the cluster's history {History}, which began with {Members}",
            _server,
            term.Value,
            history.ToString("x"),
            configuration);

    public void OtherHistory(Term term, HistoryFound other, long history) =>
        _log.Error(
            "{Server} term {Term}: {Other} belongs to another history of this cluster, {OtherHistory}, and this server to {History}."
                + " They refuse each other's messages and keep their data. " + Diagnostics.FormationText.OtherHistoryAdvice,
            _server,
            term.Value,
            other.Member,
            other.History.ToString("x"),
            history.ToString("x"));

    public void Finds(string servers) => log.Info("{0} term unknown: discovered {1}", server, servers);

    public void RefusedMemberChange(Term term, string why) =>
        _log.Warning("{Server} term {Term}: refused a membership change: {Why}", _server, term.Value, why);

    public void DiskSpaceChanged(Term term, bool isFull, string details) =>
        _log.Warning(
            isFull
                ? "{Server} term {Term}: refusing entries because its disk is full: {Details}"
                : "{Server} term {Term}: accepting entries again: {Details}",
            _server,
            term.Value,
            details);

    public void DiskStaysFull(string details) =>
        _log.Warning("{Server} term unknown: waiting for free disk space before restarting: {Details}", _server, details);

    public void StopsOnPurpose(Term term) =>
        _log.Info("{Server} term {Term}: stopping; transferring leadership first if leader", _server, term.Value);

    public void StopsUnfinished(Term term, int writes, TimeSpan waited) =>
        _log.Warning(
            "{Server} term {Term}: stopping with {Writes} writes that its journal has not confirmed within {Milliseconds} ms;"
                + " this server did not acknowledge them",
            _server,
            term.Value,
            writes,
            (long)waited.TotalMilliseconds);

    public void HeartbeatsLate(Term term, int count, TimeSpan longest, TimeSpan collecting) =>
        _log.Warning(
            "{Server} term {Term}: sent {Count} heartbeats late, by up to {Milliseconds} ms, because the process was paused"
                + " ({Collecting} ms of that in garbage collection): give it more CPU,"
                + " or raise akka-raft.election-timeout-min and -max on all servers",
            _server,
            term.Value,
            count,
            (long)longest.TotalMilliseconds,
            (long)collecting.TotalMilliseconds);

    public void Responds(Term term, ServerId peer, TimeSpan? silence)
    {
        if (silence is { } time)
        {
            _log.Warning(
                "{Server} term {Term}: {Peer} has not responded for {Seconds} s", _server, term.Value, peer, (long)time.TotalSeconds);
        }
        else
        {
            _log.Info("{Server} term {Term}: {Peer} is responding again", _server, term.Value, peer);
        }
    }

    public void Dropped(Term term, string why, long count) =>
        _log.Warning("{Server} term {Term}: dropped a message {Why} ({Count} so far)", _server, term.Value, why, count);

    public void Stops(Term term, string why, Exception? cause) =>
        (cause is ApplyFailedException failed ? At(failed.Index) : _log).Error(
            cause ?? new InvalidOperationException(why), "{Server} term {Term}: stops: {Why}", _server, term.Value, why);

    public void StateMachineFailed(Term term, StateMachineFailure failure, Exception cause) =>
        At(failure.Index).Error(cause, "{Server} term {Term}: {Failure}", _server, term.Value, failure.ToString());

    public void Diverged(Term term, StateDivergence divergence) =>
        At(divergence.FirstDifferent).Error("{Server} term {Term}: {Divergence}", _server, term.Value, divergence.ToString());

    public void Converged(Term term, LogIndex index) =>
        _log.Info("{Server} term {Term}: states are equal again at entry {Index}", _server, term.Value, index.Value);

    public void Reinstalled(Term term, LogIndex index) =>
        _log.Warning("{Server} term {Term}: replaced its state with the majority's at entry {Index}", _server, term.Value, index.Value);

    public void ComparisonFailed(Term term, string what, Exception cause) =>
        _log.Error(cause, "{Server} term {Term}: {What}: {Why}", _server, term.Value, what, FailureText.Of(cause));

    public void UsesRules(Term term, int version) =>
        _log.Info("{Server} term {Term}: version {Rules} of the state machine's rules is active", _server, term.Value, version);

    public void RestartsIn(TimeSpan backoff, string why) =>
        _log.Warning(
            "{Server} term unknown: is down ({Why}); restarting from its journal in {Milliseconds} ms",
            _server,
            why,
            (long)backoff.TotalMilliseconds);

    public void Refused(Exception cause) =>
        _log.Error(cause, "{Server} term unknown: cannot run and will not be restarted: {Why}", _server, cause.Message);

    private ILoggingAdapter At(LogIndex index) => _log.WithContext("Index", index.Value);

    private static string NameOf(ServerId? id) => id?.Value ?? "nobody";
}
