using Akka.Hosting;
using AkkaRaft.Core;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Server;
using AkkaRaft.Testing;
using AkkaRaft.Tests.Server.Applying;
using AkkaRaft.Tests.Wire;

namespace AkkaRaft.Tests.Hosting;

/// <summary>A host takes backups on a schedule, and starts from one.</summary>
[Trait("Lane", "ci")]
public sealed class HostedBackupTests : IDisposable
{
    private static readonly TimeSpan Often = TimeSpan.FromMilliseconds(200);

    private readonly string _folder = Directory.CreateTempSubdirectory("akkaraft-backups-").FullName;
    private readonly int _port = Ports.Free(1)[0];

    private string Backups => Path.Combine(_folder, "backups");

    private string Contact => $"akka.tcp://app@127.0.0.1:{_port}";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_backup_is_restored_only_into_an_empty_directory(bool usesSqlite)
    {
        var backup = await BackUpLedgerAsync();
        void Restore(RaftServerOptions raft)
        {
            raft.RestoreFrom = backup;
            if (usesSqlite)
            {
                raft.UseSqlite(Path.Combine(_folder, "new"));
            }
        }

        await using (var restored = await StartAsync("new", () => new Ledger(), Restore))
        {
            Assert.Equal(12, await restored.Client.ProposeAsync(new Deposit("ann", 5)));
        }

        // Without the identity file, the journal itself must show that the server has data.
        File.Delete(backup);
        File.Delete(Path.Combine(_folder, "new", "identity.json"));
        await using var restarted = await StartAsync("new", () => new Ledger(), Restore);
        Assert.Equal(12, await restarted.Client.QueryAsync(new Balance("ann")));
    }

    [Fact]
    public async Task Another_state_machine_refuses_the_backup_and_the_directory_stays_usable()
    {
        var backup = await BackUpLedgerAsync();

        var refusal = await RefusalAsync(() => new KeyValueStore(), backup);

        Assert.Contains("the state of Ledger, and this server runs KeyValueStore", refusal);
        await using var restored = await StartAsync("new", () => new Ledger(), raft => raft.RestoreFrom = backup);
        Assert.Equal(7, await restored.Client.QueryAsync(new Balance("ann")));
    }

    [Fact]
    public async Task A_damaged_or_missing_backup_stops_the_host_instead_of_starting_it_empty()
    {
        var backup = await BackUpLedgerAsync();
        var bytes = await File.ReadAllBytesAsync(backup);
        bytes[^30] ^= 1;
        await File.WriteAllBytesAsync(backup, bytes);

        Assert.Contains("checksum", await RefusalAsync(() => new Ledger(), backup));
        Assert.Contains("nowhere.backup", await RefusalAsync(() => new Ledger(), Path.Combine(_folder, "nowhere.backup")));
    }

    [Fact]
    public async Task A_restore_does_not_delete_the_snapshots_of_a_lost_journal()
    {
        var backup = await BackUpLedgerAsync();
        var snapshots = Directory.CreateDirectory(Path.Combine(_folder, "new", "snapshots")).FullName;
        var last = Path.Combine(snapshots, "last.snapshot");
        File.Copy(backup, last);

        Assert.Contains(last, await RefusalAsync(() => new Ledger(), backup));
        Assert.True(File.Exists(last));
    }

    [Fact]
    public async Task The_schedule_keeps_the_last_backups_and_those_of_an_earlier_history()
    {
        await using (var first = await StartAsync("old", () => new Ledger(), Schedule))
        {
            await first.Client.ProposeAsync(new Deposit("ann", 7));
            await AwaitNewBackupsAsync(3);
        }

        var earlier = Directory.GetFiles(Backups, "*.backup").Order(StringComparer.Ordinal).ToList();
        Assert.InRange(earlier.Count, 2, 3);
        await using (var empty = await StartAsync("empty", () => new Ledger(), Schedule))
        {
            await AwaitNewBackupsAsync(3);
        }

        Assert.All(earlier.TakeLast(2), file => Assert.True(File.Exists(file)));
        await using var restored = await StartAsync("new", () => new Ledger(), raft => raft.RestoreFrom = earlier[^1]);
        Assert.Equal(7, await restored.Client.QueryAsync(new Balance("ann")));
    }

    [Fact]
    public async Task The_store_is_backed_up_and_restored_in_the_same_way()
    {
        await using (var first = await StartAsync("old", () => new KeyValueStore(), Schedule))
        {
            using var store = KeyValueClient.Create(first.Client.System, Contact);
            await first.Client.WhenReadyAsync();
            await store.SetAsync("colour", "blue");
            await AwaitNewBackupsAsync(2);
        }

        var latest = Directory.GetFiles(Backups, "*.backup").Max(StringComparer.Ordinal);
        await using var restored = await StartAsync("new", () => new KeyValueStore(), raft => raft.RestoreFrom = latest);
        using var again = KeyValueClient.Create(restored.Client.System, Contact);
        await restored.Client.WhenReadyAsync();
        Assert.Equal("blue", (await again.GetAsync("colour"))?.Value.ToString());
    }

    [Fact]
    public async Task Of_two_nodes_that_begin_the_same_backup_at_once_only_the_first_keeps_it()
    {
        await using var host = await StartAsync("old", () => new Ledger(), _ => { });
        var settings = StoredValues.Settings with
        {
            BackupDirectory = Backups,
            BackupInterval = TimeSpan.FromMinutes(2),
        };
        var first = new HeldBackup();
        var second = new HeldBackup();
        host.System.ActorOf(BackupScheduler.PropsOf(settings with { ServerId = new ServerId("first") }, first));
        await first.Begun.Task.WaitAsync(Eventually.Timeout);
        host.System.ActorOf(BackupScheduler.PropsOf(settings with { ServerId = new ServerId("second") }, second));
        await second.Begun.Task.WaitAsync(Eventually.Timeout);

        first.Released.SetResult();
        await Eventually.IsTrueAsync("the first backup", () => Directory.GetFiles(Backups, "*.backup").Length == 1);
        second.Released.SetResult();
        await Eventually.IsTrueAsync("the end of the second", () => Directory.GetFiles(Backups, "*unfinished").Length == 0);

        Assert.Single(Directory.GetFiles(Backups));
    }

    [Fact]
    public void A_backup_never_deletes_a_newer_one_whose_node_may_be_deleting_it()
    {
        var folder = new BackupFolder(StoredValues.Settings with { BackupDirectory = Backups, BackupsToKeep = 1 }, "region");
        var now = DateTimeOffset.UtcNow;
        Keep(now.AddHours(-1));
        var newer = Keep(now.AddMilliseconds(5));

        var own = Keep(now);

        Assert.Equal([own, newer], Directory.GetFiles(Backups).Order(StringComparer.Ordinal));

        string Keep(DateTimeOffset time)
        {
            using var file = folder.Begin();
            return folder.Keep(file, time, history: 1, out _);
        }
    }

    [Fact]
    public async Task A_cancelled_backup_does_not_make_commands_wait_for_its_capture()
    {
        var capture = new HeldCapture();
        await using var node = await StartAsync("new", () => new Echo(capture), _ => { });
        await node.Client.ProposeAsync<long>(1L);
        using var cancellation = new CancellationTokenSource();
        try
        {
            capture.Holds = true;
            var backup = node.Client.BackupAsync(Stream.Null, Contact, cancellation.Token);
            await capture.Begun.Task.WaitAsync(Eventually.Timeout);
            await cancellation.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => backup);

            // The first commands may overtake the request that drops the backup.
            for (var command = 0L; command < 20; command++)
            {
                Assert.Equal(command, (await node.Client.ProposeAsync<long>(command)).Result);
            }
        }
        finally
        {
            capture.Released.SetResult();
        }
    }

    private void Schedule(RaftServerOptions raft)
    {
        raft.BackupDirectory = Backups;
        raft.BackupInterval = Often;
        raft.BackupsToKeep = 2;
    }

    /// <summary>The first of them may have begun before the call.</summary>
    private async Task AwaitNewBackupsAsync(int count)
    {
        string[] Files() => Directory.Exists(Backups) ? Directory.GetFiles(Backups, "*.backup") : [];
        var seen = Files().ToHashSet();
        var wanted = seen.Count + count;
        await Eventually.IsTrueAsync($"{count} backups", () =>
        {
            seen.UnionWith(Files());
            return Task.FromResult(seen.Count >= wanted);
        });
    }

    private async Task<string> BackUpLedgerAsync()
    {
        await using var node = await StartAsync("old", () => new Ledger(), _ => { });
        await node.Client.ProposeAsync(new Deposit("ann", 7));
        var path = Path.Combine(_folder, "ledger.backup");
        await using var file = File.Create(path);
        await node.Client.BackupAsync(file, Contact);
        return path;
    }

    private async Task<string> RefusalAsync(Func<IStateMachine> create, string backup)
    {
        await using var node = Create("new", create, raft => raft.RestoreFrom = backup);
        var refusal = await Assert.ThrowsAsync<RaftStartException>(node.StartAsync);
        return refusal.Message;
    }

    private async Task<TestHost> StartAsync(string directory, Func<IStateMachine> create, Action<RaftServerOptions> configure)
    {
        var node = Create(directory, create, configure);
        await node.StartAsync();
        return node;
    }

    private TestHost Create(string directory, Func<IStateMachine> create, Action<RaftServerOptions> configure) => new(akka => akka
        .AddHocon(KeyValueConfiguration.DefaultConfig, HoconAddMode.Append)
        .AddHocon("akka-raft.listen-before-forming = 1ms", HoconAddMode.Prepend)
        .WithRaftClient(client => client.Timeout = TimeSpan.FromMinutes(1))
        .WithRaft(_ => create(), raft =>
        {
            raft.ServerId = "a";
            raft.AddMembers($"a=127.0.0.1:{_port}").UseFileJournal(Path.Combine(_folder, directory));
            configure(raft);
        }));

    private sealed class HeldBackup : IBackupSource
    {
        public TaskCompletionSource Begun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Owner => "region";

        public Task<long> HistoryAsync() => Task.FromResult(1L);

        public async Task<string> WriteAsync(Stream target)
        {
            Begun.TrySetResult();
            await Released.Task;
            return "nothing";
        }
    }

    private sealed class HeldCapture : IStateCapture
    {
        public bool Holds { get; set; }

        public TaskCompletionSource Begun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new();

        public void WriteTo(Stream target)
        {
            if (Holds)
            {
                Begun.TrySetResult();
                Released.Task.Wait();
            }
        }
    }

    private sealed class Echo(IStateCapture capture) : ISnapshotStateMachine
    {
        public object Apply(LogIndex index, object command) => command;

        public object Query(object query) => query;

        public IStateCapture Capture() => capture;

        public void Restore(Stream source) => source.CopyTo(Stream.Null);
    }
}
