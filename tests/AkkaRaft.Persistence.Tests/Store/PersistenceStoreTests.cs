using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.Persistence.Client;
using AkkaRaft.Persistence.Store;
using AkkaRaft.TestKit;
using Google.Protobuf;

namespace AkkaRaft.Persistence.Tests.Store;

/// <summary>The state machine on three servers, in virtual time. A spec fails if it throws, or is not deterministic.</summary>
public sealed class PersistenceStoreTests() : RaftTestKit(stateMachine: RaftPersistence.CreateStateMachine)
{
    private RaftClient Client => field ??= CreateClient();

    public static TheoryData<string, string> InvalidCommands => new()
    {
        { "{}", "do not accept this kind" },
        { """{ "sweep": {} }""", "do not accept this kind" },
        { """{ "abandonUpload": "u" }""", "do not accept this kind" },
        { """{ "importRows": {} }""", "do not accept this kind" },
        { """{ "writes": { "items": [{ "first": 0, "last": 1 }] } }""", "must ascend" },
        { """{ "writes": { "items": [{ "first": 1, "last": "9223372036854775807" }] } }""", "must ascend" },
        { """{ "writes": { "items": [{ "first": 1, "last": 1, "events": [{ "sequenceNr": 2 }] }] } }""", "out of order" },
        { """{ "writes": { "items": [{ "first": 1, "last": 1, "events": [{ "sequenceNr": 1 }] }] } }""", "no payload" },
        { """{ "namespace": "a b", "writes": {} }""", "65 visible ASCII characters" },
        { """{ "savePart": {} }""", "1 to 256 parts" },
        { """{ "savePart": { "snapshot": { "parts": 257 } } }""", "1 to 256 parts" },
        { """{ "savePart": { "snapshot": { "parts": 1, "sequenceNr": -1 } } }""", "must be from 0" },
        { """{ "importId": "first", "importRows": { "events": [{ "sequenceNr": 1, "offset": 0 }] } }""", "its offset is 0" },
    };

    [Theory]
    [MemberData(nameof(InvalidCommands))]
    public async Task An_invalid_command_does_not_enter_the_log(string json, string words)
    {
        var rejected = await Assert.ThrowsAsync<ProposalRejectedException>(() => ProposeAsync(Proto.Command.Parser.ParseJson(json)));

        Assert.Equal(RejectionReason.InvalidCommand, rejected.Reason);
        Assert.Contains(words, rejected.Detail);
    }

    [Fact]
    public async Task The_writes_of_one_command_conflict_individually_and_share_one_counter()
    {
        var reply = await WriteAsync(WriteOf("ann", 1, 2), WriteOf("ann", 2, 2), WriteOf("bob", 1, 1), WriteOf("eve", 2, 2));

        Assert.Equal([(1, 2L), (3, 0L)], reply.Conflicts.Select(conflict => (conflict.Position, conflict.History.Highest)));
        var events = (await ReadAsync(Streams.AllEvents)).Events.Select(each => (each.Offset, each.PersistenceId, each.SequenceNr));
        Assert.Equal([(1, "ann", 1), (2, "ann", 2), (3, "bob", 1)], events);
        Assert.Equal(["ann", "bob"], (await ReadAsync(Streams.PersistenceIds)).Events.Select(each => each.PersistenceId));
    }

    [Fact]
    public async Task The_conflicts_of_one_command_cannot_make_a_large_reply()
    {
        var write = new Proto.Write { Writer = new string('w', 128), First = 1, Last = 1 };

        var reply = await WriteAsync([.. Enumerable.Repeat(write, 814)]);

        Assert.InRange(reply.CalculateSize(), 813 * 128, StoreLimits.PageBytes);
        await Assert.ThrowsAsync<ProposalRejectedException>(() => WriteAsync([.. Enumerable.Repeat(write, 815)]));
        await Assert.ThrowsAsync<ProposalRejectedException>(() => WriteAsync(new Proto.Write(write) { Writer = new string('w', 129) }));
    }

    [Fact]
    public async Task A_write_whose_reply_is_lost_in_a_failover_is_stored_once_and_is_not_a_conflict()
    {
        var leader = await AwaitLeader();
        await WriteAsync(WriteOf("ann", 1, 1));
        var lost = Network.DropReplies(from: leader);
        var writing = Client.ProposeAsync<Proto.Reply>(CommandOf(WriteOf("ann", 2, 2)));
        await Await(() => lost.Hits > 0, "the lost reply");

        await Crash(leader);

        Assert.Empty((await Await(writing)).Result.Conflicts);
        Assert.Equal(2, (await ReadAsync(Streams.AllEvents)).Events.Count);
    }

    [Fact]
    public async Task The_write_with_the_most_rows_and_its_sweep_fit_into_a_command()
    {
        var write = WriteOf(new string('\0', 1024), 1, 1);
        while (StoreLimits.StoredBytesOf(write) < StoreLimits.MaxStoredBytes - 300_000)
        {
            var tags = write.Events[0].Tags;
            tags.AddRange([.. Enumerable.Range(tags.Count, 100).Select(number => $"{number}")]);
        }

        Assert.Empty((await WriteAsync(write)).Conflicts);
        await ProposeAsync(new Proto.Command { DeleteEvents = new() { PersistenceId = write.PersistenceId, To = 1 } });
        await AwaitSweepAsync();

        write.Events[0].Tags.AddRange(Enumerable.Range(0, 200).Select(number => $"more {number}"));
        await Assert.ThrowsAsync<ProposalRejectedException>(() => WriteAsync(write));
    }

    [Fact]
    public async Task A_page_ends_after_its_rows_even_if_all_are_deleted_and_a_sweep_takes_several_commands()
    {
        var leader = await AwaitLeader();
        await WriteAsync(WriteOf("ann", 1, StoreLimits.PageRows + 20));
        await ProposeAsync(new Proto.Command { DeleteEvents = new() { PersistenceId = "ann", To = StoreLimits.PageRows + 10 } });

        var hidden = await ReadAsync(Streams.AllEvents);
        await AwaitSweepAsync();
        var swept = await ReadAsync(Streams.AllEvents);

        Assert.Equal((0, StoreLimits.PageRows), (hidden.Events.Count, hidden.Position));
        Assert.Equal((10, StoreLimits.PageRows + 20), (swept.Events.Count, swept.Position));
        Assert.Equal(2, Applied(leader).Count(applied => applied.Command is Proto.Command { Sweep: not null }));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task The_sweep_keeps_up_with_writers_that_outrun_its_timer_and_reaches_an_id_that_sorts_last()
    {
        const int batch = 400;
        string[] busy = ["ann", "bob", "cy", "dan"];
        await WriteAsync(WriteOf("zoe", 1, 10), WriteOf("al", 1, StoreLimits.PageRows + 1));
        await ProposeAsync(DeletionOf("zoe", 10));
        await ProposeAsync(DeletionOf("al", StoreLimits.PageRows + 1));

        // The sweep begins while the writers are busy.
        await Advance(TimeSpan.FromMilliseconds(950));
        Network.Delay<AppendEntries>(by: TimeSpan.FromMilliseconds(20));

        // Each round trip adds three times as many events as a sweep of the timer removes.
        var last = 0;
        for (var round = 0; round < 12; round++)
        {
            last += batch;
            var commands = busy.SelectMany(id => new[] { CommandOf(WriteOf(id, last - batch + 1, last)), DeletionOf(id, last) });
            await Await(Task.WhenAll(commands.Select(command => Client.ProposeAsync<Proto.Reply>(command))));
        }

        // A page goes through 500 rows, even if they are deleted. So it shows where the oldest rows are.
        var page = await ReadAsync(Streams.AllEvents);
        Assert.InRange(page.End - page.Position, 0, 6 * busy.Length * batch);

        static Proto.Command DeletionOf(string id, int to) => new() { DeleteEvents = new() { PersistenceId = id, To = to } };
    }

    [Fact]
    public async Task A_large_write_helps_a_sweep_that_is_behind()
    {
        var leader = await AwaitLeader();
        const int fourSweeps = (4 * StoreLimits.PageRows) - 10;
        await WriteAsync(WriteOf("ann", 1, fourSweeps));
        await ProposeAsync(new Proto.Command { DeleteEvents = new() { PersistenceId = "ann", To = fourSweeps } });
        var large = WriteOf("bob", 1, StoreLimits.PageRows);
        large.Events[0].Payload.Data = ByteString.CopyFrom(new byte[1_200_000]);
        Network.Delay<AppendEntries>(by: TimeSpan.FromMilliseconds(20));
        await Await(() => Sweeps() > 0, "the first sweep");

        await WriteAsync(large);
        await AwaitSweepAsync();

        Assert.Equal(3, Sweeps());

        int Sweeps() => Applied(leader).Count(applied => applied.Command is Proto.Command { Sweep: not null });
    }

    [Fact]
    public async Task New_parts_remove_those_of_deleted_snapshots_without_waiting_for_the_timer()
    {
        await ProposeAsync(PartOf("old", part: 0));
        await ProposeAsync(PartOf("old", part: 1));
        await ProposeAsync(new Proto.Command { DeleteSnapshots = SnapshotTransfer.AllOf("ann") });
        var lastPart = new Proto.Query { ReadPart = new() { Upload = "old", Part = 1 } };
        Assert.True((await QueryAsync(lastPart)).HasPart);

        await ProposeAsync(PartOf("new", part: 0));

        Assert.False((await QueryAsync(lastPart)).HasPart);
        Assert.DoesNotContain(Applied(await AwaitLeader()), applied => applied.Command is Proto.Command { Sweep: not null });
    }

    [Fact]
    public async Task An_abandoned_upload_is_never_visible_and_is_removed()
    {
        await ProposeAsync(PartOf("upload", part: 0));
        Assert.Null((await QueryAsync(new Proto.Query { SelectSnapshot = SnapshotTransfer.AllOf("ann") })).Snapshot);
        Assert.True((await QueryAsync(new Proto.Query { ReadPart = new() { Upload = "upload" } })).HasPart);

        await FastForward(SnapshotTables.UploadTimeout);
        await AwaitSweepAsync();

        Assert.False((await QueryAsync(new Proto.Query { ReadPart = new() { Upload = "upload" } })).HasPart);
        Assert.Contains("the earlier parts of the snapshot are gone", (await ProposeAsync(PartOf("upload", part: 1))).Refusal);
    }

    [Fact]
    public async Task A_snapshot_that_is_replaced_while_it_is_read_is_selected_again()
    {
        await ProposeAsync(PartOf("old", part: 0));
        await ProposeAsync(PartOf("old", part: 1));
        var held = Network.DropRequests(when: request => request is Proto.Query { ReadPart: not null });
        var settings = RaftClientSettings.From(Sys.Settings.Config);
        var store = new StoreClient(CreateClient(usual => usual with { Timeout = TimeSpan.FromMinutes(1) }), settings);
        var loading = store.LoadSnapshotAsync(SnapshotTransfer.AllOf("ann"), default);
        await Await(() => held.Hits > 0, "the request for the second part");

        await ProposeAsync(PartOf("new", part: 0));
        await ProposeAsync(PartOf("new", part: 1));
        await AwaitSweepAsync();
        Network.Heal(held);

        Assert.Equal("new 0new 1", (await Await(loading))!.Payload.Data.ToStringUtf8());
    }

    [Fact]
    public async Task The_bytes_of_a_snapshot_cannot_be_replaced_under_its_serializer()
    {
        await ProposeAsync(PartOf("old", part: 0));
        await ProposeAsync(PartOf("old", part: 1));

        Assert.Contains("another snapshot has the id of this upload", (await ProposeAsync(OtherPartOf("old", part: 0))).Refusal);
        Assert.Contains("the earlier parts of the snapshot are gone", (await ProposeAsync(OtherPartOf("old", part: 1))).Refusal);
        Assert.Empty((await ProposeAsync(OtherPartOf("new", part: 0))).Refusal);

        var store = new StoreClient(Client, RaftClientSettings.From(Sys.Settings.Config));
        var loaded = await Await(store.LoadSnapshotAsync(SnapshotTransfer.AllOf("ann"), default));
        Assert.Equal("old 0old 1", loaded!.Payload.Data.ToStringUtf8());
    }

    [Fact]
    public async Task A_download_does_not_continue_with_the_parts_of_another_snapshot_that_has_taken_its_uploads_id()
    {
        await ProposeAsync(PartOf("old", part: 0));
        await ProposeAsync(PartOf("old", part: 1));
        var held = Network.DropRequests(when: request => request is Proto.Query { ReadPart: not null });
        var settings = RaftClientSettings.From(Sys.Settings.Config);
        var store = new StoreClient(CreateClient(usual => usual with { Timeout = TimeSpan.FromMinutes(1) }), settings);
        var loading = store.LoadSnapshotAsync(SnapshotTransfer.AllOf("ann"), default);
        await Await(() => held.Hits > 0, "the request for the second part");

        await ProposeAsync(new Proto.Command { DeleteSnapshots = SnapshotTransfer.AllOf("ann") });
        await AwaitSweepAsync();
        await ProposeAsync(OtherPartOf("old", part: 0));
        Assert.Empty((await ProposeAsync(OtherPartOf("old", part: 1))).Refusal);
        Network.Heal(held);

        Assert.Null(await Await(loading));
    }

    [Fact]
    public async Task A_write_that_the_servers_refuse_does_not_fail_the_others_in_its_batch()
    {
        await AwaitLeader();
        var writes = new WriteBatcher(new StoreClient(Client, RaftClientSettings.From(Sys.Settings.Config)));

        // The first write is sent alone, and the others wait for it.
        List<Task> innocent = [writes.WriteAsync(WriteOf("ann", 1, 1)), writes.WriteAsync(WriteOf("bob", 1, 1))];
        var guilty = writes.WriteAsync(WriteOf("eve", 0, 0));
        innocent.Add(writes.WriteAsync(WriteOf("joe", 1, 1)));

        await Await(Task.WhenAll(innocent));
        await Assert.ThrowsAsync<ProposalRejectedException>(() => Await(guilty));
    }

    [Fact]
    public async Task A_burst_of_snapshots_sends_only_a_few_at_once()
    {
        var leader = await AwaitLeader();
        var store = new StoreClient(Client, RaftClientSettings.From(Sys.Settings.Config));
        Network.DropReplies(when: request => request is Proto.Command { SavePart: not null });
        var snapshot = new WholeSnapshot(1, Timestamp: 1, new Proto.Payload());
        using var giveUp = new CancellationTokenSource();
        List<Task> saves = [.. Enumerable.Range(0, 30).Select(id => store.SaveSnapshotAsync($"{id}", snapshot, giveUp.Token))];

        await WriteAsync(WriteOf("ann", 1, 1));
        await AwaitConvergence();

        Assert.Equal(StoreClient.MaxUploads, Applied(leader).Count(applied => applied.Command is Proto.Command { SavePart: not null }));
        await giveUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => saves[^1]);
    }

    [Fact]
    public async Task During_an_import_its_namespace_serves_nobody_else_and_says_so()
    {
        var leader = await AwaitLeader();
        var begin = new Proto.Command { ImportId = "first", BeginImport = new() };
        await ProposeAsync(begin);

        Assert.Contains("an import has not finished", (await WriteAsync(WriteOf("ann", 1, 1))).Refusal);
        Assert.Contains("an import has not finished", (await QueryAsync(new Proto.Query { Read = new() })).Refusal);
        Assert.Empty((await ProposeAsync(new Proto.Command(CommandOf(WriteOf("ann", 1, 1))) { Namespace = "other" })).Refusal);
        await Await(() => Status(leader).Problems.Any(problem => problem.Kind == ProblemKind.Alarm), "the alarm");

        await ProposeAsync(new Proto.Command(begin) { ImportId = "second" });
        Assert.Contains("another import", (await ProposeAsync(new Proto.Command { ImportId = "first", EndImport = new() })).Refusal);
        await ProposeAsync(new Proto.Command { ImportId = "second", EndImport = new() });
        Assert.Empty((await WriteAsync(WriteOf("ann", 1, 1))).Refusal);
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task The_number_of_namespaces_has_a_limit()
    {
        var commands = Enumerable.Range(0, StoreLimits.MaxNamespaces).Select(number => In($"{number}"));
        await Await(Task.WhenAll(commands.Select(command => Client.ProposeAsync<Proto.Reply>(command))));

        Assert.Contains("1000 namespaces", (await ProposeAsync(In("another"))).Refusal);
        Assert.Empty((await ProposeAsync(In("0"))).Refusal);

        static Proto.Command In(string name) => new() { Namespace = name, Writes = new() };
    }

    [Fact]
    public void A_restore_moves_the_offsets_of_a_namespace_that_its_backup_lacks()
    {
        var history = new HistoryStart(Id: 1L << 60);
        var backup = new PersistenceState([]).With("old", new NamespaceState(LastOffset: 7, LastIdOffset: 1));

        var restored = new PersistenceStore().BeginHistory(backup, history);

        Assert.Equal(history.ContinueAfter(7), restored.Of("old").LastOffset);
        Assert.Equal(history.ContinueAfter(0), restored.Of("new").LastOffset);
    }

    [Theory]
    [InlineData(Streams.AllEvents, false)]
    [InlineData(Streams.AllEvents, true)]
    [InlineData("#third", false)]
    [InlineData("#third", true)]
    public async Task A_read_can_begin_and_end_within_blocks_that_have_lost_events(string stream, bool backward)
    {
        var writes = Enumerable.Range(1, 60).Select(offset => WriteOf($"{offset}", 1, 1)).ToArray();
        Array.ForEach([.. writes.Where((_, index) => index % 3 == 2)], write => write.Events[0].Tags.Add("third"));
        await WriteAsync(writes);
        for (var id = 4; id <= 60; id += 4)
        {
            await ProposeAsync(new Proto.Command { DeleteEvents = new() { PersistenceId = $"{id}", To = 1 } });
        }

        await AwaitSweepAsync();

        for (var after = 0; after <= 35; after++)
        {
            var read = new Proto.Read { Stream = stream, After = after, Until = after + 25, MaxCount = 99, MaxBytes = 9999 };
            var page = (await QueryAsync(new Proto.Query { Read = new(read) { Backward = backward } })).Page;
            var expected = Enumerable.Range(after + 1, 25).Where(offset => offset % 4 != 0 && (stream[0] != '#' || offset % 3 == 0));
            Assert.Equal(backward ? expected.Reverse() : expected, page.Events.Select(each => (int)each.Offset));
        }
    }

    [Fact]
    public void The_kit_adds_the_serializer_of_the_store() =>
        Assert.IsType<PersistenceSerializer>(Sys.Serialization.FindSerializerFor(new Proto.Command()));

    [Fact]
    [Trait("Lane", "ci")]
    public async Task Large_snapshots_are_downloaded_in_turn_and_one_that_would_be_late_does_not_start()
    {
        const int parts = SnapshotDownloads.MaxParts + 1;
        for (var part = 0; part < parts; part++)
        {
            await ProposeAsync(PartOf("large", part, parts));
        }

        var store = RaftPersistence.Get(Sys).For(RaftPersistence.JournalId).Store.In("");
        Network.DelayReplies(by: TimeSpan.FromMilliseconds(400), when: request => request is Proto.Query { ReadPart: not null });
        var loads = Enumerable.Range(0, 60).Select(_ => store.LoadSnapshotAsync(SnapshotTransfer.AllOf("ann"), default)).ToList();

        await Advance(TimeSpan.FromSeconds(2));
        Assert.InRange(loads.Count(load => load.IsCompletedSuccessfully), 2, 5);
        var late = await Assert.ThrowsAsync<TimeoutException>(() => Await(Task.WhenAll(loads)));

        Assert.Contains("lower akka.persistence.max-concurrent-recoveries", late.Message);
        Assert.InRange(loads.Count(load => load.IsCompletedSuccessfully), 40, 52);
        var again = await Await(store.LoadSnapshotAsync(SnapshotTransfer.AllOf("ann"), default));
        Assert.Equal(string.Concat(Enumerable.Range(0, parts).Select(part => $"large {part}")), again!.Payload.Data.ToStringUtf8());
    }

    private static Proto.Write WriteOf(string id, int first, int last) => new()
    {
        PersistenceId = id,
        First = first,
        Last = last,
        Events = { Enumerable.Range(first, last - first + 1).Select(number => new Proto.Event { SequenceNr = number, Payload = new() }) },
    };

    private static Proto.Command CommandOf(params Proto.Write[] writes) => new() { Writes = new() { Items = { writes } } };

    private static Proto.Command PartOf(string upload, int part, int parts = 2) => new()
    {
        SavePart = new()
        {
            PersistenceId = "ann",
            Snapshot = new() { SequenceNr = 1, Upload = upload, Parts = parts },
            Part = part,
            Data = ByteString.CopyFromUtf8($"{upload} {part}"),
        },
    };

    private static Proto.Command OtherPartOf(string upload, int part)
    {
        var command = PartOf(upload, part);
        command.SavePart.PersistenceId = "eve";
        command.SavePart.Data = ByteString.CopyFromUtf8("other");
        return command;
    }

    private async Task AwaitSweepAsync()
    {
        var leader = await AwaitLeader();
        await Await(() => Status(leader).PendingTimers == 0, "the sweep");
    }

    private async Task<Proto.Reply> ProposeAsync(Proto.Command command) => (await Await(Client.ProposeAsync<Proto.Reply>(command))).Result;

    private Task<Proto.Reply> WriteAsync(params Proto.Write[] writes) => ProposeAsync(CommandOf(writes));

    private Task<Proto.Reply> QueryAsync(Proto.Query query) => Await(Client.QueryAsync<Proto.Reply>(query));

    private async Task<Proto.Page> ReadAsync(string stream)
    {
        var read = new Proto.Read { Stream = stream, Until = long.MaxValue, MaxCount = long.MaxValue, MaxBytes = int.MaxValue };
        return (await QueryAsync(new Proto.Query { Read = read })).Page;
    }
}
