using System.Collections.Concurrent;
using System.Data.Common;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Pattern;
using Akka.Persistence;
using Akka.Persistence.Sql.Config;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Testing;
using AkkaRaft.Wire;
using LinqToDB;
using LinqToDB.Interceptors;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using Proto = AkkaRaft.Wire.Proto;

namespace AkkaRaft.Tests.Journal;

/// <summary>What the server relies on when Akka.Persistence.Sql writes, trims and replays a SQLite journal.</summary>
[Trait("Lane", "ci")]
public sealed class SqlitePluginTests : Akka.TestKit.Xunit2.TestKit
{
    private const string Id = "node1";

    // SQLITE_STMTSTATUS_REPREPARE and SQLITE_STMTSTATUS_RUN.
    private const int RecompilationsCounter = 5;
    private const int RunsCounter = 6;

    private readonly SqliteRaftJournal _sqlite;
    private readonly ConcurrentBag<Thread> _connectingThreads;
    private readonly ConcurrentBag<string> _statements;
    private readonly IActorRef _journal;

    public SqlitePluginTests()
        : this(SqliteRaftJournal.In(Directory.CreateTempSubdirectory("akkaraft-journal-").FullName), [], [])
    {
    }

    private SqlitePluginTests(SqliteRaftJournal sqlite, ConcurrentBag<Thread> connectingThreads, ConcurrentBag<string> statements)
        : base(SetupOf(sqlite, new ThreadRecorder(connectingThreads), new StatementRecorder(statements)))
    {
        _sqlite = sqlite;
        _connectingThreads = connectingThreads;
        _statements = statements;
        Prepare();
        _journal = Persistence.Instance.Apply(Sys).JournalFor(RaftJournal.SqlPlugin);
    }

    private string Database => _sqlite.Files!.Location;

    private string ConnectionString => $"Data Source={Database};Pooling=False";

    [Fact]
    public void Writes_and_trims_take_turns_on_one_thread_so_that_neither_sleeps_on_the_lock()
    {
        Write(1);
        var deleter = CreateTestProbe();
        for (var number = 2; number <= 20; number++)
        {
            _journal.Tell(new DeleteMessagesTo(Id, number - 1, deleter));
            Write(number);
            deleter.ExpectMsg<DeleteMessagesSuccess>();
        }

        Assert.False(Assert.Single(_connectingThreads.Distinct()).IsThreadPoolThread);
        Assert.Equal(2L, Execute("SELECT count(*) FROM journal"));
    }

    [Fact]
    public void The_text_of_a_single_insert_is_built_only_once()
    {
        Write(1, 2, 3);

        var inserts = _statements.Where(text => text.StartsWith("INSERT", StringComparison.Ordinal)).ToList();
        Assert.Equal(3, inserts.Count);
        Assert.All(inserts, text => Assert.Same(inserts[0], text));
    }

    [Fact]
    public void The_statements_of_a_write_are_compiled_only_once()
    {
        // The pool must keep this handle, so no test in this project may call SqliteConnection.ClearAllPools.
        var handle = InPool(connection => connection.Handle!);
        handle.enable_sqlite3_next_stmt(true);

        Write(1, 2, 3);
        WriteTogether(4, 5);
        WriteTogether(6, 7);

        // These are the INSERT of two rows, that of one row, and the query for the end mark.
        var statements = PreparedStatementsTests.StatementsOf(handle);
        Assert.Equal([2, 3, 5], statements.Select(each => raw.sqlite3_stmt_status(each, RunsCounter, resetFlg: 0)).Order());
        Assert.All(statements, each => Assert.Equal(0, raw.sqlite3_stmt_status(each, RecompilationsCounter, resetFlg: 0)));

        _sqlite.Files!.ClosePool();
        Assert.All(statements, each => Assert.True(each.IsClosed));
    }

    [Fact]
    public void A_connection_that_the_journal_has_used_before_syncs_even_if_it_was_left_unsafe()
    {
        Write(1);
        Assert.Equal(0L, InPool(connection => SqliteFile.Scalar(connection, "PRAGMA synchronous=OFF; PRAGMA synchronous")));

        Write(2);

        Assert.Equal(2L, InPool(connection => SqliteFile.Scalar(connection, "PRAGMA synchronous")));
    }

    [Fact]
    public void A_record_that_cannot_be_serialized_fails_its_batch_and_leaves_no_gap()
    {
        var unwritable = new StoredEntries(new LogIndex(2), count: 1, sizeBytes: 1, () => throw new InsufficientMemoryException());
        var second = new AtomicWrite(new Persistent(new EntriesAppended(unwritable), 2, Id));

        _journal.Tell(new WriteMessages([WriteOf(1), second, WriteOf(3)], TestActor, actorInstanceId: 1));

        Assert.IsType<InsufficientMemoryException>(ExpectMsg<WriteMessagesFailed>().Cause);
        Assert.Equal(0L, Execute("SELECT count(*) FROM journal"));
    }

    [Fact]
    public void A_batch_of_several_statements_is_one_transaction()
    {
        Write(1);
        Execute("CREATE TRIGGER quota BEFORE INSERT ON journal WHEN new.sequence_number = 150 BEGIN SELECT raise(ABORT, 'quota'); END");

        _journal.Tell(new WriteMessages([.. Enumerable.Range(2, 200).Select(number => WriteOf(number))], TestActor, actorInstanceId: 1));

        ExpectMsg<WriteMessagesFailed>();
        Assert.Equal(1L, Execute("SELECT count(*) FROM journal"));
        Assert.Equal(1, EndMark.Read(SqliteFile.EndMarkOf(Database)));
    }

    [Fact]
    public void The_highest_number_survives_the_deletion_of_all_records()
    {
        Write(1, 2, 3);
        _journal.Tell(new DeleteMessagesTo(Id, long.MaxValue, TestActor));
        ExpectMsg<DeleteMessagesSuccess>();

        Replay();

        Assert.Equal(3, ExpectMsg<RecoverySuccess>().HighestSequenceNr);
    }

    [Theory]
    [InlineData("cart")]
    [InlineData("order")]
    public void A_file_with_events_of_another_actor_is_refused_until_they_are_moved(string actor)
    {
        Write(1, 2);
        AddEventOf(actor);

        Assert.Contains($"the persistent actor '{actor}'", Assert.Throws<RaftJournalException>(Prepare).Message);

        Execute($"DELETE FROM journal WHERE persistence_id <> '{Id}'");
        Prepare();
    }

    [Fact]
    public void Later_events_of_other_actors_do_not_hide_lost_records()
    {
        Write(1, 2, 3);
        Execute("DELETE FROM journal WHERE sequence_number = 3");
        AddEventOf("cart");

        Assert.Contains("it ends at row 2, but rows up to 3 were written", Assert.Throws<DataDamagedException>(Prepare).Message);
    }

    [Fact]
    public void A_file_with_another_plugin_or_table_is_refused()
    {
        Write(1);
        RefuseShared("""carts.connection-string = "Host=db1" """);
        RefuseShared("""carts.connection-string = "Data Source=db1;Default Timeout=99999999999" """);

        var carts = $"carts.connection-string = {HoconText.Quote($"Filename={Database}")}";
        Assert.Contains("the plugin carts", Assert.Throws<RaftJournalException>(() => RefuseShared(carts)).Message);
        var asUri = $"carts.connection-string = {HoconText.Quote($"Filename=file:{Database}?mode=rw")}";
        Assert.Contains("the plugin carts", Assert.Throws<RaftJournalException>(() => RefuseShared(asUri)).Message);
        var respelled = $"carts.connection-string = {HoconText.Quote($"Filename={Folders.Respelled(Database)}")}";
        Assert.Contains("the plugin carts", Assert.Throws<RaftJournalException>(() => RefuseShared(respelled)).Message);
        Execute("CREATE TABLE customers (name)");
        Assert.Contains("the table 'customers'", Assert.Throws<RaftJournalException>(Prepare).Message);

        void RefuseShared(string hocon) => _sqlite.Files!.RefuseShared(Id, _sqlite.Plugin, Sys.Settings.Config.WithFallback(hocon));
    }

    [Fact]
    public void The_applications_event_adapter_on_the_servers_plugin_is_refused()
    {
        var config = Sys.Settings.Config.WithFallback($"""{_sqlite.Plugin}.event-adapters.tagger = "Shop.Tagger, Shop" """);

        var failure = Assert.Throws<RaftJournalException>(() => _sqlite.Files!.RefuseShared(Id, _sqlite.Plugin, config));

        Assert.Contains("event-adapters.tagger", failure.Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Another_actor_cannot_write_through_the_servers_plugin(bool storesRaftReply)
    {
        // A reply has the same serializer as the server's records.
        object stored = storesRaftReply ? new Raft.Committed(new LogIndex(1), Result: null) : "an item";

        _journal.Tell(new WriteMessages([new AtomicWrite(new Persistent(stored, 1, "cart"))], TestActor, actorInstanceId: 1));

        Assert.Contains("akka-raft.journal-plugin-id", $"{ExpectMsg<WriteMessagesFailed>().Cause}");
        ExpectMsg<WriteMessageFailure>();
        Write(1);
        Assert.Equal(1L, Execute("SELECT count(*) FROM journal"));
    }

    [Fact]
    public void Maintenance_leaves_the_files_of_a_closed_journal_alone()
    {
        using var nextOwner = new SqliteConnection(ConnectionString);
        nextOwner.Open();
        SqliteFile.Scalar(nextOwner, $"CREATE TABLE large AS SELECT zeroblob({WriteAheadLog.KeptBytes + 100_000})");
        _sqlite.Files!.ClosePool();

        _sqlite.Files.Maintain();

        Assert.True(new FileInfo($"{Database}-wal").Length > WriteAheadLog.KeptBytes);
    }

    [Fact]
    public void No_zeroed_part_of_the_file_looks_like_another_user()
    {
        const int length = 64;
        Write(1, 2, 3, 4, 5, 6);
        _sqlite.Files!.ClosePool();
        var healthy = File.ReadAllBytes(Database);

        foreach (var offset in Enumerable.Range(0, healthy.Length / length).Select(part => part * length))
        {
            File.WriteAllBytes(Database, [.. healthy[..offset], .. new byte[length], .. healthy[(offset + length)..]]);
            SharedFileCheck.CheckContent(ConnectionString, Id);
        }
    }

    [Fact]
    public void Earlier_events_of_other_actors_do_not_hide_lost_records_if_the_end_mark_is_lost_too()
    {
        AddEventOf("cart");
        Write(1, 2, 3);
        Execute("DELETE FROM journal WHERE sequence_number = 3");
        File.Delete(SqliteFile.EndMarkOf(Database));

        Assert.Contains("4 rows were written to it, but it ends at row 3", Assert.Throws<DataDamagedException>(Prepare).Message);
    }

    [Fact]
    public void Records_that_vanish_while_the_journal_is_in_use_fail_the_next_replay()
    {
        Write(1, 2, 3);
        Execute("DELETE FROM journal WHERE sequence_number = 3");

        Replay();

        Assert.IsType<DataDamagedException>(ExpectMsg<ReplayMessagesFailure>().Cause);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("", true)]
    [InlineData("-wal", false)]
    [InlineData("-wal", true)]
    public void No_write_goes_into_a_file_that_was_deleted_or_replaced(string ending, bool isReplaced)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        Write(1);
        File.Move(Database + ending, $"{Database}.away");
        if (isReplaced)
        {
            File.Copy($"{Database}.away", Database + ending);
        }

        _journal.Tell(new WriteMessages([WriteOf(2)], TestActor, actorInstanceId: 1));

        Assert.Contains($"{Database}{ending} was deleted, moved or replaced", ExpectMsg<WriteMessagesFailed>().Cause.Message);
        Assert.Equal(1, EndMark.Read(SqliteFile.EndMarkOf(Database)));
    }

    [Fact]
    public void A_log_that_is_deleted_during_a_transaction_fails_it_and_closing_saves_the_earlier_writes()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        Write(1, 2);
        var files = (SqliteJournalFiles)_sqlite.Files!;
        using (var connection = new SqliteConnection(files.PooledConnectionString))
        {
            connection.Open();
            File.Delete($"{Database}-wal");

            Assert.Contains("-wal was deleted", Assert.ThrowsAny<IOException>(() => files.MarkEnd(connection)).Message);
        }

        files.ClosePool();
        Prepare();
        Assert.Equal(2L, Execute("SELECT count(*) FROM journal"));
    }

    [Fact]
    public void The_writes_in_a_deleted_log_are_saved_as_soon_as_that_is_noticed_so_that_a_kill_loses_none()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        Write(1, 2);
        File.Delete($"{Database}-wal");

        Assert.Contains("-wal was deleted", _sqlite.Files!.Maintain());

        // A kill would leave just this file.
        File.Copy(Database, $"{Database}.left");
        using var left = new SqliteConnection($"Data Source={Database}.left;Pooling=False");
        left.Open();
        Assert.Equal(2L, SqliteFile.Scalar(left, "SELECT count(*) FROM journal"));
    }

    [Fact]
    public void The_log_of_a_relative_link_in_a_linked_folder_is_where_SQLite_keeps_it()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        Write(1);
        var folder = Path.GetDirectoryName(Database)!;
        var real = Directory.CreateDirectory(Path.Combine(folder, "volume", "node")).FullName;
        File.CreateSymbolicLink(Path.Combine(real, "linked.db"), Path.Combine("..", "..", Path.GetFileName(Database)));
        var linked = Directory.CreateSymbolicLink(Path.Combine(folder, "node"), real).FullName;

        Assert.True(WriteAheadLog.HasFrames(WriteAheadLog.PathOf(Path.Combine(linked, "linked.db"))));
    }

    [Fact]
    public void A_pool_that_closes_its_idle_connections_does_not_make_the_log_look_deleted()
    {
        Write(1);
        using var pooled = new SqliteConnection(((SqliteJournalFiles)_sqlite.Files!).PooledConnectionString);

        SqliteConnection.ClearPool(pooled);

        Write(2);
    }

    [Fact]
    public void Failed_trims_do_not_fail_a_write()
    {
        Write(1, 2);
        Execute("CREATE TRIGGER kept BEFORE DELETE ON journal BEGIN SELECT raise(ABORT, 'kept'); END");
        for (var i = 0; i < 20; i++)
        {
            _journal.Tell(new DeleteMessagesTo(Id, 2, TestActor));
            ExpectMsg<DeleteMessagesFailure>();
        }

        Write(3);
    }

    [Theory]
    [InlineData("journal")]
    [InlineData("tags")]
    public void An_applications_own_table_of_the_same_name_is_refused_and_not_called_damaged(string table)
    {
        Execute($"DROP TABLE journal; DROP TABLE tags; CREATE TABLE {table} (day, amount)");

        Assert.Contains($"has a table '{table}' with other columns", Assert.Throws<RaftJournalException>(Prepare).Message);
    }

    [Fact]
    public void Later_writes_shrink_a_write_ahead_log_that_has_grown()
    {
        Write(1);
        Execute($"CREATE TABLE large AS SELECT zeroblob({WriteAheadLog.KeptBytes + 100_000})");
        Assert.True(new FileInfo($"{Database}-wal").Length > WriteAheadLog.KeptBytes);

        Write(2, 3);

        Assert.Equal(WriteAheadLog.KeptBytes, new FileInfo($"{Database}-wal").Length);
    }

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

        var cause = Assert.IsType<IllegalStateException>(FishForMessage<ReplayMessagesFailure>(_ => true).Cause);
        Assert.True(JournalAccess.IsDamage(cause), $"Akka has changed its message to: {cause.Message}");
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
        var newer = JournalRecord.Seal(new Proto.EntriesAppended { Format = 9, FirstIndex = 1, Entries = { new Proto.Entry() } });
        Execute($"UPDATE journal SET message = x'{Convert.ToHexString(newer)}'");

        Replay();

        Assert.Contains("format 9", Assert.IsType<SerializationException>(ExpectMsg<ReplayMessagesFailure>().Cause).Message);
    }

    protected override void AfterAll()
    {
        base.AfterAll();
        _sqlite.Files!.ClosePool();
        Directory.Delete(Path.GetDirectoryName(Database)!, recursive: true);
    }

    private static ActorSystemSetup SetupOf(SqliteRaftJournal journal, params IInterceptor[] recorders)
    {
        var connections = (MultiDataOptionsSetup)journal.SetupFor([]);
        connections.TryGetDataOptionsFor(journal.Plugin, out var options);
        connections.AddDataOptions(journal.Plugin, options!.UseInterceptors(recorders));

        // The first write of a process compiles the plugin. Next to other tests, that can exceed the breaker's usual timeout.
        var config = ConfigurationFactory
            .ParseString($"akka.test.single-expect-default = 90s, {journal.Plugin}.circuit-breaker.call-timeout = 1m")
            .WithFallback(journal.Settings).WithFallback(journal.Defaults).WithFallback(Raft.DefaultConfig);
        return BootstrapSetup.Create().WithConfig(config).And(connections);
    }

    private static AtomicWrite WriteOf(long number) => new(new Persistent(new EntriesAppended([EntryAt(number)]), number, Id));

    private static LogEntry EntryAt(long index) => new(new LogIndex(index), new Term(1), NoOp.Instance);

    private void Write(params long[] numbers)
    {
        foreach (var number in numbers)
        {
            _journal.Tell(new WriteMessages([WriteOf(number)], TestActor, actorInstanceId: 1));
            ExpectMsg<WriteMessagesSuccessful>();
            ExpectMsg<WriteMessageSuccess>();
        }
    }

    private void WriteTogether(params long[] numbers)
    {
        _journal.Tell(new WriteMessages([.. numbers.Select(WriteOf)], TestActor, actorInstanceId: 1));
        ExpectMsg<WriteMessagesSuccessful>();
        Assert.All(numbers, _ => ExpectMsg<WriteMessageSuccess>());
    }

    private T InPool<T>(Func<SqliteConnection, T> use)
    {
        using var connection = new SqliteConnection(((SqliteJournalFiles)_sqlite.Files!).PooledConnectionString);
        connection.Open();
        return use(connection);
    }

    private void Replay() => _journal.Tell(new ReplayMessages(1, long.MaxValue, long.MaxValue, Id, TestActor));

    private void Prepare() => _sqlite.Prepare(new ServerId(Id));

    private void AddEventOf(string actor) =>
        Execute($"INSERT INTO journal (created, deleted, persistence_id, sequence_number, message) VALUES (0, 0, '{actor}', 1, x'01')");

    private object? Execute(string statement)
    {
        using var connection = new SqliteConnection(ConnectionString);
        connection.Open();
        return SqliteFile.Scalar(connection, statement);
    }

    /// <summary><c>UseBeforeConnectionOpened</c> would replace the journal's own callback.</summary>
    private sealed class ThreadRecorder(ConcurrentBag<Thread> threads) : ConnectionInterceptor
    {
        public override Task ConnectionOpeningAsync(
            ConnectionEventData eventData, DbConnection connection, CancellationToken cancellationToken)
        {
            ConnectionOpening(eventData, connection);
            return Task.CompletedTask;
        }

        public override void ConnectionOpening(ConnectionEventData eventData, DbConnection connection) => threads.Add(Thread.CurrentThread);
    }

    private sealed class StatementRecorder(ConcurrentBag<string> statements) : CommandInterceptor
    {
        public override DbCommand CommandInitialized(CommandEventData eventData, DbCommand command)
        {
            statements.Add(command.CommandText);
            return command;
        }
    }
}
