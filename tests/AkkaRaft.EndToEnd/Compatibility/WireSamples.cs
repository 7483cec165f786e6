using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Messages;
using Google.Protobuf;

namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>
/// Messages whose bytes each release records. Their fields have different values, so that a swap shows. Add samples for new messages and
/// fields, but do not change or remove one, except for <see cref="RetiredFields"/>.
/// </summary>
public sealed class WireSamples : IDisposable
{
    private static readonly ServerId A = new("a");
    private static readonly ServerId B = new("b");
    private static readonly ServerId C = new("c");
    private static readonly Term Term = new(3);
    private static readonly Term Earlier = new(2);
    private static readonly LogIndex Index = new(7);
    private static readonly Command Command = new(17, "S", "hello"u8.ToArray());
    private static readonly RequestDiagnostics Diagnostics = new(A, Term, B, ["c"], TimeSpan.FromSeconds(2));

    private static readonly ClusterConfiguration Members = new(
        [A, B], [A], [C], [KeyValuePair.Create(A, "akka.tcp://app@127.0.0.1:1")], [C], [KeyValuePair.Create(A, 12L)])
    {
        History = 13,
        Founders = [A, C],
    };

    private static readonly SnapshotMetadata Snapshot = new(Index, Earlier, Members, 70_000, new string('a', 32));

    private static readonly EntryPayload[] Payloads =
    [
        NoOp.Instance, Command, new ConfigurationChange(Members), new OpenSession(TimeSpan.FromSeconds(30), new SessionId(11)),
        new SessionCommand(new SessionId(11), 5, 4, Command), new CloseSession(new SessionId(11)),
        new TimeEntry(TimedPart.StateMachine, TimeSpan.FromSeconds(1)),
        new SkipEntry(Index), new ActivateVersion(2), new CompareStates(),
    ];

    private static readonly LogEntry[] Entries = [.. Payloads.Select((payload, i) => new LogEntry(new LogIndex(8 + i), Term, payload))];

    private static readonly DateTime Time = new(2026, 12, 26, 12, 0, 0, DateTimeKind.Utc);

    private static readonly LogEntry[] TimedEntries =
    [
        new(new LogIndex(8), Term, FireTimer.Instance) { Time = Time },
        new(new LogIndex(9), Term, new TimeEntry(TimedPart.Sessions, TimeSpan.FromSeconds(2)) { Idle = TimeSpan.FromSeconds(1) }),
        new(new LogIndex(10), Term, new HandlerChange("mail", HandlerAction.Skip, 5)),
        new(new LogIndex(11), Term, new SkipEntry(Index) { Error = "System.Exception: no" }),
    ];

    private static readonly LogEntry[] LeaderEntries =
        [new(new LogIndex(8), Term, new NoOp { LeaderBuildId = 21 }) { LeaderApplied = Index }];
    private static readonly StateReport Report = new(A, B, 13, Index, new LogIndex(8), 2, WantsReply: false);

    private static readonly StateReport FailureReport = Report with
    {
        CommitIndex = new LogIndex(9),
        Term = Term,
        MarkId = 22,
        LastSkipped = new LogIndex(3),
        LeaderApplied = Index,
        LastIssued = new LogIndex(9),
    };

    private static readonly LogEntry[] Decisions =
    [
        new(new LogIndex(8), Term, new NoOp { LeaderBuildId = 21, LeaderMark = 22 }),
        new(new LogIndex(9), Term, new SkipEntry(Index) { Error = "System.Exception: no" }),
        new(new LogIndex(10), Term, new SkipEntry(Index) { Covers = "System.Exception" }),
        new(new LogIndex(11), Term, new CommandsLost(new LogIndex(3), Index) { IsAccepted = true }),
    ];

    private static readonly LogEntry[] Digests =
        [new(new LogIndex(8), Term, new DigestEntry(Index, Version: 4, "abc")), new(new LogIndex(9), Term, Resync.Instance)];

    private readonly ActorSystem _system =
        ActorSystem.Create("wire", ConfigurationFactory.ParseString("akka { loglevel = OFF, stdout-loglevel = OFF }").WithKeyValue());

    public WireSamples() => Raft.Prepare(_system);

    public static IReadOnlyDictionary<string, object> All { get; } = new Dictionary<string, object>
    {
        ["pre-vote"] = Peer(new PreVote(A, B, Term, Index, Earlier) { ToIncarnation = 5 }),
        ["pre-vote-reply"] = Peer(new PreVoteReply(A, B, Term, Earlier, Granted: true)),
        ["request-vote"] = Peer(new RequestVote(A, B, Term, Index, Earlier, LeadershipTransfer: true)),
        ["request-vote-reply"] = Peer(new RequestVoteReply(A, B, Term, Granted: true)),
        ["timeout-now"] = Peer(new TimeoutNow(A, B, Term)),
        ["frame-size"] = Peer(new TimeoutNow(A, B, Term)) with { FrameBytes = 128_000 },
        ["append-entries"] = Peer(new AppendEntries(A, B, Term, Index, Earlier, Entries, new LogIndex(6), 99)),
        ["append-entries-reply"] =
            Peer(new AppendEntriesReply(A, B, Term, 99, false, new LogIndex(1), Index, new LogIndex(5), Earlier) { Priority = 4 }),
        ["install-snapshot"] = Peer(new InstallSnapshot(A, B, Term, Snapshot, 65_536, "part"u8.ToArray(), 9)),
        ["install-snapshot-reply"] = Peer(new InstallSnapshotReply(A, B, Term, Index, 70_000, Installed: true, 9)),
        ["read-index"] = Peer(new ReadIndexRequest(A, B, Term, 12)),
        ["read-index-reply"] = Peer(new ReadIndexReply(A, B, Term, 12, Index)),
        ["start-announced"] = Peer(new StartAnnounced(A, B, Term, 21)),
        ["start-acknowledged"] = Peer(new StartAcknowledged(A, B, Term, 20, 21, new Promise(Earlier, Index))),
        ["join"] = Peer(new JoinRequest(A, B, Term, [A, B, C], [C], 5, Index)),
        ["join-reply"] = Peer(new JoinReply(A, B, Term, Members, Index)),
        ["state-report"] = new ReportMessage("app", Report with { WantsReply = true }),
        ["requests"] = new ClientMessage(
        [
            new ProposeRequest(new SessionCommand(new SessionId(11), 5, 4, Command)) { Id = 1, MaxAnswerBytes = 1000 },
            new QueryRequest(Command, Consistency.AtIndex(Index)) { Id = 2 },
            new QueryRequest(Command, Consistency.Stale(TimeSpan.FromSeconds(1))) { Id = 3 },
            new TransferRequest(B) { Id = 4, Token = "token" },
            new ChangeMembersRequest(
                [new AddMember(C, "h:1", 12, AsLearner: true), new PromoteMember(C), new RemoveMember(B), new UpdateMember(A, "h:2")],
                TimeSpan.FromSeconds(3)),
        ])
        {
            ClusterId = "app",
            Forwarding = new Forwarding("app", A, B),
        },
        ["answers"] = new Answers(
            A,
            Term,
            [
                new ResultAnswer(1, Index, new Payload(17, "S", "hello"u8.ToArray())) { OpenedSession = new SessionId(11) },
                new NoResultAnswer(2, Index, "too large"),
                new WaitingAnswer(4, TimeSpan.FromSeconds(30)),
                new FailureAnswer(5, new Rejection(Term, B, RejectionReason.Overloaded) { Detail = "very" }, "akka.tcp://app@h:1", [C]),
                new FailureAnswer(6, new UnknownOutcome(Term, null, IndeterminateReason.LeadershipLost), null, []),
            ]),
        ["answers-with-limit"] = new Answers(A, Term, [new NoResultAnswer(2, Index, "too large")], "app", 13) { MaxRequestBytes = 1000 },
        ["requests-under-load"] = new ClientMessage(new ProposeRequest(Command) { TimeLeft = TimeSpan.FromSeconds(4), IsUrgent = true })
        {
            Overdue = [1, 2],
            Shed = 3,
        },
        ["requests-canceled"] = new ClientMessage(
            new ProposeRequest(Command) { Timeout = TimeSpan.FromSeconds(5), GivesUpEarlyBy = TimeSpan.FromSeconds(3) })
        {
            Canceled = [2],
        },
        ["answers-under-load"] = new Answers(
            A,
            Term,
            [
                new LostAnswer(1),
                FailureAnswer.Rejected(Term, RejectionReason.Overloaded) with { IsShed = true, QueueDelay = TimeSpan.FromSeconds(1) },
            ]),
        ["get-status"] = new GetStatus(WithDigest: true) { Id = 7 },
        ["take-snapshot"] = new TakeSnapshotRequest(Index) { Id = 8 },
        ["form-cluster"] = new FormClusterRequest([C]) { Id = 9 },
        ["status"] = new StatusAnswer(7, new RaftStatus
        {
            ClusterId = "app",
            Server = A,
            Role = RaftRole.Leader,
            Term = Term,
            Leader = A,
            LastLogIndex = new LogIndex(9),
            CommitIndex = new LogIndex(8),
            LastApplied = Index,
            Members = [new RaftMember(A, "akka.tcp://app@h:1")],
            Membership = MembershipStatus.Voter,
            Problems = [new ServerProblem(ProblemKind.SnapshotsFail, "no room")],
        }),
        ["relayed"] = new Relayed("akka.tcp://app@h:1/user/raft", new GetStatus()) { Caller = "caller", CallerName = "name", Link = 1 },
        ["read-log"] = new ReadLogRequest(Index, new LogIndex(9)) { Id = 10 },
        ["list-state-machines"] = new ListStateMachines(),
        ["state-machines"] = new StateMachineList([new ListedStateMachine("bank", "/user/raft")]),
        ["take-backup"] = new TakeBackup(1),
        ["read-backup"] = new ReadBackup(1, 2, 3),
        ["drop-backup"] = new DropBackup(1),
        ["backup-taken"] = new BackupTaken(Index, Term),
        ["backup-part"] = new BackupPart("part"u8.ToArray(), new string('a', 64)),
        ["timed-entries"] = Peer(new AppendEntries(A, B, Term, Index, Earlier, TimedEntries, new LogIndex(6), 99)),
        ["failure-report"] = new ReportMessage("app", FailureReport),
        ["halt-report"] = new ReportMessage("app", Report with { IsBlocked = true }),
        ["divergence-report"] = new ReportMessage(
            "app", FailureReport with { LastAppliedTerm = Earlier, Divergence = new(new LogIndex(2), new LogIndex(6), new LogIndex(4)) }),
        ["digests"] = Peer(new AppendEntries(A, B, Term, Index, Earlier, Digests, new LogIndex(20), 99)
        {
            IsHashOrdered = true,
            LaterDigest = new(new LogIndex(17), new LogIndex(19)),
        }),
        ["vote-with-clock"] = Peer(new RequestVoteReply(A, B, Term, Granted: true) { Clock = DateTime.UnixEpoch }),
        ["decisions"] = Peer(new AppendEntries(A, B, Term, Index, Earlier, Decisions, new LogIndex(6), 99)
        {
            LeaderApplied = new(5),
            PrevLogHash = ulong.MaxValue,
        }),
        ["leader-entries"] = Peer(new AppendEntries(A, B, Term, Index, Earlier, LeaderEntries, new LogIndex(6), 99)),
        ["read-events"] = new ReadEvents(After: -1, MaxBytes: 1000) { Handler = "mail" },
        ["event-page"] = new EventPage([new StoredEvent(5, Index, Time, 13, Command)], Oldest: 2, Last: 6),
        ["read-entity-events"] = new ReadEvents(After: 3, MaxBytes: 1000) { Entity = "ann" },
        ["entity-event-page"] = new EventPage([], Oldest: 2, Last: 6) { ReadUpTo = 5 },
        ["event-page-with-history"] = new EventPage([], Oldest: 2, Last: 6) { History = 13 },
        ["propose-typed"] = new Raft.Propose(new Invite("ann")) { ClusterId = "app" },
        ["query-typed"] = new Raft.Query(new ListGuests()),
        ["committed"] = new Raft.Committed(Index, "done"),
        ["answered"] = new Raft.Answered(Index, 42L),
        ["rejected"] = new Raft.Rejected(RejectionReason.NotLeader, "no", Diagnostics),
        ["indeterminate"] = new Raft.Indeterminate(IndeterminateReason.LeadershipLost, "perhaps", Diagnostics),
        ["query-failed"] = new Raft.QueryFailed(RejectionReason.NotCaughtUp, "later", Diagnostics),
        ["propose-correlated"] = new Raft.Propose("text") { CorrelationId = -2 },
        ["committed-correlated"] = new Raft.Committed(Index, "done") { CorrelationId = 3 },
        ["rejected-correlated"] = new Raft.Rejected(RejectionReason.Overloaded, "no", Diagnostics) { CorrelationId = 0 },
        ["query-failed-correlated"] = new Raft.QueryFailed(null, "later", Diagnostics) { CorrelationId = 4 },
        ["store-request"] = new StoreRequest(new PutRequest { Key = ByteString.CopyFromUtf8("key"), Lease = 5 }, "token"),
        ["store-response"] = new StoreResponse(new Ok(), 6, TokenIsOld: true),
    };

    /// <summary>The name, the serializer's id, the manifest and the bytes of a sample.</summary>
    public string LineOf(string name) => LineOf(name, All[name]);

    public string LineOf(string name, object message)
    {
        var serializer = _system.Serialization.FindSerializerFor(message);
        var bytes = Convert.ToHexStringLower(serializer.ToBinary(message));
        return $"{name} {serializer.Identifier} {Serialization.ManifestFor(serializer, message)} {bytes}";
    }

    public object Read(string line) => line.Split(' ') is [_, var id, var manifest, var bytes]
        ? _system.Serialization.Deserialize(Convert.FromHexString(bytes), int.Parse(id), manifest)
        : throw new FormatException($"'{line}' is not a name, a serializer, a manifest and bytes.");

    public void Dispose() => _system.Dispose();

    private static PeerMessage Peer(RaftMessage message) =>
        PeerMessage.Of("app", message) with { History = 13, Incarnation = 14, Start = 15 };
}
