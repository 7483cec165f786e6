using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Commands;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Tables;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Platforms;

/// <summary>The program and a host run on .NET for Windows, under Wine. Their clients and peers run on Linux.</summary>
[Trait("Lane", "nightly-windows")]
public sealed class WindowsTests
{
    private const string FrequentSnapshots = "snapshot-entries = 20";
    private const int Moved = 2;

    [FactWith(SystemPackage.Wine, SystemPackage.Script)]
    public async Task The_PowerShell_script_builds_and_runs_a_cluster()
    {
        using var checkout = new CheckoutCopy();
        var port = Ports.Row(3);
        var tools = Path.Combine(SystemPackages.Cache, "wine/powershell");
        var pwsh = Directory.GetFiles(tools, "pwsh.dll", SearchOption.AllDirectories).Single(file => file.EndsWith("/win/pwsh.dll"));
        var command = $"'{SystemPackages.Wine}' dotnet '{pwsh}' -NoProfile -ExecutionPolicy RemoteSigned -File run-cluster.ps1"
            + $" --port {port} --etcd-port 0 --no-dashboard";

        // Under Wine, PowerShell runs only on a terminal.
        string[] onTerminal = ["script", "--quiet", "--command", $"stty cols 200; {command}", "/dev/null"];
        using var script = new RunningProgram(checkout.Root, onTerminal) { KillsDescendants = true };
        await script.UntilAsync("a leader", () => Task.FromResult(script.Output.Contains("leads")), TimeSpan.FromMinutes(6));

        var akkaraft = Path.Combine(checkout.Root, "src/AkkaRaft.Node/bin/Release/net10.0/akkaraft.exe");
        (await CommandLineRun.SetAsync("colour", "blue", "--timeout", "40", "--contact", $"127.0.0.1:{port}")).AssertSucceeded();
        var read = await CommandLineRun.RunOtherAsync(
            SystemPackages.Wine, akkaraft, "get", "colour", "--timeout", "40", "--contact", $"127.0.0.1:{port + 1}");
        Assert.Equal("blue", read.AssertSucceeded().Trim());
    }

    /// <summary>Each start opens the directory that the other system has left, without a graceful shutdown.</summary>
    [TheoryWith(SystemPackage.Wine)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_host_with_state_on_disk_moves_from_Linux_to_Windows_and_back(bool usesFileJournal)
    {
        await using var cluster = new WarehouseCluster(size: 3, FrequentSnapshots, WarehouseTls.Off);

        // A user's folder on Windows has the user's name, which need not be ASCII.
        var parent = cluster.PathOf("Jürgen 李");
        cluster.Adjust = options => options with { Directory = Path.Combine(parent, options.Id), UsesFileJournal = usesFileJournal };
        await cluster.StartAllAsync();
        await cluster.StepUntilAsync("two snapshots", async () => await cluster.StatusAsync(Moved) is { CompactedIndex.Value: > 0 });

        // It restores its own snapshot, and then takes others.
        cluster.Start(Moved, SystemPackages.Wine);
        await cluster.AssertRowsAsync(Moved);
        await cluster.StepAsync(5);
        var before = await cluster.Client.StatusAsync(cluster.ContactOf(Moved));
        await cluster.Client.TakeSnapshotAsync(cluster.ContactOf(Moved));
        await cluster.UntilAsync(Moved, "to take a snapshot", status => status.SnapshotIndex >= before.LastApplied);
        await cluster.StepAsync(70);

        // It installs the leader's snapshot.
        cluster.Kill(Moved);
        await cluster.StepAsync(70);
        cluster.Start(Moved, SystemPackages.Wine);
        await cluster.AssertRowsAsync(Moved);

        // It leads, and sends a snapshot.
        await cluster.Client.TransferLeadershipAsync(new ServerId("node3"));
        cluster.Kill(1);
        var missed = (await cluster.Client.StatusAsync(cluster.ContactOf(Moved))).CommitIndex;
        await cluster.StepUntilAsync(
            "a compaction", async () => await cluster.StatusAsync(Moved) is { } now && now.CompactedIndex > missed);
        cluster.Start(1);
        await cluster.AssertRowsAsync(0, 1, Moved);

        cluster.Start(Moved);
        await cluster.AssertRowsAsync(0, 1, Moved);

        // A repair would have fetched the same rows from the others.
        Assert.Empty(Directory.GetFileSystemEntries(parent, "*.damaged-*", SearchOption.AllDirectories));
    }

    /// <summary>This tests the refusal, and not the limit of Windows that makes it necessary.</summary>
    [FactWith(SystemPackage.Wine)]
    public async Task A_host_refuses_a_path_for_its_rows_that_RocksDB_could_not_open()
    {
        await using var cluster = new WarehouseCluster(size: 1, FrequentSnapshots, WarehouseTls.Off);
        cluster.Adjust = options => options with { SnapshotDirectory = cluster.PathOf(new string('d', 180)) };

        var host = cluster.Start(0, SystemPackages.Wine);

        Assert.NotEqual(0, await host.ExitCodeAsync());
        Assert.Contains("UseStateOnDisk needs a full path of at most 180 characters", host.Output);
    }

    /// <summary>
    /// This is all of TLS that Wine allows. Its SChannel never asks a client for a certificate. It cannot dial either, because its
    /// ApplyControlToken lacks SCHANNEL_SESSION, with which .NET turns off session resumption.
    /// </summary>
    [FactWith(SystemPackage.Wine)]
    public async Task A_host_on_Windows_serves_a_client_over_TLS()
    {
        await using var cluster = new WarehouseCluster(size: 1, FrequentSnapshots, WarehouseTls.ServerOnly);
        cluster.Start(0, SystemPackages.Wine);
        await cluster.StartAllAsync();

        await cluster.StepAsync(50);

        await cluster.AssertRowsAsync(0);
    }
}
