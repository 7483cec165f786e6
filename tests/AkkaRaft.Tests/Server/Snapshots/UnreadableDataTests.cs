using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal.Files;
using AkkaRaft.Messages;
using AkkaRaft.Server;
using AkkaRaft.Testing;
using AkkaRaft.Tests.Server.Effects;

namespace AkkaRaft.Tests.Server.Snapshots;

/// <summary>All servers may have data that cannot be decoded. If its checksums are valid, it is not reported as damaged.</summary>
public sealed class UnreadableDataTests() : Akka.TestKit.Xunit2.TestKit(Raft.DefaultConfig)
{
    private static readonly SnapshotHeader Header = new("spec", new LogIndex(7), new Term(1), ClusterConfiguration.Empty);

    private readonly TemporaryFolder _folder = new();

    [Fact]
    public void A_server_refuses_a_snapshot_that_it_cannot_decode_and_says_to_keep_it()
    {
        var bytes = Written(Header with { StateMachineTime = TimeSpan.MaxValue });
        var snapshot = new SnapshotMetadata(
            Header.LastIncludedIndex, new Term(1), Header.Configuration, bytes.Length, FileChecksum.Of(new MemoryStream(bytes)));
        File.WriteAllBytes(Path.Combine(_folder.Path, SnapshotFolder.NameOf(snapshot)), bytes);
        Action<DurableFile?> ignore = _ => { };
        var store = Sys.ActorOf(Props.Create(() => new SnapshotStoreActor(_folder.Path, "spec", TaskScheduler.Default, ignore, null)));

        store.Tell(new OpenSnapshots([snapshot], JournalIsEmpty: false), TestActor);

        var opened = ExpectMsg<SnapshotsOpened>(TimeSpan.FromSeconds(30));
        Assert.Empty(opened.Errors);
        Assert.Matches("checksum is valid.*Keep the files of all members", opened.Refusal);
    }

    [Fact]
    public void An_inspection_tells_damage_from_a_snapshot_that_it_cannot_decode()
    {
        var newer = Written(Header);
        newer[SnapshotLayout.Magic.Length] = SnapshotLayout.FormatVersion + 1;
        var damaged = Written(Header);
        damaged[^1] ^= 1;

        Assert.True(Inspect(newer).IsOnlyUnreadable);
        Assert.True(Inspect(Written(Header with { StateMachineTime = TimeSpan.MaxValue })).IsOnlyUnreadable);
        Assert.True(Inspect(Written(Header), new Agenda()).IsOnlyUnreadable);
        Assert.False(Inspect(damaged).IsOnlyUnreadable);
        Assert.False(Inspect(damaged, new Agenda()).IsOnlyUnreadable);
    }

    [Fact]
    public async Task An_inspection_does_not_call_a_journal_damaged_that_it_cannot_decode()
    {
        var journal = new RaftServerOptions().UseFileJournal(_folder.Path).Journal!;
        await using (var offline = new OfflineJournal(ConfigOf(journal), []))
        {
            await using var access = new JournalAccess(offline.System, "node1", journal.Plugin);
            await access.ReplayAsync((_, _) => { });
            await access.WriteAsync([new JournalOwner("spec", new ServerId("node1")) { Incarnation = -1 }]);
        }

        var identity = new DirectoryIdentity(ClusterFormat.Latest, "spec", "node1");
        var inspected = await InspectedJournal.OfFilesAsync(journal.Files!, identity, isInUse: false);

        Assert.Single(inspected.Errors);
        Assert.False(new InspectedDirectory(_folder.Path, identity, inspected, []).IsDamaged);
    }

    protected override void AfterAll()
    {
        base.AfterAll();

        // The TestKit would do this only afterwards, and Windows cannot delete the lock file that the store has open.
        Shutdown();
        _folder.Dispose();
    }

    private static Akka.Configuration.Config ConfigOf(RaftJournal journal) =>
        journal.Settings.WithFallback(journal.Defaults).WithFallback(Raft.DefaultConfig);

    private static byte[] Written(SnapshotHeader header)
    {
        using var file = new MemoryStream();
        SnapshotFileWriter.Write(file, header, new SessionsCapture<Answer>(TimeSpan.Zero, []), state => state.Write("no JSON"u8));
        return file.ToArray();
    }

    private InspectedSnapshot Inspect(byte[] bytes, ISnapshotStateMachine? machine = null)
    {
        var path = Path.Combine(_folder.Path, "backup");
        File.WriteAllBytes(path, bytes);
        var inspected = InspectedSnapshot.Read(path, _ => machine, progress: null);
        Assert.NotNull(inspected.Error);
        return inspected;
    }
}
