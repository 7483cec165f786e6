using Akka.Event;
using AkkaRaft.Core;

namespace AkkaRaft.Server;

/// <summary>
/// Every line that a server logs: one vocabulary, always with the server's name and its term. Loggers that keep fields get them by the
/// names in the templates, and the cluster's besides.
/// </summary>
internal sealed class RaftServerLogger(ILoggingAdapter log, string clusterId, ServerId server)
{
    private readonly ILoggingAdapter _log = log.WithContext("Cluster", clusterId);
    private readonly string _server = server.Value;

    public void Starting(Term term, LogIndex last, ServerId? votedFor, SnapshotMetadata? snapshot) =>
        _log.Info(
            "{Server} term {Term}: continues from its journal: last index {Index}, vote for {VotedFor}, {Snapshot}",
            _server,
            term.Value,
            last.Value,
            NameOf(votedFor),
            snapshot?.ToString() ?? "no snapshot");

    public void FellBack(Term term, string fault, SnapshotMetadata snapshot) =>
        At(snapshot.LastIncludedIndex).Warning(
            "{Server} term {Term}: takes {Snapshot} and the entries behind it, as {Fault}", _server, term.Value, snapshot, fault);

    public void SnapshotTaken(Term term, SnapshotMetadata snapshot, TimeSpan took) =>
        At(snapshot.LastIncludedIndex).Info(
            "{Server} term {Term}: took {Snapshot} in {Milliseconds} ms", _server, term.Value, snapshot, (long)took.TotalMilliseconds);

    public void SnapshotFailed(Term term, string why) =>
        _log.Warning("{Server} term {Term}: no snapshot was taken: {Why}", _server, term.Value, why);

    public void CannotSnapshot(Term term) =>
        _log.Info("{Server} term {Term}: keeps its whole log, as its state machine has no snapshots", _server, term.Value);

    public void SnapshotReceived(Term term, SnapshotMetadata snapshot, ServerId? leader) =>
        At(snapshot.LastIncludedIndex).Info(
            "{Server} term {Term}: received {Snapshot} from {Leader}", _server, term.Value, snapshot, NameOf(leader));

    public void ChunkFailed(Term term, string why, long count) =>
        _log.Warning("{Server} term {Term}: {Why} ({Count} such failures so far)", _server, term.Value, why, count);

    public void SnapshotsNotDeleted(Term term, string why) =>
        _log.Warning("{Server} term {Term}: could not delete snapshots that are needed no more: {Why}", _server, term.Value, why);

    public void NotTrimmed(Term term, long upTo, Exception cause) =>
        _log.Warning(
            "{Server} term {Term}: could not trim the journal up to record {Record}: {Why}", _server, term.Value, upTo, cause.Message);

    public void RoleChanged(RaftRole role, Term term, ServerId? leader) =>
        _log.Info("{Server} term {Term}: is {Role}, leader {Leader}", _server, term.Value, role, NameOf(leader));

    public void LosesLeader(Term term, ServerId leader) =>
        _log.Info("{Server} term {Term}: its connection with the leader {Leader} has ended", _server, term.Value, leader);

    public void StartsWithoutData(Term term, IReadOnlyList<RaftMember> members) =>
        _log.Info(
            members.Count == 0
                ? "{Server} term {Term}: is new, without data"
                : "{Server} term {Term}: is new, without data; asking {Members} whether the cluster exists",
            _server,
            term.Value,
            string.Join(", ", members.Select(member => member.Id)));

    public void WaitsToBeAdded(Term term) =>
        _log.Info("{Server} term {Term}: waits until it is added to a cluster (akkaraft member add)", _server, term.Value);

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
            "{Server} term {Term}: {Other} belongs to another history of this cluster, {OtherHistory}, and this server to {History}. They refuse"
                + " each other's messages and keep their data. " + Diagnostics.FormationWords.OtherHistoryAdvice,
            _server,
            term.Value,
            other.Member,
            other.History.ToString("x"),
            history.ToString("x"));

    public void Finds(string servers) => log.Info("{0} term unknown: finds {1}", server, servers);

    public void RefusedMemberChange(Term term, string why) =>
        _log.Warning("{Server} term {Term}: refused a change of members: {Why}", _server, term.Value, why);

    public void DiskSpaceChanged(Term term, bool isFull, string details) =>
        _log.Warning(
            isFull
                ? "{Server} term {Term}: takes no entries, as its disk is full: {Details}"
                : "{Server} term {Term}: takes entries again: {Details}",
            _server,
            term.Value,
            details);

    public void DiskStaysFull(string details) =>
        _log.Warning("{Server} term unknown: is not started again before its disk has room: {Details}", _server, details);

    public void StopsOnPurpose(Term term) =>
        _log.Info("{Server} term {Term}: is told to stop, and transfers leadership first if it leads", _server, term.Value);

    public void StopsUnfinished(Term term, int writes, TimeSpan waited) =>
        _log.Warning(
            "{Server} term {Term}: stops with {Writes} writes that its journal has not confirmed within {Milliseconds} ms;"
                + " nothing was promised about them",
            _server,
            term.Value,
            writes,
            (long)waited.TotalMilliseconds);

    public void HeartbeatsLate(Term term, int count, TimeSpan longest, TimeSpan collecting) =>
        _log.Warning(
            "{Server} term {Term}: sent {Count} heartbeats late, by up to {Milliseconds} ms, as its own process stood still"
                + " ({Collecting} ms of that to collect garbage): give it more of a processor,"
                + " or raise akka-raft.election-timeout-min and -max on all servers",
            _server,
            term.Value,
            count,
            (long)longest.TotalMilliseconds,
            (long)collecting.TotalMilliseconds);

    /// <param name="term">The server's term.</param>
    /// <param name="peer">Another server.</param>
    /// <param name="silence">For how long it has not responded; null once it responds again.</param>
    public void Responds(Term term, ServerId peer, TimeSpan? silence)
    {
        if (silence is { } time)
        {
            _log.Warning("{Server} term {Term}: {Peer} has not responded for {Seconds} s", _server, term.Value, peer, (long)time.TotalSeconds);
        }
        else
        {
            _log.Info("{Server} term {Term}: {Peer} responds again", _server, term.Value, peer);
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
        _log.Error(cause, "{Server} term {Term}: {What}: {Why}", _server, term.Value, what, FailureWords.Of(cause));

    public void UsesRules(Term term, int version) =>
        _log.Info("{Server} term {Term}: version {Rules} of the state machine's rules is active", _server, term.Value, version);

    public void RestartsIn(TimeSpan backoff, string why) =>
        _log.Warning(
            "{Server} term unknown: is down ({Why}) and starts again from its journal in {Milliseconds} ms",
            _server,
            why,
            (long)backoff.TotalMilliseconds);

    public void Refused(Exception cause) =>
        _log.Error(cause, "{Server} term unknown: cannot run and is not started again: {Why}", _server, cause.Message);

    /// <summary>For lines about one entry of the log.</summary>
    private ILoggingAdapter At(LogIndex index) => _log.WithContext("Index", index.Value);

    private static string NameOf(ServerId? id) => id?.Value ?? "nobody";
}
