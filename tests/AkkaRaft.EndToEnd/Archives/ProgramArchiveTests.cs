using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Archives;

/// <summary>The program archives its store, prints that archive, and restores it to a point.</summary>
[Trait("Lane", "nightly-archive")]
public sealed class ProgramArchiveTests : IDisposable
{
    private readonly TemporaryFolder _backups = new();

    public void Dispose() => _backups.Dispose();

    [Fact]
    public async Task An_operator_finds_a_delete_in_the_archive_and_restores_to_the_entry_before_it()
    {
        await RecordAsync();
        var log = (await CommandLineRun.RunAsync("log", _backups.Path, "--from", "1")).AssertSucceeded();
        var delete = long.Parse(Regex.Match(log, @"(?m)^ *(\d+) .*delete.*colour").Groups[1].Value, provider: null);
        await using var restored = TestCluster.Prepare(new TestClusterOptions());

        (await RestoreAsync(restored, "--up-to", "yesterday")).AssertRefused(2, "a time with its zone");
        (await RestoreAsync(restored, "--up-to", "2001-01-01T00:00Z")).AssertRefused(1, "Nothing was restored", "does not reach back");
        Assert.Contains($"restored to entry {delete - 1} (", (await RestoreAsync(restored, "--up-to", $"{delete - 1}")).AssertSucceeded());
        Array.ForEach([0, 1, 2], node => restored.StartNode(node));

        Assert.Equal([KeyValuePair.Create("colour", "blue")], await ClusterChecks.ReadAllAsync(restored));
    }

    [Fact]
    public async Task A_gap_and_damage_fail_the_commands_that_meet_them()
    {
        await RecordAsync();
        var folders = Directory.GetDirectories(_backups.Path);
        Array.ForEach(folders[1..], folder => Directory.Delete(folder, recursive: true));
        Array.ForEach(Directory.GetFiles(_backups.Path), File.Delete);
        var files = Directory.GetFiles(folders[0]).Order(StringComparer.Ordinal).ToList();
        await using var restored = TestCluster.Prepare(new TestClusterOptions());

        File.Delete(files[1]);
        var withGap = await CommandLineRun.RunAsync("log", folders[0], "--from", "1");
        Assert.Equal(1, withGap.ExitCode);
        Assert.Contains("lacks entries", withGap.Error);
        (await RestoreAsync(restored)).AssertRefused(1, "lacks entries");

        await File.AppendAllTextAsync(files[^1], "\n");
        var damaged = await CommandLineRun.RunAsync("log", _backups.Path);
        Assert.Equal(1, damaged.ExitCode);
        Assert.Contains($"{files[^1]} is damaged", damaged.Error);
    }

    /// <summary>Leaves at least three files for each node, the last one from its graceful shutdown.</summary>
    private async Task RecordAsync()
    {
        await using var cluster = TestCluster.Start(
            overrides: $"akka-raft {{ backup-directory = {HoconText.Quote(_backups.Path)}, archive-log = on }}");
        await cluster.SetAsync("colour", "red");
        await AwaitFilesAsync(1);
        await cluster.SetAsync("colour", "blue");
        await AwaitFilesAsync(2);
        await cluster.Session.KeyValue.DeleteAsync("colour");
        await cluster.SetAsync("later", "too");
        foreach (var node in (int[])[0, 1, 2])
        {
            await cluster.StopAsync(node);
        }
    }

    private Task AwaitFilesAsync(int count) => Eventually.IsTrueAsync(
        $"{count} files of each node",
        () => Directory.GetDirectories(_backups.Path).Count(folder => Directory.GetFiles(folder, "*.entries").Length >= count) == 3);

    private Task<CommandLineRun> RestoreAsync(TestCluster cluster, params string[] options) =>
        CommandLineRun.RunAsync(["restore", _backups.Path, "--config", cluster.Nodes[0].ConfigFile, .. options]);
}
