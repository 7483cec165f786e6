using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Diagnostics;

/// <summary>All log messages of a server. Structured loggers also receive the cluster id as a field.</summary>
internal sealed class RaftServerLogger(BoundedLog log, RaftSettings settings, LogLevel routine)
{
    private const string Prefix = "{Server} term {Term}: ";

    private readonly BoundedLog _log = log.WithContext("Cluster", settings.ClusterId);

    /// <summary>The server's name in log lines. The state machines of a host share the server id, so a named one adds its name.</summary>
    private readonly string _server = settings.Name is { } name ? $"{name}/{settings.ServerId}" : settings.ServerId.Value;

    private ClusterConfiguration? _members;

    /// <summary>Akka fixes a logger's level when it creates the logger.</summary>
    public bool IsDebugEnabled => _log.IsDebugEnabled;

    public void Starting(Term term, LogIndex last, ServerId? votedFor, SnapshotMetadata? snapshot) => Info(
        term,
        "recovered from its journal: last index {Index}, voted for {VotedFor}, {Snapshot}",
        last.Value,
        NameOf(votedFor),
        snapshot?.ToString() ?? "no snapshot");

    public void FellBack(Term term, string error, SnapshotMetadata snapshot) =>
        At(snapshot.LastIncludedIndex).Warning(
            "{Server} term {Term}: falling back to {Snapshot} and the entries after it: {Error}", _server, term.Value, snapshot, error);

    public void SnapshotTaken(Term term, SnapshotMetadata snapshot, TimeSpan took) =>
        Info(At(snapshot.LastIncludedIndex), term, "took {Snapshot} in {Milliseconds} ms", snapshot, Milliseconds(took));

    public void SnapshotFailed(Term term, string why) => Warning(term, "no snapshot was taken: {Why}", why);

    public void CannotSnapshot(Term term) => Info(term, "keeping the whole log: the state machine does not support snapshots");

    public void SnapshotReceived(Term term, SnapshotMetadata snapshot, ServerId? leader) =>
        Info(At(snapshot.LastIncludedIndex), term, "received {Snapshot} from {Leader}", snapshot, NameOf(leader));

    public void ChunkFailed(Term term, string why, long count) => Warning(term, "{Why} ({Count} such failures so far)", why, count);

    public void SnapshotsNotDeleted(Term term, string why) =>
        Warning(term, "could not delete snapshots that are no longer needed: {Why}", why);

    public void RoleChanged(RaftRole role, Term term, ServerId? leader) => Info(term, "is {Role}, leader {Leader}", role, NameOf(leader));

    /// <summary>Only <see cref="DecisionLog"/> calls this, which limits the rate.</summary>
    public void Decided(Term term, string decision) => _log.Debug(Prefix + "{Decision}", WithPrefix(term, [decision]));

    public void Overloaded(Term term) =>
        Warning(term, "is overloaded: requests arrive faster than it can serve them, so some are rejected");

    /// <summary>Logs the end at the level of the start, so that no filter hides only one of them.</summary>
    public void OverloadEnded(Term term, long rejected, TimeSpan duration) => Warning(
        term, "is no longer overloaded: {Count} requests were rejected in {Seconds} s", rejected, Math.Ceiling(duration.TotalSeconds));

    public void LosesLeader(Term term, ServerId leader) => Info(term, "lost the connection to the leader {Leader}", leader);

    public void StartsWithoutData(Term term, IReadOnlyList<RaftMember> members) => Info(
        term,
        members.Count == 0 ? "has an empty journal" : "has an empty journal; asking {Members} whether the cluster exists",
        string.Join(", ", members.Select(member => member.Id)));

    public void WaitsToBeAdded(Term term) =>
        Info(term, "waiting to be added to a cluster. {Advice}", FormationText.HowToAdd(settings.ServerId, settings.Members));

    public void WaitsForMembers(Term term, IReadOnlyList<ServerId> members, TimeSpan limit) => Info(
        term,
        "waiting up to {Seconds} s for {Members} before the first election, because a silent member may have later writes."
            + " The wait is extended if a voter reports a later log",
        Math.Ceiling(limit.TotalSeconds),
        string.Join(", ", members));

    public void Waits(Term term, FormationStatus formation)
    {
        var what = FormationText.Of(settings.ServerId, formation, settings.Members);
        if (formation.NeedsOperator)
        {
            Warning(term, "{What}", what);
        }
        else
        {
            Info(term, "{What}", what);
        }
    }

    public void Joined(Term term, ClusterConfiguration configuration, long history) =>
        Info(term, "joined the cluster: history {History}, initial members {Members}", history.ToString("x"), configuration);

    /// <summary>Logs a change of the members. The leader makes some by itself, such as the readmission of a member without data.</summary>
    public void MembersIfChanged(Term term, ClusterConfiguration members)
    {
        if (ReferenceEquals(members, _members))
        {
            return;
        }

        // A snapshot brings a new object with the same members.
        if (_members is { Voters.IsEmpty: false } && $"{members}" != $"{_members}")
        {
            Info(term, "the members have changed: {Members}", members);
        }

        _members = members;
    }

    public void OtherHistory(Term term, HistoryFound other, long history) =>
        _log.Error(
            "{Server} term {Term}: {Other} belongs to history {OtherHistory} of this cluster, but this server belongs to {History}."
                + " They refuse each other's messages and keep their data. " + FormationText.OtherHistoryAdvice,
            _server,
            term.Value,
            other.Member,
            other.History.ToString("x"),
            history.ToString("x"));

    public void Finds(ServerId server, string address) => log.Info("{0} term unknown: discovered {1} at {2}", _server, server, address);

    public void RefusedMemberChange(Term term, string why) => Warning(term, "refused a membership change: {Why}", why);

    public void DiskSpaceChanged(Term term, bool isFull, string details) =>
        Warning(term, isFull ? "refusing entries because its disk is full: {Details}" : "accepting entries again: {Details}", details);

    public void DiskStaysFull(string details) =>
        _log.Warning("{Server} term unknown: waiting for free disk space before restarting: {Details}", _server, details);

    public void ProblemBegan(Term term, ServerProblem problem) => Warning(term, "{Kind}: {Problem}", problem.Kind, problem.Description);

    public void ProblemEnded(Term term, ProblemKind kind) => Info(term, "the problem {Kind} has ended", kind);

    public void StopsOnPurpose(Term term) => Info(term, "stopping gracefully");

    public void StopsUnwritten(Term term, int writes, TimeSpan waited) => Warning(
        term,
        "stopping with {Writes} journal writes still pending after {Milliseconds} ms;"
            + " this server did not acknowledge them",
        writes,
        Milliseconds(waited));

    public void StopsUnapplied(Term term, LogIndex entry, TimeSpan waited) => Warning(
        term,
        "stopping although entry {Entry} is still not applied after {Milliseconds} ms; this server will apply it after its next start",
        entry,
        Milliseconds(waited));

    public void HeartbeatsLate(Term term, int count, TimeSpan longest, TimeSpan collecting) => Warning(
        term,
        "sent {Count} heartbeats late, by up to {Milliseconds} ms, because the process was paused"
            + " ({Collecting} ms of that in garbage collection): give it more CPU,"
            + " or raise akka-raft.election-timeout-min and -max on all servers",
        count,
        Milliseconds(longest),
        Milliseconds(collecting));

    public void Responds(Term term, ServerId peer, TimeSpan? silence)
    {
        if (silence is { } time)
        {
            Warning(term, "{Peer} has not responded for {Seconds} s", peer, (long)time.TotalSeconds);
        }
        else
        {
            Info(term, "{Peer} is responding again", peer);
        }
    }

    public void Dropped(Term term, string why, long count) => Warning(term, "dropped a message {Why} ({Count} so far)", why, count);

    public void BareMessage(Type type, ActorPath sender, string advice, long count) => _log.Warning(
        "{Server} term unknown: rejected a {Type} from {Sender} ({Count} so far). {Advice}", _server, type.Name, sender, count, advice);

    public void Stops(Term term, string why, Exception? cause) =>
        _log.Error(cause ?? new InvalidOperationException(why), "{Server} term {Term}: stops: {Why}", _server, term.Value, why);

    public void StateMachineHalted(Term term, StateMachineFailure failure, Exception? cause) =>
        At(failure.Index).Error(cause, "{Server} term {Term}: {Failure}", _server, term.Value, failure.ToString());

    /// <summary>
    /// Logs a failed command. The subject by which repeats are counted names no group, because the same bug fails in all groups of a
    /// region.
    /// </summary>
    public void CommandFailed(Term term, EntryFailure failure) => At(failure.Index).About(settings.ServerId.Value).Error(
        failure.Cause,
        "{Server} term {Term}: the command at entry {Entry} failed and was skipped: {Error}",
        _server,
        term.Value,
        failure.Index.Value,
        failure.Description);

    public void HandlerFailed(Term term, string handler, long position, Exception cause) => _log.About(handler).Warning(
        cause, "{Server} term {Term}: the event handler {Handler} failed at event {Position}", _server, term.Value, handler, position);

    public void TakesLeadersState(Term term, LogIndex failedAt, LogIndex snapshot) => _log.Warning(
        "{Server} term {Term}: the state differs from the digest at entry {Index}; replacing it with the leader's state at entry {Snapshot}",
        _server, term.Value, failedAt.Value, snapshot.Value);

    public void StopsWithoutSnapshot(Term term, LogIndex snapshot) => _log.Warning(
        "{Server} term {Term}: stopping before the last snapshot is written. The next start replays the entries after {Index}, and halts"
        + " if its code gives them other results",
        _server, term.Value, snapshot.Value);

    public void ComparisonFailed(Term term, string what, Exception cause) =>
        _log.Error(cause, "{Server} term {Term}: {What}: {Why}", _server, term.Value, what, FailureText.Of(cause));

    public void StateWouldChange(Term term, string problem) =>
        _log.Warning("{Server} term {Term}: {Problem}", _server, term.Value, problem);

    public void UsesVersion(Term term, int version) => Info(term, "version {Version} of the state machine is active", version);

    public void RestartsIn(TimeSpan backoff, string why) => _log.Warning(
        "{Server} term unknown: is down ({Why}); restarting from its journal in {Milliseconds} ms", _server, why, Milliseconds(backoff));

    public void Crashed(Exception cause)
    {
        // These are logged as the reason why the server cannot run.
        if (cause is not (DataDamagedException or UnsupportedVersionException))
        {
            _log.Error(cause, "{Server} term unknown: an actor has failed: {Why}", _server, FailureText.Of(cause));
        }
    }

    public void Refused(Exception cause) =>
        _log.Error(cause, "{Server} term unknown: cannot run and will not be restarted: {Why}", _server, cause.Message);

    private void Info(Term term, string template, params object[] fields) => Info(_log, term, template, fields);

    private void Info(BoundedLog target, Term term, string template, params object[] fields) =>
        target.Log(routine, Prefix + template, WithPrefix(term, fields));

    private void Warning(Term term, string template, params object[] fields) => _log.Warning(Prefix + template, WithPrefix(term, fields));

    private object[] WithPrefix(Term term, object[] fields) => [_server, term.Value, .. fields];

    private static long Milliseconds(TimeSpan time) => (long)time.TotalMilliseconds;

    private BoundedLog At(LogIndex index) => _log.WithContext("Index", index.Value);

    private static string NameOf(ServerId? id) => id?.Value ?? "nobody";
}
