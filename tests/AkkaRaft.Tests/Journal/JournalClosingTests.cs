using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Journal;

/// <summary>The owner of a data directory finishes its work on the journal before it unlocks the directory.</summary>
public sealed class JournalClosingTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<string> _warnings = [];

    [Fact]
    public void The_directory_stays_locked_until_a_running_check_has_ended()
    {
        var journal = new CheckedJournal();
        var directory = Lock(journal);
        var stop = new Thread(directory.Dispose);
        journal.DuringCheck = () =>
        {
            stop.Start();
            Assert.True(SpinWait.SpinUntil(() => !stop.IsAlive || IsWaiting(stop), Eventually.Timeout));
            Assert.Contains("is in use", Assert.Throws<RaftJournalException>(() => Lock(journal)).Message);
        };

        directory.OpenJournal();
        stop.Join();

        Lock(journal).Dispose();
    }

    [Fact]
    public void A_change_from_the_background_ends_before_the_directory_is_unlocked_or_does_not_begin()
    {
        var journal = new CheckedJournal();
        var directory = Lock(journal);
        var stop = new Thread(directory.Dispose);

        directory.WhileLocked(() =>
        {
            stop.Start();
            Assert.True(SpinWait.SpinUntil(() => !stop.IsAlive || IsWaiting(stop), Eventually.Timeout));
            Assert.Contains("is in use", Assert.Throws<RaftJournalException>(() => Lock(journal)).Message);
        });
        stop.Join();

        Assert.Throws<ObjectDisposedException>(() => directory.WhileLocked(() => Assert.Fail("The change has begun.")));
    }

    [Fact]
    public void A_former_owner_neither_opens_nor_renames_the_journal()
    {
        var directory = Lock(SqliteRaftJournal.In(_folder.Path));
        directory.OpenJournal();
        directory.Dispose();

        Assert.Throws<ObjectDisposedException>(directory.OpenJournal);
        Assert.Throws<ObjectDisposedException>(() => directory.SetAside([], DateTimeOffset.UnixEpoch));
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path, "*.damaged-*"));
    }

    [Fact]
    public void A_stop_unlocks_the_directory_if_a_tool_has_locked_the_file()
    {
        var journal = SqliteRaftJournal.In(_folder.Path);
        var directory = Lock(journal);
        directory.OpenJournal();
        using var tool = SqliteFile.OpenExisting($"Data Source={SqliteFile.PathIn(_folder.Path)}");
        SqliteFile.Scalar(tool, "PRAGMA locking_mode=EXCLUSIVE; BEGIN EXCLUSIVE");

        directory.Dispose();

        Assert.Empty(_warnings);
        Lock(journal).Dispose();
    }

    public void Dispose() => _folder.Dispose();

    private static bool IsWaiting(Thread thread) => thread.ThreadState.HasFlag(ThreadState.WaitSleepJoin);

    private DataDirectory Lock(RaftJournal journal) =>
        DataDirectory.Lock(_folder.Path, journal, new DirectoryIdentity(ClusterFormat.Latest, "app", "node1"), _warnings.Add);

    private sealed class CheckedJournal() : RaftJournal("none", Config.Empty, Config.Empty)
    {
        public Action DuringCheck { get; set; } = () => { };

        public override void Prepare(ServerId server) => DuringCheck();
    }
}
