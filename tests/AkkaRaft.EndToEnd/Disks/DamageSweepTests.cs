using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Hosting;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Data;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Disks;

/// <summary>Damages the files of a killed node. Each time the node must have all that it acknowledged, or report the damage.</summary>
[Trait("Lane", "nightly-damaged-files")]
public sealed class DamageSweepTests(ITestOutputHelper output)
{
    private const int Sector = 512;

    private static readonly int Places = int.TryParse(Environment.GetEnvironmentVariable("AKKARAFT_SWEEP"), out var places) ? places : 120;

    [Theory]
    [InlineData("sqlite")]
    [InlineData("file-journal")]
    public async Task A_flipped_bit_a_zeroed_sector_or_a_lost_file_never_shortens_the_log(string journal)
    {
        await using var node = await KilledNode.CreateAsync(JournalKinds.Parse(journal));
        Assert.True(await node.StartAsync() >= node.Acknowledged);
        node.Reset();
        Assert.Empty((await DataDirectoryInspection.OfAsync(node.Folder)).Errors);

        var failures = new List<string>();
        var damages = DamagesOf(node.Folder).ToList();
        var reported = 0;
        foreach (var (what, apply) in damages)
        {
            node.Reset();
            apply();
            try
            {
                if (await node.StartAsync() is var last && last < node.Acknowledged)
                {
                    failures.Add($"{what}: the log ends at {last} instead of {node.Acknowledged}");
                }
            }
            catch (Exception refusal) when (refusal is DataDamagedException || IsAmbiguous(refusal, what))
            {
                reported++;
            }
            catch (Exception other)
            {
                failures.Add($"{what}: {other.GetType().Name}: {other.Message}");
            }
        }

        output.WriteLine($"{reported} of {damages.Count} damages were reported.");
        Assert.True(failures.Count == 0, $"{failures.Count} of {damages.Count}:\n{string.Join('\n', failures)}");
    }

    [Fact]
    public async Task A_flipped_bit_in_the_write_ahead_log_of_one_node_loses_no_write_while_another_is_down()
    {
        await using var cluster = TestCluster.Start();
        await cluster.SetAsync("formed", "yes");
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        await cluster.KillAsync(2);
        for (var i = 1; i <= 50; i++)
        {
            await cluster.SetAsync($"key-{i:d2}", "value");
        }

        await Task.WhenAll(cluster.KillAsync(0), cluster.KillAsync(1));
        var log = $"{cluster.JournalFile(1)}-wal";
        FlipBit(log, File.ReadAllBytes(log).AsSpan().IndexOf("key-05"u8), bit: 0);
        var damaged = File.ReadAllBytes(log);

        Assert.Contains((await DataDirectoryInspection.OfAsync(cluster.DataFolder(1))).Errors, error => error.Contains("raft.db-wal"));
        cluster.StartNode(1);
        cluster.StartNode(2);
        await Eventually.IsTrueAsync("node2 to report the damage", () => Task.FromResult(cluster.LastLines(1).Contains("is damaged")));
        Assert.Equal(damaged, File.ReadAllBytes(log));
        cluster.StartNode(0);

        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        Assert.Equal(51, (await ClusterChecks.ReadAllAsync(cluster)).Count);
    }

    [Fact]
    public async Task A_host_refuses_a_journal_whose_write_ahead_log_was_cut_short()
    {
        using var live = new TemporaryFolder();
        using var copy = new TemporaryFolder();
        await using (var first = SqliteHost.In(live.Path))
        {
            await first.StartAsync();
            var client = first.Client;
            await client.ActivateVersionAsync(1);
            var earlier = await File.ReadAllBytesAsync(Path.Combine(live.Path, "raft.db-wal"));
            await client.ActivateVersionAsync(1);
            await client.ActivateVersionAsync(1);
            var files = Directory.GetFiles(live.Path).Where(file => Path.GetFileName(file) != "lock").ToList();
            files.ForEach(file => File.Copy(file, Path.Combine(copy.Path, Path.GetFileName(file))));
            await File.WriteAllBytesAsync(Path.Combine(copy.Path, "raft.db-wal"), earlier);
        }

        await using var second = SqliteHost.In(copy.Path);
        var refusal = await Assert.ThrowsAsync<RaftStartException>(() => second.StartAsync());

        Assert.Contains("raft.db-wal is damaged or missing", refusal.Message);
    }

    /// <summary>Some damage looks like the directory of another server, or like a record of a newer version. Both are refused.</summary>
    private static bool IsAmbiguous(Exception refusal, string what) =>
        (refusal is RaftJournalException or RaftConfigurationException && what.Contains("identity.json"))
        || refusal.Message.Contains("is not an AkkaRaft manifest");

    private static IEnumerable<(string What, Action Apply)> DamagesOf(string folder)
    {
        var random = new Random(32);
        var files = Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Where(file => Path.GetFileName(file) != "lock")
            .Where(file => File.ReadAllBytes(file).AsSpan().ContainsAnyExcept((byte)0)).Order(StringComparer.Ordinal).ToList();
        foreach (var file in files)
        {
            var name = Path.GetFileName(file);
            var bytes = File.ReadAllBytes(file);
            var used = bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
            yield return ($"{name} deleted", () => File.Delete(file));
            yield return ($"{name} cut short", () => File.WriteAllBytes(file, bytes[..(used / 8)]));
            yield return ($"first sector of {name}", () => ZeroSector(file, 0));
            yield return ($"last used sector of {name}", () => ZeroSector(file, used - 1));
            yield return ($"header of {name}", () => FlipBit(file, Math.Min(17, used - 1), bit: 0));
        }

        if (files.Exists(file => file.EndsWith(".db")))
        {
            // No checksum covers these columns.
            foreach (var change in new[] { "writer_uuid = 'another'", "identifier = 122", "manifest = 'Je'", "created = -1" })
            {
                var update = $"UPDATE journal SET {change} WHERE ordering = (SELECT max(ordering) - 5 FROM journal)";
                yield return (change, () => NodeData.Execute(folder, update));
            }
        }

        var journal = files.FindAll(file => file.EndsWith(".db") || file.EndsWith("-wal") || file.EndsWith(".segment"));
        var lengths = journal.ConvertAll(file => File.ReadAllBytes(file).AsSpan().LastIndexOfAnyExcept((byte)0) + 1);
        for (var place = 0; place < Places; place++)
        {
            var index = random.Next(journal.Count);
            var file = journal[index];
            var offset = random.Next(lengths[index]);
            var bit = random.Next(8);
            yield return place % 2 == 0
                ? ($"bit {bit} of byte {offset} of {Path.GetFileName(file)}", () => FlipBit(file, offset, bit))
                : ($"sector at byte {offset} of {Path.GetFileName(file)}", () => ZeroSector(file, offset));
        }
    }

    private static void FlipBit(string file, int offset, int bit)
    {
        var bytes = File.ReadAllBytes(file);
        bytes[offset] ^= (byte)(1 << bit);
        File.WriteAllBytes(file, bytes);
    }

    private static void ZeroSector(string file, int offset)
    {
        var bytes = File.ReadAllBytes(file);
        var start = offset - (offset % Sector);
        Array.Clear(bytes, start, Math.Min(Sector, bytes.Length - start));
        File.WriteAllBytes(file, bytes);
    }
}
