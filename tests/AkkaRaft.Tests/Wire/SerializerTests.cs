using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Wire;

/// <summary>What AkkaRaft writes to the wire and to journals, message by message.</summary>
public sealed class SerializerTests : IDisposable
{
    private static readonly ServerId Node1 = new("node1");
    private static readonly ServerId Node2 = new("node2");
    private static readonly Payload SomePayload = new(17, "S", Encoding.UTF8.GetBytes("hello"));
    private static readonly Command SomeCommand = new(17, "S", Encoding.UTF8.GetBytes("hello"));

    private static readonly SnapshotMetadata SomeSnapshot = new(
        new LogIndex(7),
        new Term(2),
        new ClusterConfiguration(
            [Node1, Node2],
            [Node1],
            [new ServerId("node3"), new ServerId("node4")],
            [KeyValuePair.Create(Node1, "akka.tcp://r@127.0.0.1:1")],
            [new ServerId("node4")],
            [KeyValuePair.Create(Node1, 12L), KeyValuePair.Create(Node2, long.MaxValue / 2)]),
        70_000,
        new string('a', 32));

    private readonly ActorSystem _system = ActorSystem.Create("serializer-spec", Raft.DefaultConfig);
    private readonly RaftMessageSerializer _serializer;

    public SerializerTests() => _serializer = new RaftMessageSerializer((ExtendedActorSystem)_system);

    public static TheoryData<string, object> Messages => new()
    {
        { "p", Peer(new PreVote(Node1, Node2, new Term(3), new LogIndex(7), new Term(2))) },
        { "p", Peer(new RequestVote(Node1, Node2, new Term(3), new LogIndex(7), new Term(2), false)) with { IsUnheard = true } },
        { "p", Peer(new TimeoutNow(Node1, Node2, new Term(3))) with { FrameBytes = 128_000 } },
        { "p", Peer(new PreVoteReply(Node1, Node2, new Term(3), new Term(2), true)) },
        { "p", Peer(new RequestVote(Node1, Node2, new Term(3), new LogIndex(7), new Term(2), true)) },
        { "p", Peer(new RequestVoteReply(Node1, Node2, new Term(3), true)) },
        { "p", Peer(new AppendEntries(Node1, Node2, new Term(3), new LogIndex(7), new Term(2), [], new LogIndex(6), 99)) },
        {
            "p",
            Peer(new AppendEntriesReply(
                Node1, Node2, new Term(3), 99, false, new LogIndex(1), new LogIndex(7), new LogIndex(5), new Term(1)))
        },
        { "p", Peer(new PreVote(Node1, Node2, new Term(3), new LogIndex(7), new Term(2)) { ToIncarnation = 5 }) },
        { "p", Peer(new RequestVote(Node1, Node2, new Term(3), new LogIndex(7), new Term(2), false) { ToIncarnation = 5 }) },
        { "p", Peer(new AppendEntries(Node1, Node2, new Term(3), default, default, [], default, 9) { Initial = SomeSnapshot.Configuration }) },
        {
            "p",
            Peer(new AppendEntriesReply(Node1, Node2, new Term(3), 9, true, new LogIndex(1), default, default, default) { Priority = -1 })
        },
        { "p", Peer(new InstallSnapshotReply(Node1, Node2, new Term(3), new LogIndex(7), 70_000, true, 9)) },
        { "p", Peer(new TimeoutNow(Node1, Node2, new Term(3))) },
        { "p", Peer(new ReadIndexRequest(Node1, Node2, new Term(3), 12)) },
        { "p", Peer(new ReadIndexReply(Node1, Node2, new Term(3), 12, new LogIndex(7))) },
        { "p", Peer(new RequestVoteReply(Node1, Node2, new Term(3), true)) with { Incarnation = long.MaxValue / 2, History = 7 } },
        { "p", Peer(new JoinReply(Node1, Node2, new Term(3), SomeSnapshot.Configuration, new LogIndex(7))) with { Start = 5 } },
        { "jo", new JournalOwner("kv", Node1) },
        { "jo", new JournalOwner("kv", Node1) { Incarnation = 5, TrimmedUpTo = 80 } },
        { "js", new SnapshotRecorded(SomeSnapshot, true) },
        { "jt", new TermAndVote(new Term(3), null) },
        { "jt", new TermAndVote(new Term(3), Node2, History: 7) },
    };

    public void Dispose() => _system.Terminate().Wait(TimeSpan.FromSeconds(30));

    [Theory]
    [MemberData(nameof(Messages))]
    public void A_message_comes_back_as_it_was(string manifest, object message)
    {
        Assert.Equal(manifest, _serializer.Manifest(message));
        var read = RoundTrip(message);
        if (message is PeerMessage { Message: AppendEntries append })
        {
            AssertSame(append, Assert.IsType<AppendEntries>(Assert.IsAssignableFrom<PeerMessage>(read).Message));
        }
        else
        {
            Assert.Equal(message, read);
        }
    }

    [Fact]
    public void Entries_come_back_with_their_payloads_of_each_kind()
    {
        var configuration = SomeSnapshot.Configuration;
        LogEntry[] entries =
        [
            new(new LogIndex(8), new Term(2), NoOp.Instance),
            new(new LogIndex(9), new Term(3), SomeCommand),
            new(new LogIndex(10), new Term(3), new ConfigurationChange(configuration)),
            new(new LogIndex(11), new Term(3), new OpenSession(TimeSpan.FromSeconds(30), new SessionId(11))),
            new(new LogIndex(12), new Term(3), new SessionCommand(new SessionId(11), 4, 3, SomeCommand)),
            new(new LogIndex(13), new Term(3), new CloseSession(new SessionId(11))),
            new(new LogIndex(14), new Term(3), new TimeEntry(TimedPart.StateMachine, TimeSpan.FromMilliseconds(500.5))),
            new(new LogIndex(15), new Term(3), new TimeEntry(TimedPart.Sessions, TimeSpan.FromSeconds(2)) { Idle = new(7) }),
            new(new LogIndex(16), new Term(3), FireTimer.Instance) { Time = DateTime.UnixEpoch },
            new(new LogIndex(17), new Term(3), new HandlerChange("mail", HandlerAction.Advance, 5)),
            new(new LogIndex(18), new Term(3), new SkipEntry(new LogIndex(9)) { Error = "System.Exception: no" }),
        ];
        var append = new AppendEntries(Node1, Node2, new Term(3), new LogIndex(7), new Term(2), entries, new LogIndex(6), 99);

        AssertSame(append, (AppendEntries)((PeerMessage)RoundTrip(Peer(append))).Message);
        Assert.Equal(entries, ((EntriesAppended)RoundTrip(new EntriesAppended(entries))).Entries);
        Assert.Equal(configuration, ((Bootstrapped)RoundTrip(new Bootstrapped(configuration))).Configuration);
    }

    [Fact]
    public void A_request_for_a_status_comes_back()
    {
        var request = new GetStatus(WithDigest: true) { Id = 7, IsUnheard = true };

        Assert.Equal(request, RoundTrip(request));
    }

    [Fact]
    public void A_request_for_a_snapshot_comes_back()
    {
        var request = new TakeSnapshotRequest(new LogIndex(12)) { Id = 7, Token = "secret" };

        Assert.Equal(request, RoundTrip(request));
    }

    [Fact]
    public void A_request_to_form_a_cluster_comes_back()
    {
        var read = Assert.IsType<FormClusterRequest>(RoundTrip(new FormClusterRequest([Node2]) { Id = 7 }));

        Assert.Equal([Node2], read.Absent);
        Assert.Equal(7, read.Id);
    }

    [Fact]
    public void A_request_to_join_comes_back()
    {
        var request = new JoinRequest(Node1, Node2, new Term(3), [Node1, Node2], [Node2], 5, new LogIndex(7))
        {
            NeedsOrder = true,
            HasOrder = true,
        };

        var read = Assert.IsType<JoinRequest>(Assert.IsAssignableFrom<PeerMessage>(RoundTrip(Peer(request))).Message);

        Assert.True(read is { NeedsOrder: true, HasOrder: true });
        Assert.Equal((request.Members, request.Absent), (read.Members, read.Absent), (one, other) =>
            one.Members.SequenceEqual(other.Members) && one.Absent.SequenceEqual(other.Absent));
        Assert.Equal(request with { Members = read.Members, Absent = read.Absent }, read);
    }

    [Fact]
    public void A_part_of_an_entry_comes_back()
    {
        var entry = new LogEntry(new LogIndex(8), new Term(3), new Command(1, "put", new byte[] { 1, 2, 3, 4 }));
        var append = new AppendEntries(Node1, Node2, new Term(3), new LogIndex(7), new Term(2), [], default, 9)
        {
            Part = EntryPart.Of(entry, offset: 1, maxBytes: 2),
            Position = 70_000,
        };

        var read = Assert.IsType<AppendEntries>(Assert.IsAssignableFrom<PeerMessage>(RoundTrip(Peer(append))).Message);

        Assert.Empty(read.Entries);
        Assert.Equal(append with { Entries = read.Entries }, read);
    }

    [Fact]
    public void A_part_of_a_snapshot_comes_back()
    {
        var install = new InstallSnapshot(Node1, Node2, new Term(3), SomeSnapshot, 65_536, new byte[] { 1, 2, 3 }, 9);

        var read = Assert.IsType<InstallSnapshot>(Assert.IsAssignableFrom<PeerMessage>(RoundTrip(Peer(install))).Message);

        Assert.Equal("p", _serializer.Manifest(Peer(install)));
        Assert.Equal(install.Data.ToArray(), read.Data.ToArray());
        Assert.Equal(install with { Data = read.Data }, read);
    }

    [Fact]
    public void A_trace_parent_comes_back_and_an_invalid_one_is_ignored()
    {
        const string trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
        var append = Peer(new AppendEntries(Node1, Node2, new Term(3), new LogIndex(7), new Term(2), [], new LogIndex(6), 99));

        Assert.Equal(trace, ((PeerMessage)RoundTrip(append with { TraceParent = trace })).TraceParent);
        Assert.Null(((PeerMessage)RoundTrip(append with { TraceParent = "00-unknown" })).TraceParent);
        Assert.Equal(trace, TraceOf(trace));
        Assert.Null(TraceOf(null));
        Assert.Null(TraceOf(new string('0', 100_000)));

        string? TraceOf(string? written) =>
            ((ProposeRequest)InBatch(new ProposeRequest(SomeCommand) { TraceParent = written })).TraceParent;
    }

    [Fact]
    public void Clients_requests_come_back_and_say_who_forwarded_them()
    {
        var forwarding = new Forwarding("kv", Node1, Node2);
        ClientRequest[] requests =
        [
            new ProposeRequest(SomeCommand) { Id = 1, MaxAnswerBytes = 9 },
            new ProposeRequest(new OpenSession(TimeSpan.FromMinutes(1))),
            new ProposeRequest(new SessionCommand(new SessionId(7), 3, 2, SomeCommand)),
            new ProposeRequest(SomeCommand) { RetriedIn = new Term(4), IsFromHandler = true },
            new ProposeRequest(new CloseSession(new SessionId(7))),
            new QueryRequest(SomeCommand) { Id = 2 },
            new QueryRequest(Query: null),
            new TransferRequest(Node2),
            new TransferRequest(Target: null),
        ];

        var read = Assert.IsType<ClientMessage>(RoundTrip(new ClientMessage(requests) { Forwarding = forwarding, ClusterId = "kv" }));

        Assert.Equal((forwarding, "kv"), (read.Forwarding, read.ClusterId));
        Assert.Equal(requests, read.Requests);
        Assert.Null(Assert.IsType<ClientMessage>(RoundTrip(new ClientMessage(requests))).Forwarding);
    }

    [Fact]
    public void The_consistency_of_a_query_survives_a_round_trip()
    {
        Consistency[] all =
        [
            Consistency.Linearizable, Consistency.LinearizableLocal, Consistency.Stale(TimeSpan.FromMilliseconds(200)),
            Consistency.AtIndex(new LogIndex(42)), Consistency.Local,
        ];

        Assert.All(all, consistency => Assert.Equal(
            consistency,
            Assert.IsType<QueryRequest>(InBatch(new QueryRequest(SomeCommand, consistency))).Consistency));
    }

    [Fact]
    public void What_operators_ask_for_comes_back()
    {
        MemberChange[] changes =
        [
            new AddMember(Node1, "akka.tcp://r@127.0.0.1:1", 12, AsLearner: true), new PromoteMember(Node1), new RemoveMember(Node2),
            new UpdateMember(Node2, "akka.tcp://r@127.0.0.1:2"),
        ];

        var read = Assert.IsType<ChangeMembersRequest>(InBatch(new ChangeMembersRequest(changes, TimeSpan.FromSeconds(3))));

        Assert.Equal(TimeSpan.FromSeconds(3), read.ProbeTime);
        Assert.Equal(changes, read.Changes);
    }

    [Fact]
    public void Answers_of_each_kind_come_back()
    {
        Answer[] items =
        [
            new ResultAnswer(1, new LogIndex(8), SomePayload),
            new ResultAnswer(2, new LogIndex(9), null),
            new NoResultAnswer(3, new LogIndex(10), "too large"),
            new NoResultAnswer(6, new LogIndex(10), "nothing came") { TimedOut = true },
            new WaitingAnswer(7, TimeSpan.FromSeconds(30)),
            new ResultAnswer(8, new LogIndex(11), null) { OpenedSession = new SessionId(1234) },
        ];
        var rejected = new FailureAnswer(
            4, new Rejection(new Term(3), Node2, RejectionReason.Overloaded) { Detail = "very" }, "akka.tcp://r@127.0.0.1:1", [Node1]);
        var indeterminate = new FailureAnswer(5, new UnknownOutcome(new Term(3), null, IndeterminateReason.LeadershipLost), null, []);

        var read = Assert.IsType<Answers>(RoundTrip(new Answers(Node1, new Term(3), [.. items, rejected, indeterminate])));

        Assert.Equal((Node1, new Term(3)), (read.Server, read.Term));
        Assert.Equal(items, read.Items.Take(6));
        AssertSame(rejected, Assert.IsType<FailureAnswer>(read.Items[6]));
        AssertSame(indeterminate, Assert.IsType<FailureAnswer>(read.Items[7]));
    }

    [Fact]
    public void A_status_comes_back()
    {
        var status = new RaftStatus
        {
            ClusterId = "kv",
            Server = Node1,
            Role = RaftRole.Leader,
            Term = new Term(3),
            LastLogIndex = new LogIndex(9),
            CommitIndex = new LogIndex(8),
            LastApplied = new LogIndex(7),
            PendingWrites = 2,
            UnappliedEntries = 3,
            UnappliedBytes = 400,
            Leader = Node1,
            Members = [new RaftMember(Node1, "akka.tcp://r@127.0.0.1:1")],
            UnresponsiveMembers = [Node2],
            LostMembers = [Node2],
            Address = "akka.tcp://app@h:1",
            ConnectionFailures = ["cannot connect to h:2: the name is unknown"],
            DroppedMessages = 4,
            Digest = "abc",
            DigestIndex = new LogIndex(7),
            DownReason = "permanently",
            LastFailure = "of old",
            Learners = [Node2],
            Membership = MembershipStatus.Joining,
            Formation = new FormationStatus([Node1], [Node2], [Node1, Node2], [new HistoryFound(Node2, 7, SomeSnapshot.Configuration)])
            {
                NeedsOperator = true,
                DataDirectory = "/data",
                Backup = "/backup",
            },
            MembersWithoutData = [Node2],
            OtherHistories = [new HistoryFound(Node2, 8, SomeSnapshot.Configuration)],
            IsChangingMembers = true,
            Incarnation = 8,
            IsWaitingToJoin = true,
            IsRestored = true,
            SnapshotFailures = 2,
            PendingTimers = 21,
            LastEventPosition = 22,
            EventHandlers = [new EventHandlerStatus("mail", 3, 19) { FailedPosition = 4, Error = "no" }],
            Problems = [new ServerProblem(ProblemKind.SnapshotsFail, "no room")],
            SnapshotIndex = new LogIndex(5),
            IsDiskFull = true,
            FreeDiskBytes = 12,
            SnapshotSizeBytes = 13,
            SnapshotWrittenBytes = 0,
            Progress = [new MemberStatus(Node2, new LogIndex(4), new LogIndex(5), TimeSpan.FromSeconds(1))
            {
                Installing = SomeSnapshot, InstalledBytes = 6,
            }],
        };

        var read = Assert.IsType<StatusAnswer>(RoundTrip(new StatusAnswer(6, status)));

        Assert.Equal(6, read.Id);
        Assert.Equal(status.Members, read.Status.Members);
        Assert.Equal(status.UnresponsiveMembers, read.Status.UnresponsiveMembers);
        Assert.Equal(status.LostMembers, read.Status.LostMembers);
        Assert.Equal(status.ConnectionFailures, read.Status.ConnectionFailures);
        Assert.Equal(status.Learners, read.Status.Learners);
        Assert.Equal(status.Progress, read.Status.Progress);
        Assert.Equal(status.MembersWithoutData, read.Status.MembersWithoutData);
        Assert.Equal(status.OtherHistories, read.Status.OtherHistories);
        Assert.Equal(status.Problems, read.Status.Problems);
        Assert.Equal(status.EventHandlers, read.Status.EventHandlers);
        var rest = status with
        {
            EventHandlers = read.Status.EventHandlers,
            Problems = read.Status.Problems,
            Members = read.Status.Members,
            UnresponsiveMembers = read.Status.UnresponsiveMembers,
            LostMembers = read.Status.LostMembers,
            ConnectionFailures = read.Status.ConnectionFailures,
            Learners = read.Status.Learners,
            Progress = read.Status.Progress,
            MembersWithoutData = read.Status.MembersWithoutData,
            OtherHistories = read.Status.OtherHistories,
        };
        Assert.Equal(rest, read.Status);
    }

    [Fact]
    public void The_bytes_of_a_vote_and_of_a_journal_record_stay_as_they_are()
    {
        var vote = Peer(new RequestVote(Node1, Node2, new Term(3), new LogIndex(7), new Term(2), false));
        var entries = new EntriesAppended([new LogEntry(new LogIndex(8), new Term(3), SomeCommand)]);

        Assert.Equal("0a026b7612056e6f6465311a056e6f64653220033003" + "7a04" + "0807" + "1002", Hex(vote));
        Assert.Equal("0803" + "1008" + "1a10" + "0803" + "1a0c" + "0811" + "120153" + "1a0568656c6c6f" + "2ce3c44b", Hex(entries));
    }

    [Fact]
    public void A_system_that_runs_a_server_uses_it_for_all_of_AkkaRafts_types()
    {
        Raft.Prepare(_system);

        Assert.IsType<RaftMessageSerializer>(
            _system.Serialization.FindSerializerFor(Peer(new RequestVoteReply(Node1, Node2, new Term(1), true))));
        Assert.IsType<RaftMessageSerializer>(_system.Serialization.FindSerializerFor(new TermAndVote(new Term(1), null)));
    }

    [Fact]
    public void A_command_type_without_its_own_serializer_is_refused_unless_json_is_allowed()
    {
        var strict = new PayloadCodec(_system, allowJson: false);
        var trusting = new PayloadCodec(_system, allowJson: true);

        Assert.Contains("serialization-bindings", Assert.Throws<SerializationException>(() => strict.Encode(new Unregistered(3))).Message);
        var payload = trusting.EncodeResult(new Unregistered(3), request: null);
        Assert.Equal(new Unregistered(3), trusting.Decode(payload));
        Assert.Throws<SerializationException>(() => strict.Decode(payload));
        Assert.Equal("hello", strict.Decode(strict.EncodeResult("hello", request: null)));
    }

    private static PeerMessage Peer(RaftMessage message) => PeerMessage.Of("kv", message);

    private static void AssertSame(AppendEntries expected, AppendEntries actual)
    {
        Assert.Equal(expected.Entries, actual.Entries);
        Assert.Equal(expected with { Entries = actual.Entries }, actual);
    }

    private static void AssertSame(FailureAnswer expected, FailureAnswer actual)
    {
        Assert.Equal(expected.UnresponsiveMembers, actual.UnresponsiveMembers);
        Assert.Equal(expected with { UnresponsiveMembers = actual.UnresponsiveMembers }, actual);
    }

    private ClientRequest InBatch(ClientRequest request) => Assert.Single(((ClientMessage)RoundTrip(new ClientMessage(request))).Requests);

    private object RoundTrip(object message) => _serializer.FromBinary(_serializer.ToBinary(message), _serializer.Manifest(message));

    private string Hex(object message) => Convert.ToHexStringLower(_serializer.ToBinary(message));
}

/// <summary>A user's type that nobody has bound to a serializer.</summary>
public sealed record Unregistered(int Number);
