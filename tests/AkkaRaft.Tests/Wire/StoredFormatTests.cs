using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.Messages;
using AkkaRaft.Testing;
using AkkaRaft.Wire;
using FsCheck;
using FsCheck.Fluent;
using static AkkaRaft.Testing.Extremes;

namespace AkkaRaft.Tests.Wire;

/// <summary>Whatever a server writes, it can read: journal records, snapshots and backups, with extreme values in each field.</summary>
public sealed class StoredFormatTests : IDisposable
{
    private readonly ActorSystem _system = ActorSystem.Create("stored-formats", Raft.DefaultConfig);
    private readonly RaftMessageSerializer _serializer;

    public StoredFormatTests() => _serializer = new RaftMessageSerializer((ExtendedActorSystem)_system);

    private static Gen<((SnapshotHeader, SessionsCapture<Answer>), byte[])> Snapshots =>
        StoredValues.Headers.Zip(StoredValues.Sessions).Zip(Bytes);

    public void Dispose() => _system.Dispose();

    [Fact]
    public void Each_kind_of_entry_comes_back_from_a_journal_record()
    {
        // A SkippedPayload is never in a log. A new kind of entry fails this test until it has a generator.
        var untried = typeof(EntryPayload).Assembly.GetTypes().Where(type => type.BaseType == typeof(EntryPayload)).ToHashSet();
        untried.Remove(typeof(SkippedPayload));

        ForAll(StoredValues.Appends, count: 400, assert: record =>
        {
            var replayed = RaftMessageSerializer.ReadForReplay(_serializer.ToBinary(record), _serializer.Manifest(record));

            Assert.Equal(record.Entries, ((EntriesAppended)replayed).Entries.ToList());
            Assert.Equal(record.Entries, ReadBack(record).Entries);
            untried.ExceptWith(record.Entries.Select(entry => entry.Payload.GetType()));
        });

        Assert.Empty(untried);
    }

    [Fact]
    public void The_adapter_of_the_SQL_journals_does_not_change_what_is_stored()
    {
        var adapter = new SerializingAdapter((ExtendedActorSystem)_system);

        ForAll(StoredValues.Appends, count: 20, assert: record =>
        {
            var adapted = adapter.ToJournal(record);

            Assert.Equal(_serializer.Manifest(record), _serializer.Manifest(adapted));
            Assert.Equal(_serializer.ToBinary(record), _serializer.ToBinary(adapted));
        });
    }

    [Fact]
    public void The_other_journal_records_come_back() =>
        ForAll(StoredValues.OtherRecords, record => Assert.Equal(record, ReadBack(record)));

    [Fact]
    public void A_proposal_is_refused_or_comes_back()
    {
        var accepted = 0;

        ForAll(StoredValues.Requested, count: 1000, assert: entry =>
        {
            var request = new ProposeRequest(entry);
            if (RequestRanges.WhyNotStorable(request) is null)
            {
                Assert.Equal(request, ReadBack(new ClientMessage(request)).Requests[0]);
                accepted++;
            }
        });

        Assert.InRange(accepted, 1, 999);
    }

    [Fact]
    public void A_membership_change_is_refused_or_comes_back()
    {
        var accepted = 0;

        ForAll(StoredValues.MemberChanges, count: 500, assert: change =>
        {
            var request = new ChangeMembersRequest([change]);
            if (RequestRanges.WhyNotStorable(request) is null)
            {
                Assert.Equal([change], ((ChangeMembersRequest)ReadBack(new ClientMessage(request)).Requests[0]).Changes);
                accepted++;
            }
        });

        Assert.InRange(accepted, 1, 499);
    }

    [Fact]
    public void A_snapshot_comes_back() => ForAll(Snapshots, count: 100, assert: snapshot =>
    {
        var ((header, sessions), state) = snapshot;

        var reader = Written(header, sessions, state);

        AssertEqual(header, reader.Header);
        AssertEqual(sessions, reader.Sessions);
        Assert.Equal(state, StateOf(reader));
    });

    [Fact]
    public void A_restored_backup_comes_back_without_its_sessions()
    {
        ForAll(Snapshots, count: 25, assert: backup =>
        {
            var ((header, sessions), state) = backup;
            using var folder = new TemporaryFolder();
            var seed = new ClusterBootstrap(StoredValues.Settings with { SnapshotDirectory = folder.Path }, stateFormat: 0);

            var snapshot = seed.WriteSnapshot(Written(header, sessions, state), sourcePath: "", isBackup: true, machine: null);

            using var file = File.OpenRead(Path.Combine(folder.Path, SnapshotFolder.NameOf(snapshot)));
            var reader = new SnapshotFileReader(file);
            AssertEqual(header with { ClusterId = "restored", IsRestored = true }, reader.Header);
            AssertEqual(sessions with { Sessions = [] }, reader.Sessions);
            Assert.Equal(state, StateOf(reader));
        });
    }

    [Fact]
    public void A_header_may_be_larger_than_a_block()
    {
        var header = new SnapshotHeader("kv", new LogIndex(1), new Term(1), ClusterConfiguration.Empty)
        {
            StateMachine = new string('x', 2 * SnapshotLayout.MaxContentBytes),
        };

        var reader = Written(header, new SessionsCapture<Answer>(TimeSpan.Zero, []), state: [7]);

        AssertEqual(header, reader.Header);
        Assert.Equal([7], StateOf(reader));
    }

    [Theory]
    [InlineData(1969)]
    [InlineData(2110)]
    [InlineData(9999)]
    public void A_wrong_clock_gives_a_history_that_can_be_read(int year)
    {
        var history = HistoryStart.NewId(new DateTimeOffset(year, 1, 1, 0, 0, 0, TimeSpan.Zero), random: -1);

        Assert.Equal(history, ReadBack(new TermAndVote(new Term(1), null, history)).History);
    }

    private T ReadBack<T>(T message)
        where T : notnull => (T)_serializer.FromBinary(_serializer.ToBinary(message), _serializer.Manifest(message));

    private static SnapshotFileReader Written(SnapshotHeader header, SessionsCapture<Answer> sessions, byte[] state)
    {
        var file = new MemoryStream();
        SnapshotFileWriter.Write(file, header, sessions, target => target.Write(state));
        file.Position = 0;
        return new SnapshotFileReader(file);
    }

    private static byte[] StateOf(SnapshotFileReader reader)
    {
        using var state = new MemoryStream();
        reader.ReadState(source => source.CopyTo(state));
        return state.ToArray();
    }

    /// <summary>Records compare their lists by reference. So this compares the lists first, and then everything else.</summary>
    private static void AssertEqual(SnapshotHeader written, SnapshotHeader read)
    {
        var events = written.Context.Events;
        Assert.True(written.Skipped.SequenceEqual(read.Skipped));
        Assert.Equal(written.Context.Timers, read.Context.Timers);
        Assert.Equal(events.Events, read.Context.Events.Events);
        Assert.Equal(events.Handlers, read.Context.Events.Handlers);
        Assert.Equal(events, read.Context.Events with { Events = events.Events, Handlers = events.Handlers });
        Assert.Equal(written.Context, read.Context with { Timers = written.Context.Timers, Events = events });
        Assert.Equal(written, read with { Skipped = written.Skipped, Context = written.Context });
    }

    private static void AssertEqual(SessionsCapture<Answer> written, SessionsCapture<Answer> read)
    {
        Assert.Equal(written.ReplicatedTime, read.ReplicatedTime);
        Assert.Equal(written.Sessions.Count, read.Sessions.Count);
        foreach (var (before, after) in written.Sessions.Zip(read.Sessions))
        {
            Assert.Equal(AnswersOf(before), AnswersOf(after));
            Assert.Equal(before, after with { Answers = before.Answers });
        }

        static Dictionary<long, object> AnswersOf(SessionCapture<Answer> session) => session.Answers.ToDictionary(
            kept => kept.Key, kept => kept.Value is FailureAnswer failed ? failed.Failure : (object)kept.Value);
    }
}
