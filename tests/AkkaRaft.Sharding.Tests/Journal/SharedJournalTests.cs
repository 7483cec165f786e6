using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Journal;
using AkkaRaft.Sharding.Wire;
using AkkaRaft.Testing;
using AkkaRaft.Wire;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Tests.Journal;

/// <summary>The shared journal, with the test standing in for both the groups and the storage.</summary>
public sealed class SharedJournalTests() : Akka.TestKit.Xunit2.TestKit(Settings)
{
    private static readonly Config Settings = ConfigurationFactory.ParseString(
        $$"""
        akka { loglevel = OFF, test.single-expect-default = 30s }
        storage { class = "{{typeof(Relay).AssemblyQualifiedName}}", plugin-dispatcher = "akka.actor.default-dispatcher" }
        """).WithFallback(Raft.DefaultConfig);

    private readonly List<(long Position, Proto.Batch Batch)> _disk = [];

    [Fact]
    public void Writes_that_arrive_during_a_sync_share_the_next_one_and_are_confirmed_only_after_it()
    {
        var (journal, groups) = (Open(), CreateTestProbe());
        journal.Tell(WriteOf("0", 1, groups));
        var first = ExpectMsg<WriteMessages>();

        foreach (var group in Enumerable.Range(1, 100))
        {
            journal.Tell(WriteOf($"{group}", 1, groups));
        }

        Confirm(first);
        var second = ExpectMsg<WriteMessages>();
        Assert.Equal(100, BatchOf(second).Records.Count);
        Assert.Single(groups.ReceiveN(2).OfType<WriteMessageSuccess>());
        groups.ExpectNoMsg(TimeSpan.Zero);

        Confirm(second);
        Assert.Equal(100, groups.ReceiveN(200).OfType<WriteMessageSuccess>().Count());
    }

    [Fact]
    public void A_failed_write_fails_all_waiting_groups_and_the_next_replay_reads_the_storage_again()
    {
        var (journal, groups) = (Open(), CreateTestProbe());
        journal.Tell(WriteOf("0", 1, groups));
        var write = ExpectMsg<WriteMessages>();
        journal.Tell(WriteOf("1", 1, groups));

        // The record has reached the disk, although the write has failed.
        _disk.Add((1, BatchOf(write)));
        journal.Tell(new WriteMessageFailure(RecordOf(write), new IOException("no space"), 1));
        Assert.Equal(2, groups.ReceiveN(4).OfType<WriteMessageFailure>().Count());

        journal.Tell(new ReplayMessages(1, long.MaxValue, long.MaxValue, "0", groups));
        journal.Tell(new ReplayMessages(1, long.MaxValue, long.MaxValue, "1", groups));
        Replay();
        groups.ExpectMsg<ReplayedMessage>();
        Assert.Equal(1, groups.ExpectMsg<RecoverySuccess>().HighestSequenceNr);
        Assert.Equal(0, groups.ExpectMsg<RecoverySuccess>().HighestSequenceNr);
    }

    [Fact]
    public void A_storage_that_has_lost_a_confirmed_record_fails_the_next_replay()
    {
        using var folder = new TemporaryFolder();
        using var directory = Lock(folder);
        var (journal, groups) = (Open(directory), CreateTestProbe());
        journal.Tell(WriteOf("0", 1, groups));
        Confirm(ExpectMsg<WriteMessages>());

        // The database fails over to a copy that lacks the record.
        journal.Tell(WriteOf("0", 2, groups));
        journal.Tell(new WriteMessageFailure(RecordOf(ExpectMsg<WriteMessages>()), new IOException("connection lost"), 1));
        groups.ReceiveN(4);
        journal.Tell(new ReplayMessages(1, long.MaxValue, long.MaxValue, "0", groups));
        Replay();

        var damage = Assert.IsType<DataDamagedException>(groups.ExpectMsg<ReplayMessagesFailure>().Cause);
        Assert.Equal("The journal ends at record 0, but records up to 1 were written.", damage.Message);
    }

    [Fact]
    public void A_journal_whose_actor_has_restarted_still_notices_a_lost_record()
    {
        using var folder = new TemporaryFolder();
        using var directory = Lock(folder);
        var (journal, groups) = (Open(directory), CreateTestProbe());
        journal.Tell(WriteOf("0", 1, groups));
        Confirm(ExpectMsg<WriteMessages>());
        groups.ReceiveN(2);

        // The actor throws at a record that it cannot serialize.
        journal.Tell(new WriteMessages([new AtomicWrite(new Persistent(new object(), 2, "0"))], groups, 1));
        journal.Tell(new ReplayMessages(1, long.MaxValue, long.MaxValue, "0", groups));
        Replay();

        Assert.IsType<DataDamagedException>(groups.ExpectMsg<ReplayMessagesFailure>().Cause);
    }

    [Fact]
    public void A_restarted_server_waits_for_the_write_of_its_former_actor()
    {
        var (journal, former, restarted) = (Open(), CreateTestProbe(), CreateTestProbe());
        journal.Tell(WriteOf("0", 1, former));
        var write = ExpectMsg<WriteMessages>();

        journal.Tell(new ReplayMessages(1, long.MaxValue, long.MaxValue, "0", restarted));
        journal.Tell(new CheckJournal());
        Assert.True(ExpectMsg<JournalChecked>().Waited > TimeSpan.Zero);
        restarted.ExpectNoMsg(TimeSpan.Zero);

        Confirm(write);
        restarted.ExpectMsg<ReplayedMessage>();
    }

    [Fact]
    public void An_idle_group_holds_back_nothing_and_a_removed_one_disappears_from_the_disk()
    {
        const int trimBytes = 512 * 1024;
        var serializer = new RaftMessageSerializer((ExtendedActorSystem)Sys);
        var streams = new GroupStreams();
        Write("idle", new byte[100]);
        Write("removed", new byte[100]);
        streams.Remove("removed");
        for (var round = 0; round < 2000; round++)
        {
            Write("busy", new byte[20_000]);
            if (round % 50 == 49)
            {
                var upTo = streams.HighestOf("busy") - 10;
                Write("busy", serializer.ToBinary(new JournalOwner("c", new ServerId("s")) { TrimmedUpTo = upTo }), "jo");
                streams.DeleteUpTo("busy", upTo);
            }

            Assert.InRange(streams.StoredBytes, 0, GroupStreams.SlackBytes + (4 << 20));
        }

        // The storage has yet to delete the last trimmed batches.
        var loaded = GroupStreams.Load([.. _disk.Where(batch => batch.Position > streams.TrimmedUpTo - 5)], streams.LastPosition);

        Assert.Equal(["busy", "idle"], loaded.Names.Order());
        Assert.Equal(streams.RecordsOf("busy"), loaded.RecordsOf("busy"));
        Assert.Single(loaded.RecordsOf("idle"));
        Assert.Equal(streams.LiveBytes, loaded.LiveBytes);

        void Write(string stream, byte[] data, string manifest = "je")
        {
            var before = streams.StoredBytes;
            var batch = streams.NextBatch([streams.Append(stream, streams.HighestOf(stream) + 1, manifest, data)], trimBytes);
            _disk.Add((streams.LastPosition, batch));
            Assert.InRange(before - streams.StoredBytes, long.MinValue, 2 * trimBytes);
        }
    }

    [Fact]
    public void A_stream_that_is_removed_and_begun_again_gets_none_of_its_former_records_back()
    {
        var streams = new GroupStreams();
        var unwritten = streams.Append("0", 1, "je", [1]);
        streams.Remove("0");
        var fresh = streams.Append("0", 1, "je", [2]);

        var batch = streams.NextBatch([unwritten, fresh], trimBytes: 0);

        Assert.Equal([2], Assert.Single(batch.Records).Data.ToByteArray());
        Assert.Equal(batch.Records, streams.RecordsOf("0"));
        Assert.Equal(fresh.SizeBytes, streams.LiveBytes);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_missing_batch_is_reported_as_damage(int missing)
    {
        var streams = new GroupStreams();
        for (var number = 1; number <= 3; number++)
        {
            _disk.Add((number, streams.NextBatch([streams.Append($"{number}", 1, "je", [0])], trimBytes: 0)));
        }

        Assert.Throws<DataDamagedException>(() => GroupStreams.Load([.. _disk.Where(batch => batch.Position != missing)], highest: 3));
    }

    private static WriteMessages WriteOf(string stream, long number, IActorRef group) =>
        new([new AtomicWrite(new Persistent(new TermAndVote(new Term(number), null), number, stream))], group, 1);

    private static IPersistentRepresentation RecordOf(WriteMessages write) =>
        ((IEnumerable<IPersistentRepresentation>)write.Messages.Single().Payload).Single();

    private static Proto.Batch BatchOf(WriteMessages write) => ((JournalBatch)RecordOf(write).Payload).Batch;

    private static void Confirm(WriteMessages write) => write.PersistentActor.Tell(new WriteMessageSuccess(RecordOf(write), 1));

    private static DataDirectory Lock(TemporaryFolder folder)
    {
        var owner = new DirectoryIdentity(ClusterFormat.Latest, "wallets", SharedJournal.PersistenceId);
        return DataDirectory.Lock(folder.Path, new RaftJournal("storage", Config.Empty, Config.Empty), owner, Assert.Fail);
    }

    private IActorRef Open(DataDirectory? directory = null)
    {
        Sys.EventStream.Subscribe(TestActor, typeof(IJournalRequest));
        var journal = Sys.ActorOf(Props.Create(() => new SharedJournal(ConfigurationFactory.ParseString("storage = storage"))));
        if (directory is not null)
        {
            journal.Tell(new UseDirectory(directory));
        }

        journal.Tell(new ListStreams());
        Replay();
        ExpectMsg<StreamList>();
        return journal;
    }

    private void Replay()
    {
        var journal = ExpectMsg<ReplayMessages>().PersistentActor;
        _disk.ForEach(batch => journal.Tell(new ReplayedMessage(new Persistent(new JournalBatch(batch.Batch), batch.Position))));
        journal.Tell(new RecoverySuccess(_disk.Count));
    }

    public sealed class Relay : UntypedActor
    {
        protected override void OnReceive(object message) => Context.System.EventStream.Publish(message);
    }
}
