using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.Wire;
using Proto = AkkaRaft.Wire.Proto;

namespace AkkaRaft.Tests.Wire;

/// <summary>Input that the serializer refuses.</summary>
public sealed class SerializerRefusalTests : IDisposable
{
    private static readonly ServerId Node1 = new("node1");
    private static readonly ServerId Node2 = new("node2");
    private static readonly SnapshotMetadata SomeSnapshot = new(
        new LogIndex(7), new Term(2), ClusterConfiguration.Of(Node1, Node2), 70_000, new string('a', 32));

    private readonly ActorSystem _system = ActorSystem.Create("serializer-refusal-spec", Raft.DefaultConfig);
    private readonly RaftMessageSerializer _serializer;

    public SerializerRefusalTests() => _serializer = new RaftMessageSerializer((ExtendedActorSystem)_system);

    public void Dispose() => _system.Terminate().Wait(TimeSpan.FromSeconds(30));

    [Fact]
    public void Numbers_that_no_server_sends_are_refused()
    {
        var twoBytes = new LogEntry(new LogIndex(1), new Term(1), new Command(1, "", new byte[2]));
        RaftMessage[] messages =
        [
            new PreVote(Node1, Node2, new Term(-1), default, default),
            new PreVote(Node1, Node2, default, new LogIndex(-1), default),
            new RequestVote(Node1, Node2, default, default, new Term(-1), false),
            new RequestVote(Node1, Node2, default, default, default, false) { ToIncarnation = -1 },
            new AppendEntries(Node1, Node2, default, new LogIndex(-1), default, [], default, 0),
            new AppendEntries(Node1, Node2, default, new LogIndex(long.MaxValue), default, [], default, 0),
            new AppendEntries(Node1, Node2, default, default, default, [], new LogIndex(-1), 0),
            new AppendEntries(Node1, Node2, default, default, default, [], default, -1),
            new AppendEntries(
                Node1, Node2, default, default, default, [new LogEntry(new LogIndex(1), new Term(-1), NoOp.Instance)], default, 0),
            new AppendEntries(Node1, Node2, default, default, default, [], default, 0) { Part = new(twoBytes, Offset: -1, TotalBytes: 9) },
            new AppendEntries(Node1, Node2, default, default, default, [], default, 0) { Part = new(twoBytes, Offset: 8, TotalBytes: 9) },
            new AppendEntries(Node1, Node2, default, default, default, [twoBytes], default, 0) { Part = new(twoBytes, 0, TotalBytes: 9) },
            new AppendEntriesReply(Node1, Node2, default, 0, true, new LogIndex(-1), default, default, default),
            new AppendEntriesReply(Node1, Node2, default, 0, false, default, new LogIndex(-1), default, default),
            new InstallSnapshot(Node1, Node2, default, SomeSnapshot, -1, default, 0),
            new InstallSnapshot(Node1, Node2, default, SomeSnapshot with { SizeBytes = -1 }, 0, default, 0),
            new InstallSnapshot(Node1, Node2, default, SomeSnapshot with { Checksum = "ab" }, 0, default, 0),
            new InstallSnapshot(Node1, Node2, default, SomeSnapshot, SomeSnapshot.SizeBytes - 1, new byte[2], 0),
            new InstallSnapshotReply(Node1, Node2, default, default, -1, false, 0),
            new ReadIndexRequest(Node1, Node2, default, -1),
            new ReadIndexReply(Node1, Node2, default, 0, new LogIndex(-1)),
        ];
        foreach (var message in messages)
        {
            Assert.Throws<SerializationException>(() => RoundTrip(Peer(message)));
        }

        var timeless = new LogEntry(new LogIndex(1), new Term(1), new TimeEntry(TimedPart.StateMachine, TimeSpan.FromTicks(-1)));
        Assert.Throws<SerializationException>(
            () => RoundTrip(Peer(new AppendEntries(Node1, Node2, default, default, default, [timeless], default, 0))));
    }

    [Fact]
    public void The_same_messages_with_numbers_in_range_are_accepted()
    {
        var time = new LogEntry(new LogIndex(1), new Term(1), new TimeEntry(TimedPart.StateMachine, TimeSpan.Zero));
        RaftMessage[] messages =
        [
            new PreVote(Node1, Node2, default, default, default),
            new RequestVote(Node1, Node2, default, default, default, false),
            new AppendEntries(Node1, Node2, default, default, default, [], default, 0),
            new AppendEntries(Node1, Node2, default, default, default, [new LogEntry(new LogIndex(1), default, NoOp.Instance)], default, 0),
            new AppendEntries(Node1, Node2, default, default, default, [time], default, 0),
            new AppendEntriesReply(Node1, Node2, default, 0, true, default, default, default, default),
            new AppendEntriesReply(Node1, Node2, default, 0, false, default, default, default, default),
            new InstallSnapshot(Node1, Node2, default, SomeSnapshot, 0, default, 0),
            new InstallSnapshot(Node1, Node2, default, SomeSnapshot, SomeSnapshot.SizeBytes - 2, new byte[2], 0),
            new InstallSnapshotReply(Node1, Node2, default, default, 0, false, 0),
            new ReadIndexRequest(Node1, Node2, default, 0),
            new ReadIndexReply(Node1, Node2, default, 0, default),
        ];

        Assert.All(messages, message => Assert.IsAssignableFrom<PeerMessage>(RoundTrip(Peer(message))));
    }

    [Fact]
    public void A_configuration_that_contradicts_itself_is_refused()
    {
        var bytes = JournalRecord.Seal(new Proto.Bootstrapped
        {
            Format = ClusterFormat.Base,
            Configuration = new Proto.Configuration { Voters = { "node1" }, Learners = { "node1" } },
        });

        Assert.Contains("is invalid", Assert.Throws<SerializationException>(() => _serializer.FromBinary(bytes, "jb")).Message);
    }

    [Fact]
    public void An_unknown_manifest_is_refused_and_so_is_garbage()
    {
        Assert.Contains("'zz'", Assert.Throws<SerializationException>(() => _serializer.FromBinary([], "zz")).Message);
        Assert.Throws<SerializationException>(() => _serializer.FromBinary([0xff, 0xff, 0xff], "p"));
        Assert.Throws<SerializationException>(() => _serializer.FromBinary([], "p"));
        Assert.Throws<SerializationException>(() => _serializer.ToBinary("no message"));
    }

    [Fact]
    public void A_journal_record_with_any_bit_flipped_is_refused()
    {
        var record = _serializer.ToBinary(new EntriesAppended([new LogEntry(new LogIndex(8), new Term(2), new Command(17, "S", "hello"u8.ToArray()))]));
        for (var bit = 0; bit < 8 * record.Length; bit++)
        {
            byte[] damaged = [.. record];
            damaged[bit / 8] ^= (byte)(1 << (bit % 8));

            Assert.Contains("damaged", Assert.Throws<DataDamagedException>(() => _serializer.FromBinary(damaged, "je")).Message);
        }
    }

    [Fact]
    public void A_journal_record_that_is_cut_short_is_refused()
    {
        var record = _serializer.ToBinary(new TermAndVote(new Term(3), Node2));
        for (var length = 0; length < record.Length; length++)
        {
            Assert.Throws<DataDamagedException>(() => _serializer.FromBinary(record[..length], "jt"));
        }
    }

    [Fact]
    public void A_journal_record_of_an_earlier_format_is_left_to_the_migration()
    {
        var record = JournalRecord.Seal(new Proto.TermAndVote { Format = ClusterFormat.Base - 1, CurrentTerm = 5 });

        Assert.IsType<FormerRecord>(_serializer.FromBinary(record, "jt"));
    }

    [Fact]
    public void A_journal_record_of_a_later_format_is_refused()
    {
        var record = JournalRecord.Seal(new Proto.TermAndVote { Format = ClusterFormat.Latest + 1, CurrentTerm = 5 });

        var refusal = Assert.Throws<SerializationException>(() => _serializer.FromBinary(record, "jt"));

        Assert.Contains("Start the version that wrote it", refusal.Message);
    }

    private static PeerMessage Peer(RaftMessage message) => PeerMessage.Of("kv", message);

    private object RoundTrip(object message) => _serializer.FromBinary(_serializer.ToBinary(message), _serializer.Manifest(message));
}
