using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Journal.Files;
using AkkaRaft.KeyValue;
using static AkkaRaft.EndToEnd.Hosts.HostCluster;

namespace AkkaRaft.EndToEnd.Hosts;

/// <summary>Recovery, restore and inspection from code, and with <c>akkaraft</c> on the directory of a host.</summary>
[Trait("Lane", "nightly-hosts")]
public sealed class HostRecoveryTests
{
    [Theory]
    [InlineData(Typed, Sqlite)]
    [InlineData(Store, Files)]
    public async Task A_cluster_is_rebuilt_from_one_survivor_and_a_forgotten_option_does_not_roll_it_back(string machine, string journal)
    {
        await using var cluster = new HostCluster(machine, journal, size: 3);
        var survivor = await LeaveSurvivorAsync(cluster);
        Directory.Delete(cluster.DirectoryOf(1), recursive: true);
        Directory.Delete(cluster.DirectoryOf(2), recursive: true);
        void Recover(RaftServerOptions raft) => raft.RecoverFrom = raft.ServerId == "a" ? survivor : null;

        await cluster.StartAllAsync(Recover);
        await cluster.AddAsync(1, "cy");
        Assert.Equal(["ann", "bob", "cy"], await cluster.ReadAsync(2));
        var history = (await cluster.StatusAsync(2)).History;

        await cluster.StopAsync(0);
        await cluster.StartAsync(0, Recover);
        await cluster.UntilVoterAsync(0);

        // Even without its disk, the host does not return to the survivor's data.
        await cluster.StopAsync(0);
        Directory.Delete(cluster.DirectoryOf(0), recursive: true);
        await cluster.StartAsync(0, Recover);
        await cluster.UntilVoterAsync(0);
        Assert.Equal(history, (await cluster.StatusAsync(0)).History);
        Assert.Equal(["ann", "bob", "cy"], await cluster.ReadAsync(0));
    }

    [Fact]
    public async Task A_recovery_says_where_snapshots_from_another_folder_must_go()
    {
        await using var cluster = new HostCluster(Typed, Sqlite, size: 1);
        var elsewhere = cluster.PathOf("elsewhere");
        await cluster.StartAllAsync(raft => raft.SnapshotDirectory = elsewhere);
        foreach (var name in new[] { "ann", "bob", "cy" })
        {
            await cluster.AddAsync(0, name);
            await cluster.TakeSnapshotAsync(0);
        }

        await cluster.StopAllAsync();
        var survivor = cluster.PathOf("a.old");
        Directory.Move(cluster.DirectoryOf(0), survivor);

        var advised = Path.Combine(survivor, "snapshots");
        Assert.Contains($"move that folder to {advised}", await cluster.RefusalAsync(0, Recover));
        Directory.Move(elsewhere, advised);

        await cluster.StartAllAsync(Recover);
        Assert.Equal(["ann", "bob", "cy"], await cluster.ReadAsync(0));

        void Recover(RaftServerOptions raft)
        {
            raft.SnapshotDirectory = elsewhere;
            raft.RecoverFrom = survivor;
        }
    }

    [Fact]
    public async Task A_mistaken_recovery_is_refused_and_does_not_use_up_the_survivor()
    {
        await using var cluster = new HostCluster(Typed, Sqlite, size: 1);
        await using var other = new HostCluster(Store, Sqlite, size: 1);
        var survivor = await LeaveSurvivorAsync(cluster);

        Assert.Contains("another state machine", await other.RefusalAsync(0, raft => raft.RecoverFrom = survivor));
        Assert.Contains("is not a data directory", await cluster.RefusalAsync(0, raft => raft.RecoverFrom = cluster.PathOf("typo")));
        Assert.Contains("own data directory", await cluster.RefusalAsync(0, raft => raft.RecoverFrom = cluster.DirectoryOf(0)));
        await other.StartAllAsync();
        Assert.Contains("is in use", await cluster.RefusalAsync(0, raft => raft.RecoverFrom = other.DirectoryOf(0)));
        await other.StopAllAsync();
        Assert.Contains("already has data", await other.RefusalAsync(0, raft => raft.RecoverFrom = survivor));

        await cluster.StartAllAsync(raft => raft.RecoverFrom = survivor);
        Assert.Equal(["ann", "bob"], await cluster.ReadAsync(0));
    }

    [Theory]
    [MemberData(nameof(Kinds), MemberType = typeof(HostCluster))]
    public async Task Code_and_the_program_inspect_the_data_of_a_host_and_find_damage(string machine, string journal)
    {
        await using var cluster = new HostCluster(machine, journal, size: 1);
        await FillAsync(cluster);
        var status = await cluster.StatusAsync(0);
        Assert.Empty((await cluster.InspectAsync(0)).Errors);
        await cluster.StopAllAsync();

        var report = await cluster.InspectAsync(0);
        Assert.Empty(report.Errors);
        Assert.Equal(("app", status.Server, status.Term), (report.ClusterId, report.Server, report.LastLogTerm));
        Assert.True(report.LastLogIndex >= status.CommitIndex);
        var snapshot = Assert.Single(report.Snapshots);
        Assert.Equal(cluster.NewStateMachine().StateMachineName, snapshot.StateMachine);
        Assert.Contains("All checksums are valid", (await CommandLineRun.RunAsync("inspect", cluster.DirectoryOf(0))).AssertSucceeded());

        await File.AppendAllTextAsync(snapshot.Path, "damage");
        Assert.Contains((await cluster.InspectAsync(0)).Errors, error => error.Contains(Path.GetFileName(snapshot.Path)));
    }

    [Theory]
    [InlineData(Sqlite, "cluster.conf")]
    [InlineData(Files, "file-journal.conf")]
    public async Task The_program_recovers_a_host(string journal, string included)
    {
        await using var cluster = new HostCluster(Typed, journal, size: 1);
        var survivor = await LeaveSurvivorAsync(cluster);
        await File.WriteAllTextAsync(cluster.PathOf("a.conf"), $$"""
            include "{{included}}"
            akka.remote.dot-netty.tcp.port = {{cluster.MemberPorts[0]}}
            akka-raft { cluster-id = app, server-id = a, members = [{ id = a, address = "{{cluster.ContactOf(0)}}" }] }
            akka-raft.data-directory = "{{cluster.DirectoryOf(0)}}"
            """);

        var run = await CommandLineRun.RunAsync("recover", survivor, "--config", cluster.PathOf("a.conf"), "--i-accept-data-loss");

        run.AssertSucceeded();
        await cluster.StartAllAsync();
        Assert.Equal(["ann", "bob"], await cluster.ReadAsync(0));
    }

    [Theory]
    [InlineData(Typed, Store)]
    [InlineData(Store, Typed)]
    public async Task A_backup_is_inspected_from_code(string machine, string otherMachine)
    {
        await using var cluster = new HostCluster(machine, Files, size: 1);
        await using var other = new HostCluster(otherMachine, Files, size: 1);
        var backup = cluster.PathOf("guests.backup");
        await FillAsync(cluster);
        await cluster.BackUpAsync(0, backup);

        var report = RaftData.InspectBackup(backup, cluster.NewStateMachine());

        Assert.Null(report.Error);
        Assert.Equal(("app", new FileInfo(backup).Length), (report.ClusterId, report.SizeBytes));
        Assert.Equal(report, RaftData.InspectBackup(backup));
        Assert.Contains($"the state of {report.StateMachine}", RaftData.InspectBackup(backup, other.NewStateMachine()).Error);
        await File.WriteAllBytesAsync(backup, (await File.ReadAllBytesAsync(backup))[..100]);
        Assert.NotNull(RaftData.InspectBackup(backup).Error);
    }

    [Theory]
    [InlineData(Typed, true)]
    [InlineData(Store, true)]
    [InlineData(Typed, false)]
    [InlineData(Store, false)]
    public async Task A_server_without_hosting_is_restored_or_recovered_once(string machine, bool isRestore)
    {
        await using var cluster = new HostCluster(machine, Sqlite, size: 1);
        var backup = cluster.PathOf("guests.backup");
        await FillAsync(cluster);
        await cluster.BackUpAsync(0, backup);
        await cluster.StopAllAsync();
        var config = ConfigurationFactory.ParseString($$"""
            akka { loglevel = OFF, stdout-loglevel = OFF, persistence.journal.plugin = akka.persistence.journal.file-journal }
            akka-raft.data-directory = "{{cluster.PathOf("new")}}"
            akka-raft { cluster-id = plain, server-id = z, client.timeout = 60s, members { z = "akka://plain" } }
            """).WithKeyValue();
        using var system = ActorSystem.Create("plain", Raft.CreateSetup(config));
        var settings = RaftSettings.Of(system);
        Task<bool> FillNewAsync() => isRestore
            ? Raft.RestoreAsync(system, cluster.NewStateMachine, settings, backup)
            : Raft.RecoverAsync(system, cluster.NewStateMachine, settings, new RaftServerOptions().UseSqlite(cluster.DirectoryOf(0)));

        Assert.True(await FillNewAsync());
        Assert.False(await FillNewAsync());

        Raft.Start(system, cluster.NewStateMachine, settings);
        using var store = KeyValueClient.Create(system, "akka://plain");
        var names = machine == Typed
            ? await store.RaftClient.QueryAsync(new ListGuests())
            : [.. (await store.ListAsync().ToListAsync()).Select(entry => entry.Key)];
        Assert.Equal(["ann", "bob"], names);
        await system.Terminate();
    }

    [Fact]
    public async Task The_backup_command_names_the_state_machines_that_it_has_left_out()
    {
        await using var cluster = new HostCluster(Typed, Sqlite, size: 1) { HasSecond = true };
        await cluster.StartAllAsync();

        var run = await CommandLineRun.RunAsync(
            "backup", cluster.PathOf("backup"), "--contact", cluster.ContactOf(0), "--name", "i-snapshot-state-machine", "--timeout", "60");

        Assert.Contains("Back them up with: --name second", run.AssertSucceeded());
    }

    /// <summary>Leaves one name in a snapshot, and one only in the log.</summary>
    internal static async Task FillAsync(HostCluster cluster)
    {
        await cluster.StartAllAsync();
        await cluster.AddAsync(0, "ann");
        await cluster.TakeSnapshotAsync(0);
        await cluster.AddAsync(0, "bob");
    }

    private static async Task<string> LeaveSurvivorAsync(HostCluster cluster)
    {
        await FillAsync(cluster);
        await cluster.UntilCaughtUpAsync(0);
        await cluster.StopAllAsync();
        Directory.Move(cluster.DirectoryOf(0), cluster.PathOf("a.old"));
        return cluster.PathOf("a.old");
    }
}
