using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using AkkaRaft.Persistence.Client;
using AkkaRaft.Persistence.Store;
using AkkaRaft.Persistence.Tests.Harness;
using AkkaRaft.Testing;
using Google.Protobuf;
using Inbox = AkkaRaft.Persistence.Tests.Harness.Inbox;

namespace AkkaRaft.Persistence.Tests.Plugins;

/// <summary>What these plugins promise beyond Akka's contract.</summary>
[Trait("Lane", "ci")]
[Collection(nameof(OnRaft))]
public sealed class PluginTests(OnRaft host)
{
    private readonly ActorSystem _system = host.System;
    private readonly string _id = Events.NewId();

    private StoreClient Store => RaftPersistence.Get(_system).For(RaftPersistence.JournalId).Store;

    [Fact]
    public async Task The_second_writer_of_a_number_fails_and_stops()
    {
        var older = await Writer.WithAsync(_system, _id, "one");
        var newer = await Writer.StartAsync(_system, _id);
        await older.PersistAsync("of the older");

        var conflict = await Assert.ThrowsAsync<WriteConflictException>(() => newer.PersistAsync("of the newer"));

        Assert.Equal((_id, 2, 2), (conflict.PersistenceId, conflict.SequenceNr, conflict.HighestSequenceNr));
        Assert.Matches($"The writer [0-9a-f-]{{36}} cannot store number 2 of '{_id}'.* from the writer [0-9a-f-]{{36}}", conflict.Message);
        await newer.StopsAsync();
        Assert.Equal(["one", "of the older"], await Writer.RecoverAsync(_system, _id));
    }

    [Fact]
    public async Task The_rest_of_a_split_batch_does_not_continue_the_events_of_another_writer()
    {
        await Writer.WithAsync(_system, _id, "of the winner");
        var large = new byte[StoreLimits.PageBytes];

        await Assert.ThrowsAsync<WriteConflictException>(() => WriteAsync((1, large), (2, large)));

        Assert.Equal(["of the winner"], await Writer.RecoverAsync(_system, _id));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_duplicate_or_a_gap_is_a_conflict_even_from_the_same_writer(long number)
    {
        await WriteAsync((1, "one"));

        await Assert.ThrowsAsync<WriteConflictException>(() => WriteAsync((number, "wrong")));
    }

    [Fact]
    public async Task A_write_that_commits_after_the_next_recovery_stops_the_new_actor()
    {
        var restarted = await Writer.WithAsync(_system, _id, "one");
        var payload = new Proto.Payload { SerializerId = 9001, Manifest = "note", Data = ByteString.CopyFromUtf8("late") };
        var late = new Proto.Write { PersistenceId = _id, Writer = "old", First = 2, Last = 2 };
        late.Events.Add(new Proto.Event { SequenceNr = 2, Payload = payload });

        await RaftPersistence.Get(_system).For(RaftPersistence.JournalId).Writes.WriteAsync(late);

        await Assert.ThrowsAsync<WriteConflictException>(() => restarted.PersistAsync("two"));
        Assert.Equal(["one", new Note("late")], await Writer.RecoverAsync(_system, _id));
    }

    [Fact]
    public async Task A_hundred_conflicts_in_a_row_do_not_disturb_other_actors()
    {
        var bystander = await Writer.StartAsync(_system, Events.NewId());
        var losers = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => Writer.StartAsync(_system, _id)));
        await Writer.WithAsync(_system, _id, "first");

        foreach (var loser in losers[..50])
        {
            await Assert.ThrowsAsync<WriteConflictException>(() => loser.PersistAsync("second"));
        }

        // These share commands with the bystander.
        var others = losers[50..].Select(loser => Assert.ThrowsAsync<WriteConflictException>(() => loser.PersistAsync("second"))).ToList();
        Assert.Equal(3, await bystander.PersistEachAsync(Events.Numbered(3)));
        await Task.WhenAll(others);
    }

    [Fact]
    public async Task Busy_actors_share_commands_and_a_last_write_does_not_wait_for_them_to_return()
    {
        var writers = await Task.WhenAll(Enumerable.Range(0, 1_000).Select(number => Writer.StartAsync(_system, $"{_id} {number}")));
        var before = (await StatusAsync()).CommitIndex.Value;

        await Task.WhenAll(writers.Select(writer => writer.PersistAsync("one")));

        Assert.InRange((await StatusAsync()).CommitIndex.Value - before, 2, writers.Length - 1);
        Assert.Equal(2, await writers[0].PersistAsync("two"));
    }

    [Fact]
    public async Task The_largest_event_can_be_read_and_a_larger_one_is_rejected_with_the_setting_to_raise()
    {
        var largest = new byte[Store.MaxWriteBytes - 150];
        var writer = await Writer.WithAsync(_system, _id, "small", largest);

        var rejected = await Assert.ThrowsAsync<RejectedException>(() => writer.PersistAsync(new byte[Store.MaxWriteBytes]));

        Assert.Contains($"The write of '{_id}' at number 3 cannot be stored", rejected.Message);
        Assert.Contains("akka.remote.dot-netty.tcp.maximum-frame-size", rejected.Message);
        await writer.PersistAsync("last");
        Assert.Equal(["small", largest, "last"], await Writer.RecoverAsync(_system, _id));
        Assert.Equal(["small", largest, "last"], await _system.Queries().CurrentAllEvents(Offset.FromEnd(3)).EventsAsync(_system));
    }

    [Fact]
    public async Task A_write_that_fits_into_a_command_but_not_into_the_tables_is_rejected()
    {
        var writer = await Writer.StartAsync(_system, _id.PadRight(1024, 'x'));

        var rejected = await Assert.ThrowsAsync<RejectedException>(() => writer.PersistAsync(Events.Numbered(7_000)));

        Assert.Contains("Persist fewer at once", rejected.Message);
    }

    [Fact]
    public async Task An_id_or_a_tag_that_cannot_be_a_key_is_refused()
    {
        var writer = await Writer.StartAsync(_system, _id);

        var tag = await Assert.ThrowsAsync<RejectedException>(() => writer.PersistAsync(new Labeled("x", [new string('t', 1025)])));
        var id = await Assert.ThrowsAsync<ArgumentException>(() => Writer.StartAsync(_system, new string('i', 1025)));
        var half = await Assert.ThrowsAsync<ArgumentException>(() => Writer.StartAsync(_system, "half \ud83d"));

        Assert.Contains("a tag has 1025 bytes in UTF-8, and the limit is 1024", tag.Message);
        Assert.Contains("the persistence id has 1025 bytes", id.Message);
        Assert.Contains("not valid Unicode", half.Message);
        await Writer.WithAsync(_system, new string('i', 1024), new Labeled("x", [new string('t', 1024)]));
    }

    [Fact]
    public async Task A_failed_save_does_not_delete_the_earlier_snapshot_with_its_number_and_time()
    {
        var metadata = new SnapshotMetadata(_id, 1, DateTime.UtcNow);
        await _system.SnapshotStore().Ask<SaveSnapshotSuccess>(new SaveSnapshot(metadata, "good"), Eventually.Timeout);

        var tooLarge = new SaveSnapshot(metadata, new byte[StoreLimits.MaxSnapshotBytes + 1]);
        var failure = await _system.SnapshotStore().Ask<SaveSnapshotFailure>(tooLarge, Eventually.Timeout);

        Assert.Contains("the limit is 67108864", failure.Cause.Message);
        Assert.Equal("good", (await Writer.StartAsync(_system, _id)).Offered?.Snapshot);
    }

    /// <summary>Sharding relies on this. It is not in the contract, because Akka.Persistence.Sql 1.5.73 ignores the lower bound.</summary>
    [Fact]
    public async Task A_deletion_of_snapshots_obeys_its_lower_bound()
    {
        var snapshots = _system.SnapshotStore();
        foreach (var number in (long[])[10, 20])
        {
            var save = new SaveSnapshot(new SnapshotMetadata(_id, number, DateTime.UtcNow), $"state {number}");
            await snapshots.Ask<SaveSnapshotSuccess>(save, Eventually.Timeout);
        }

        var criteria = new SnapshotSelectionCriteria(maxSequenceNr: 25, DateTime.MaxValue, minSequenceNr: 15);
        await snapshots.Ask<DeleteSnapshotsSuccess>(new DeleteSnapshots(_id, criteria), Eventually.Timeout);

        Assert.Equal("state 10", (await Writer.StartAsync(_system, _id)).Offered?.Snapshot);
    }

    [Fact]
    public async Task A_search_by_time_and_a_deletion_go_through_more_snapshots_than_a_page()
    {
        var payload = new Proto.Payload();
        await Task.WhenAll(Enumerable.Range(1, StoreLimits.PageRows + 10)
            .Select(number => Store.SaveSnapshotAsync(_id, new WholeSnapshot(number, Timestamp: number, payload), default)));
        var all = SnapshotTransfer.AllOf(_id);

        Assert.Equal(3, (await Store.LoadSnapshotAsync(new Proto.SnapshotCriteria(all) { MaxTimestamp = 3 }, default))?.SequenceNr);
        await Store.DeleteSnapshotsAsync(new Proto.SnapshotCriteria(all) { MinSequenceNr = 2 }, default);
        Assert.Equal(1, (await Store.LoadSnapshotAsync(all, default))?.SequenceNr);
    }

    [Fact]
    public async Task Deleted_events_and_snapshots_leave_no_rows_and_are_in_no_later_backup()
    {
        var secret = $"secret {Guid.NewGuid()}";
        var writer = await Writer.WithAsync(_system, _id, "first");
        await writer.DeleteAsync(1);
        var before = await BackUpAsync();
        await writer.PersistEachAsync([.. Enumerable.Repeat(new Labeled(secret, ["a", "b"]), 1_200)]);
        await writer.SaveAsync(new Note(secret));
        await writer.SaveAsync(new Note(string.Concat(Enumerable.Repeat(secret, 100_000))));
        Assert.Contains(secret, (await BackUpAsync()).Text);

        await writer.DeleteAsync(long.MaxValue);
        await Store.DeleteSnapshotsAsync(SnapshotTransfer.AllOf(_id), default);

        var after = await BackUpAsync();
        Assert.DoesNotContain(secret, after.Text);
        Assert.Equal(before.Rows, after.Rows);
    }

    [Fact]
    public async Task A_replay_notices_that_a_deletion_has_overtaken_it()
    {
        var writer = await Writer.WithAsync(_system, _id, Events.Numbered(StoreLimits.PageRows + 10));
        await writer.DeleteAsync(1);
        var reader = PageReader.OfId(Store, _id, from: 1, to: long.MaxValue);
        await reader.NextAsync(default);
        Assert.False(reader.WasOvertaken);

        await writer.DeleteAsync(StoreLimits.PageRows + 2);

        await reader.NextAsync(default);
        Assert.True(reader.WasOvertaken);
    }

    [Fact]
    public async Task A_recovery_fails_if_another_writer_deletes_the_events_after_the_snapshot_that_it_has_loaded()
    {
        var other = await Writer.WithAsync(_system, _id, Events.Numbered(5));
        await other.SaveAsync("five");
        var load = new LoadSnapshot(_id, SnapshotSelectionCriteria.Latest, long.MaxValue);
        await _system.SnapshotStore().Ask<LoadSnapshotResult>(load, Eventually.Timeout);
        await other.PersistEachAsync(Events.Numbered(5, from: 6));
        await other.SaveAsync("ten");
        await other.DeleteAsync(10);
        var inbox = new Inbox(_system);
        var replay = new ReplayMessages(6, long.MaxValue, long.MaxValue, _id, inbox.Actor);

        _system.Journal().Tell(replay);

        Assert.Contains("were deleted during its recovery", (await inbox.NextAsync<ReplayMessagesFailure>()).Cause.Message);

        // An application may choose the older snapshot although it has deleted the later events.
        await _system.SnapshotStore().Ask<LoadSnapshotResult>(new LoadSnapshot(_id, new(5), long.MaxValue), Eventually.Timeout);
        _system.Journal().Tell(replay);
        await inbox.NextAsync<RecoverySuccess>();
    }

    [Fact]
    public async Task A_recovery_continues_if_the_actor_before_it_has_just_deleted_events_without_a_snapshot()
    {
        var earlier = await Writer.WithAsync(_system, _id, Events.Numbered(5));
        await _system.SnapshotStore().Ask(new LoadSnapshot(_id, SnapshotSelectionCriteria.Latest, long.MaxValue), Eventually.Timeout);
        await earlier.DeleteAsync(4);
        var inbox = new Inbox(_system);

        _system.Journal().Tell(new ReplayMessages(1, long.MaxValue, long.MaxValue, _id, inbox.Actor));

        Assert.Equal("event 5", (await inbox.NextAsync<ReplayedMessage>()).Persistent.Payload);
        await inbox.NextAsync<RecoverySuccess>();
    }

    [Fact]
    public void The_deletions_of_ids_that_are_never_replayed_are_forgotten()
    {
        var seen = new SeenDeletions();
        for (var id = 0; id <= SeenDeletions.MaxIds; id++)
        {
            seen.Note($"{id}", deletedTo: 7);
        }

        Assert.Null(seen.Take("0"));
        Assert.Equal(7, seen.Take($"{SeenDeletions.MaxIds}"));
    }

    [Fact]
    public async Task A_query_after_an_offset_that_the_store_has_not_reached_fails()
    {
        var reading = _system.Queries().EventsByTag("tag", Offset.Sequence(long.MaxValue - 1)).ToListAsync(_system);

        Assert.Contains("would miss new events", (await Assert.ThrowsAsync<InvalidOperationException>(() => reading)).Message);
    }

    /// <summary>This is not in the contract, because Akka.Persistence.Sql 1.5.73 may fill its last page with later events.</summary>
    [Fact]
    public async Task A_current_query_ends_with_the_events_that_existed_at_its_start()
    {
        var count = 3 * StoreLimits.PageRows - 10;
        var writer = await Writer.WithAsync(_system, _id, [.. Enumerable.Repeat(new Labeled("early", [_id]), count)]);
        var events = _system.Queries().CurrentEventsByTag(_id, Offset.NoOffset()).Open(_system);
        await events.NextAsync();

        await writer.PersistAsync(new Labeled("late", [_id]));

        Assert.Equal(count - 1, (await events.RestAsync()).Count);
    }

    [Fact]
    public async Task A_query_reads_a_page_only_when_there_is_demand()
    {
        var writer = await Writer.WithAsync(_system, _id, Events.Numbered(3 * StoreLimits.PageRows));
        var events = _system.Queries().CurrentEventsByPersistenceId(_id, 0, long.MaxValue).Open(_system);
        await events.NextAsync();

        await writer.DeleteAsync(long.MaxValue);

        Assert.Equal(StoreLimits.PageRows - 1, (await events.RestAsync()).Count);
    }

    [Fact]
    public async Task Queries_apply_adapters_that_drop_a_whole_page_or_split_an_event()
    {
        var dropped = Enumerable.Repeat(new Bundle([]), StoreLimits.PageRows + 1);
        await Writer.WithAsync(_system, _id, [.. dropped, new Bundle(["x", "y"]), "z"]);
        var queries = _system.Queries();

        Assert.Equal(["x", "y", "z"], await queries.CurrentEventsByPersistenceId(_id, 0, long.MaxValue).EventsAsync(_system));
        Assert.Equal(["x", "y", "z"], await queries.CurrentAllEvents(Offset.FromEnd(StoreLimits.PageRows + 3)).EventsAsync(_system));
    }

    [Fact]
    public async Task An_id_stays_listed_when_its_events_are_deleted_and_a_snapshot_lists_none()
    {
        await (await Writer.WithAsync(_system, _id, "one")).DeleteAsync(1);
        await (await Writer.StartAsync(_system, $"{_id} with a snapshot")).SaveAsync("state");

        Assert.Equal([_id], await _system.Queries().CurrentPersistenceIds().Where(id => id.StartsWith(_id)).ToListAsync(_system));
    }

    [Fact]
    public async Task An_adapter_gets_back_its_own_manifest_or_else_that_of_the_serializer()
    {
        await Writer.WithAsync(_system, _id, new Versioned("v2"), new Versioned(""));

        var events = await Writer.RecoverAsync(_system, _id);

        Assert.Equal(new Versioned("v2"), events[0]);
        Assert.Equal(new Versioned("note"), events[1]);
    }

    [Fact]
    public async Task An_adapter_that_throws_stops_its_actor_and_uses_no_number()
    {
        var writer = await Writer.StartAsync(_system, _id);

        await Assert.ThrowsAsync<InvalidOperationException>(() => writer.PersistAsync(new Versioned("throws")));

        Assert.Equal(1, await (await Writer.StartAsync(_system, _id)).PersistAsync("one"));
    }

    [Fact]
    public void Another_kind_of_offset_is_refused() => Assert.Contains(
        "Use Sequence, FromEnd or NoOffset",
        Assert.Throws<ArgumentException>(() => _system.Queries().AllEvents(Offset.TimeBasedUuid(Guid.NewGuid()))).Message);

    [Fact]
    public async Task The_small_events_of_one_command_share_their_rows_in_the_streams()
    {
        var writer = await Writer.WithAsync(_system, _id, "first");
        var before = await BackUpAsync();

        await writer.PersistAsync([.. Enumerable.Repeat(new Labeled("small", ["tag"]), 8)]);

        Assert.Equal(8 + 2, (await BackUpAsync()).Rows - before.Rows);
    }

    [Fact]
    public async Task The_error_for_an_unreadable_event_or_snapshot_names_its_id_and_its_number()
    {
        var writer = await Writer.WithAsync(_system, _id, "one", new Note("unreadable"), "three");
        List<object> emitted = [];
        var query = _system.Queries().CurrentEventsByPersistenceId(_id, 0, 9).RunForeach(each => emitted.Add(each.Event), _system);

        var ofQuery = await Assert.ThrowsAsync<SerializationException>(() => query.WaitAsync(Eventually.Timeout));
        var ofEvent = await Assert.ThrowsAsync<SerializationException>(() => Writer.StartAsync(_system, _id));
        await writer.SaveAsync(new Note("unreadable"));
        var ofSnapshot = await Assert.ThrowsAsync<SerializationException>(() => Writer.StartAsync(_system, _id));
        await writer.DeleteAsync(3);

        Assert.Equal(["one"], emitted);
        Assert.StartsWith($"The event 2 of '{_id}' cannot be read", ofQuery.Message);
        Assert.Equal(ofQuery.Message, ofEvent.Message);
        Assert.StartsWith($"The snapshot 3 of '{_id}' cannot be read", ofSnapshot.Message);
    }

    private string Contact => $"akka.tcp://app@127.0.0.1:{host.Hosts.PortOf(0)}";

    private Task<RaftStatus> StatusAsync() => Store.Raft.StatusAsync(Contact);

    /// <summary>Takes a backup once the sweep has ended.</summary>
    private async Task<(long Rows, string Text)> BackUpAsync()
    {
        await Eventually.IsTrueAsync("the sweep", async () => (await StatusAsync()).PendingTimers == 0);
        var path = host.Hosts.PathOf(Events.NewId());
        await using (var file = File.Create(path))
        {
            await Store.Raft.BackupAsync(file, Contact);
        }

        var report = RaftData.InspectBackup(path, RaftPersistence.CreateStateMachine());
        Assert.Null(report.Error);
        return (report.Rows, await File.ReadAllTextAsync(path, Encoding.Latin1));
    }

    /// <summary>Sends one call to the journal, with numbers that no actor would choose. It throws the cause of a failure.</summary>
    private async Task WriteAsync(params (long Number, object Event)[] events)
    {
        var inbox = new Inbox(_system);
        var writes = events.Select(each => new AtomicWrite(new Persistent(each.Event, each.Number, _id, writerGuid: "raw")));
        _system.Journal().Tell(new WriteMessages([.. writes], inbox.Actor, actorInstanceId: 1));
        if (await inbox.NextAsync() is WriteMessagesFailed failed)
        {
            throw failed.Cause;
        }
    }
}
