using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.Messages;
using AkkaRaft.TestKit;
using Xunit.Abstractions;

namespace AkkaRaft.Tests.Server.Snapshots;

/// <summary>Snapshots as users see them: logs stay short, servers restart from them, and lagging followers receive one.</summary>
public sealed class SnapshotTests : RaftTestKit
{
    private static readonly ServerId Node1 = new("node1");
    private static readonly ServerId Node3 = new("node3");

    private ServerId? _stopped;

    public SnapshotTests(ITestOutputHelper output)
        : base(
            config: "akka-raft { snapshot-entries = 10 }",
            output: output,
            snapshots: true)
    {
    }

    [Fact]
    public async Task A_log_is_compacted_up_to_the_snapshot_before_the_last()
    {
        await WriteAsync(35);
        await AwaitConvergence();

        foreach (var server in Servers)
        {
            Assert.Equal(2, FilesOf(server).Count);
            Assert.True(Status(server).SnapshotIndex >= new LogIndex(30), $"{server} has a snapshot of {Status(server).SnapshotIndex}");
            Assert.True(Status(server).CompactedIndex >= new LogIndex(20), $"{server} has its log from {Status(server).CompactedIndex}");
            Assert.True(Journal(server).FirstSequenceNr > 1, $"{server} has its whole journal");
        }
    }

    [Fact]
    public async Task A_restarted_server_begins_with_its_snapshot()
    {
        await WriteAsync(35);
        await AwaitConvergence();
        await StopNode3Async();
        await StartNode3Async();
        await WriteAsync(1);
        await AwaitConvergence();

        Assert.True(Applied(Node3).Count < 20, $"{Applied(Node3).Count} commands were applied again");
        AssertSameState(36);
    }

    /// <summary>Regression: a duplicate request caused a second snapshot, at an entry that nobody had asked for.</summary>
    [Fact]
    public async Task A_repeated_request_does_not_take_another_snapshot()
    {
        await WriteAsync(5);
        await AwaitConvergence();
        var wanted = Status(Node1).LastApplied;
        Want(wanted);
        await Await(() => Status(Node1).SnapshotIndex >= wanted, "a snapshot");
        var taken = Status(Node1).SnapshotIndex;
        await WriteAsync(1);
        await AwaitConvergence();

        Want(wanted);
        await Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(taken, Status(Node1).SnapshotIndex);

        Want(Status(Node1).LastApplied);
        await Await(() => Status(Node1).SnapshotIndex > taken, "another snapshot");
    }

    [Fact]
    public async Task A_follower_that_needs_discarded_entries_gets_a_snapshot()
    {
        await WithoutNode3Async(60);
        Assert.True(Status(Node1).CompactedIndex > new LogIndex(5), "the leader has what node3 lacks");
        await StartNode3Async();
        await AwaitConvergence();

        Assert.True(Status(Node3).CompactedIndex > new LogIndex(5), "node3 was sent entries");
        AssertSameState(63);
    }

    [Fact]
    public async Task Parts_of_a_snapshot_that_are_lost_or_come_twice_do_no_harm()
    {
        await WithoutNode3Async(60);
        NetworkRule[] faults =
        [
            Network.Drop<InstallSnapshot>(probability: 0.3),
            Network.Drop<InstallSnapshotReply>(probability: 0.3),
            Network.Duplicate<InstallSnapshot>(TimeSpan.FromMilliseconds(20), probability: 0.3),
        ];
        await StartNode3Async();
        await Await(() => Status(Node3).SnapshotIndex > LogIndex.Zero, "node3 to have a snapshot", TimeSpan.FromMinutes(5));
        Network.Heal();
        await AwaitConvergence();

        Assert.All(faults, fault => Assert.NotEqual(0, fault.Hits));
        AssertSameState(63);
    }

    [Fact]
    public async Task During_an_install_entries_reach_the_others_and_afterwards_the_receiver()
    {
        await WithoutNode3Async(60);
        var held = Network.Drop<InstallSnapshot>(when: part => part.Offset > 0);
        await StartNode3Async();
        await Await(() => Status(Node1).Progress.Any(member => member.Installing is not null), "a snapshot to be on its way");
        await WriteAsync(5);

        Assert.True(Status(Node3).LastApplied < Status(Node1).LastApplied);
        Network.Heal(held);
        await AwaitConvergence();
        AssertSameState(68);
    }

    [Fact]
    public async Task A_damaged_last_snapshot_falls_back_to_the_one_before()
    {
        await WriteAsync(35);
        await AwaitConvergence();
        await StopNode3Async();
        Damage(FilesOf(Node3)[^1]);
        await StartNode3Async();
        await WriteAsync(1);
        await AwaitConvergence();

        AssertSameState(36);
    }

    [Fact]
    public async Task A_snapshot_that_one_start_could_not_read_serves_the_next_start()
    {
        await WriteAsync(35);
        await AwaitConvergence();
        await StopNode3Async();
        var files = FilesOf(Node3);
        using (new FileStream(files[^1], FileMode.Open, FileAccess.ReadWrite, FileShare.None))
        {
            // Without a leader, node3 applies nothing, so it takes no new snapshot.
            await Crash(Node1);
            await Crash(new ServerId("node2"));
            await Restart(Node3);
            await Advance(TimeSpan.FromSeconds(2));
            Assert.Null(Status(Node3).DownReason);
            await Crash(Node3);
        }

        Damage(files[0]);
        await Restart(Node3);
        await Advance(TimeSpan.FromSeconds(2));

        Assert.Null(Status(Node3).DownReason);
        Assert.Equal(files, FilesOf(Node3));
    }

    [Fact]
    public async Task A_server_without_a_good_snapshot_reports_it_and_the_others_continue()
    {
        await WriteAsync(35);
        await AwaitConvergence();
        await StopNode3Async();
        var files = FilesOf(Node3);
        Damage(files[0]);
        File.Delete(files[1]);
        await StartNode3Async();
        await Await(() => Status(Node3).DownReason is not null, "node3 to refuse to run");

        Assert.Contains(files[0], Status(Node3).DownReason);
        Assert.Contains("is missing", Status(Node3).DownReason);
        Assert.Contains("is damaged", Status(Node3).DownReason);
        Assert.Contains("with an empty data directory", Status(Node3).DownReason);
        Assert.Contains("If the other members have the same error, keep the files", Status(Node3).DownReason);
        await WriteAsync(1);
    }

    [Fact]
    public async Task What_a_killed_server_left_unfinished_is_gone_after_its_restart()
    {
        await WriteAsync(35);
        await AwaitConvergence();
        await StopNode3Async();
        string[] orphans =
        [
            "0000000000000000040.unfinished", "0000000000000000040-1-abcdef01.part", "0000000000000000099-1-abcdef01.snapshot",
        ];
        foreach (var orphan in orphans)
        {
            File.WriteAllText(Path.Combine(SnapshotFolder(Node3), orphan), "half");
        }

        await StartNode3Async();
        await AwaitConvergence();

        Assert.DoesNotContain(Directory.GetFiles(SnapshotFolder(Node3)), file => orphans.Contains(Path.GetFileName(file)));
    }

    [Fact]
    public async Task A_journal_whose_head_was_lost_and_not_trimmed_is_refused()
    {
        await WriteAsync(35);
        await AwaitConvergence();
        await StopNode3Async();
        Journal(Node3).Trim(Journal(Node3).FirstSequenceNr + 3);
        await StartNode3Async();
        await Await(() => Status(Node3).DownReason is not null, "node3 to refuse to run");

        Assert.Contains("records are missing", Status(Node3).DownReason);
    }

    [Fact]
    public async Task A_journal_whose_last_record_is_hidden_is_refused_at_the_first_start()
    {
        await WriteAsync(5);
        await AwaitConvergence();
        await StopNode3Async();
        Journal(Node3).HideLast();
        await StartNode3Async();
        await Await(() => Status(Node3).DownReason is not null, "node3 to refuse to run");

        Assert.Contains("were written, but the last readable record is", Status(Node3).DownReason);
        Assert.Contains("with an empty data directory", Status(Node3).DownReason);
        Assert.Contains("If the other members have the same error, keep the files", Status(Node3).DownReason);
    }

    [Fact]
    public async Task A_leader_that_finds_its_snapshots_damaged_takes_another_at_once_for_the_follower_that_needs_it()
    {
        await WithoutNode3Async(60);
        await AwaitConvergence();
        var before = Status(Node1).SnapshotIndex;
        FilesOf(Node1).ForEach(Damage);
        await StartNode3Async();
        await AwaitConvergence();

        Assert.True(Status(Node3).CompactedIndex > new LogIndex(5), "node3 was sent entries");
        Assert.True(Status(Node1).SnapshotIndex > before, $"the leader still has its snapshot of {before}");
        Assert.False(Status(Node1).IsSnapshotUnreadable);
        AssertSameState(63);
    }

    [Fact]
    public async Task A_snapshot_of_another_cluster_is_refused_and_stays()
    {
        await WriteAsync(5);
        await AwaitConvergence();
        await StopNode3Async();
        var foreign = Path.Combine(SnapshotFolder(Node3), "0000000000000000099-1-abcdef01.snapshot");
        using (var file = File.Create(foreign))
        {
            SnapshotFileWriter.Write(
                file,
                new SnapshotHeader("another", new LogIndex(99), new Term(1), ClusterConfiguration.Of(Node3)),
                new SessionsCapture<Answer>(TimeSpan.Zero, []),
                _ => { });
        }

        await StartNode3Async();
        await Await(() => Status(Node3).DownReason is not null, "node3 to refuse to run");

        Assert.Contains("is a snapshot of the cluster 'another'", Status(Node3).DownReason);
        Assert.True(File.Exists(foreign));
    }

    private void Want(LogIndex index) => RaftOf(Node1).Tell(new TakeSnapshotRequest(index), TestActor);

    private protected override RaftSettings Adjust(RaftSettings settings) =>
        settings with { Protocol = settings.Protocol with { SnapshotChunkBytes = 64, MinSnapshotChunksInFlight = 2 } };

    private static void Damage(string file)
    {
        var bytes = File.ReadAllBytes(file);
        bytes[bytes.Length / 2] ^= 1;
        File.WriteAllBytes(file, bytes);
    }

    private List<string> FilesOf(ServerId server) =>
        [.. Directory.GetFiles(SnapshotFolder(server), "*.snapshot").Order(StringComparer.Ordinal)];

    /// <summary>Lets all servers get to know node3, which then stops and misses this many writes.</summary>
    private async Task WithoutNode3Async(int writes)
    {
        await Elect(Node1);
        await WriteAsync(3);
        await AwaitConvergence();
        await StopNode3Async();
        await WriteAsync(writes);
    }

    private async Task WriteAsync(int count)
    {
        for (var i = 0; i < count; i++)
        {
            var leader = await AwaitLeader();
            var write = Propose(leader, $"write {i}");
            await AwaitAnswer(write);
            Assert.True(write.Succeeded);
        }
    }

    private Task StopNode3Async()
    {
        _stopped = Node3;
        return Crash(Node3);
    }

    private Task StartNode3Async()
    {
        _stopped = null;
        return Restart(Node3);
    }

    private bool IsRunning(ServerId server) => _stopped != server && Status(server).DownReason is null;

    private void AssertSameState(int commands) =>
        Assert.All(Servers, server => Assert.Equal($"{commands} commands", Status(server).Digest));
}
