using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Pattern;
using Akka.Persistence;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Wire;
using Microsoft.Data.Sqlite;
using Proto = AkkaRaft.Wire.Proto;

namespace AkkaRaft.Tests.Journal;

/// <summary>What the server relies on when Akka.Persistence.Sql replays a SQLite journal.</summary>
public sealed class SqliteReplayTests : Akka.TestKit.Xunit2.TestKit
{
    private const string Id = "node1";

    private readonly DirectoryInfo _folder;
    private readonly IActorRef _journal;

    public SqliteReplayTests()
        : this(Directory.CreateTempSubdirectory("akkaraft-journal-"))
    {
    }

    private SqliteReplayTests(DirectoryInfo folder)
        : base(ConfigOf(new SqliteRaftJournal($"Data Source={SqliteFile.PathIn(folder.FullName)};Pooling=False")))
    {
        _folder = folder;
        SqliteFile.Prepare(ConnectionString, Id);
        _journal = Persistence.Instance.Apply(Sys).JournalFor(RaftJournal.SqlPlugin);
    }

    private string ConnectionString => $"Data Source={SqliteFile.PathIn(_folder.FullName)};Pooling=False";

    [Fact]
    public void A_row_that_the_plugin_has_marked_as_deleted_counts_but_is_not_replayed()
    {
        Write(1, 2, 3);
        Execute("UPDATE journal SET deleted = 1 WHERE sequence_number <> 2");

        Replay();

        var replayed = Assert.IsType<EntriesAppended>(ExpectMsg<ReplayedMessage>().Persistent.Payload);
        Assert.Equal(EntryAt(2), Assert.Single(replayed.Entries));
        Assert.Equal(3, ExpectMsg<RecoverySuccess>().HighestSequenceNr);
    }

    [Fact]
    public void Two_writers_in_turn_fail_the_replay()
    {
        // Akka.Persistence.Sql 1.5.73 stores an id of its own instance, and not the record's WriterGuid. So writers are processes.
        Write(1, 2, 3);
        Execute("UPDATE journal SET writer_uuid = 'another process' WHERE sequence_number = 2");

        Replay();

        Assert.IsType<IllegalStateException>(FishForMessage<ReplayMessagesFailure>(_ => true).Cause);
    }

    [Fact]
    public void A_damaged_record_fails_the_replay()
    {
        Write(1);
        Execute("UPDATE journal SET message = zeroblob(length(message))");

        Replay();

        Assert.IsType<DataDamagedException>(ExpectMsg<ReplayMessagesFailure>().Cause);
    }

    [Fact]
    public void A_record_in_a_newer_format_fails_the_replay()
    {
        Write(1);
        var newer = JournalRecord.Seal(new Proto.EntriesAppended { Format = 2, FirstIndex = 1, Entries = { new Proto.Entry() } });
        Execute($"UPDATE journal SET message = x'{Convert.ToHexString(newer)}'");

        Replay();

        Assert.Contains("format 2", Assert.IsType<SerializationException>(ExpectMsg<ReplayMessagesFailure>().Cause).Message);
    }

    protected override void AfterAll()
    {
        base.AfterAll();
        _folder.Delete(recursive: true);
    }

    private static Config ConfigOf(RaftJournal journal) => ConfigurationFactory.ParseString("akka.test.single-expect-default = 30s")
        .WithFallback(journal.Settings).WithFallback(journal.Defaults).WithFallback(Raft.DefaultConfig);

    private static LogEntry EntryAt(long index) => new(new LogIndex(index), new Term(1), NoOp.Instance);

    private void Write(params long[] numbers)
    {
        foreach (var number in numbers)
        {
            var record = new Persistent(new EntriesAppended([EntryAt(number)]), number, Id, writerGuid: "writer");
            _journal.Tell(new WriteMessages([new AtomicWrite(record)], TestActor, actorInstanceId: 1));
            ExpectMsg<WriteMessagesSuccessful>();
            ExpectMsg<WriteMessageSuccess>();
        }
    }

    private void Replay() => _journal.Tell(new ReplayMessages(1, long.MaxValue, long.MaxValue, Id, TestActor));

    private void Execute(string statement)
    {
        using var connection = new SqliteConnection(ConnectionString);
        connection.Open();
        SqliteFile.Scalar(connection, statement);
    }
}
