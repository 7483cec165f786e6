using System.ComponentModel;
using System.Globalization;
using System.Text.Json;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.PowerLoss;

/// <summary>A write of a client.</summary>
/// <param name="Key">The key, which no other write has.</param>
/// <param name="Value">The value.</param>
/// <param name="Asked">When it was sent.</param>
/// <param name="Told">When its acknowledgement arrived, or null if none did.</param>
/// <param name="Index">Its entry in the log, if it was acknowledged.</param>
internal sealed record RecordedWrite(string Key, string Value, DateTime Asked, DateTime? Told, long Index);

/// <summary>
/// The file operations of a single-node cluster since its first start, and the acknowledgements that its clients got, on one clock. The
/// recording is stored in a folder, and can be loaded again.
/// </summary>
internal sealed class PowerLossRecording
{
    /// <summary>The node takes snapshots and trims its journal all the time, so that power is also lost in the middle of those.</summary>
    private const string Overrides =
        """
        akka-raft { snapshot-entries = 40, min-free-disk = 0 }
        akka.persistence.journal.file-journal.segment-size = 64KiB
        """;

    /// <summary>Long enough that log segments fill up and are deleted.</summary>
    private const int ValueLength = 1000;

    private const string TraceFile = "trace";
    private const string WritesFile = "writes.json";

    private PowerLossRecording(JournalKind journal, IReadOnlyList<FileOperation> operations, IReadOnlyList<RecordedWrite> writes)
    {
        (Operations, Writes, Options) = (operations, writes, OptionsOf(journal));
        Told = [.. Writes.Select(write => write.Told).OfType<DateTime>().Order()];
    }

    /// <summary>The options that the node ran with. A node that starts on its data needs the same.</summary>
    public TestClusterOptions Options { get; }

    public IReadOnlyList<FileOperation> Operations { get; }

    public IReadOnlyList<RecordedWrite> Writes { get; }

    /// <summary>The times of the acknowledgements.</summary>
    public IReadOnlyList<DateTime> Told { get; }

    /// <summary>Loads an earlier recording.</summary>
    public static PowerLossRecording Read(string folder) => new(
        Enum.Parse<JournalKind>(File.ReadAllText(Path.Combine(folder, "journal"))),
        FileTrace.Read(Path.Combine(folder, TraceFile), File.ReadAllText(Path.Combine(folder, "data-directory"))),
        JsonSerializer.Deserialize<List<RecordedWrite>>(File.ReadAllBytes(Path.Combine(folder, WritesFile)))!);

    /// <summary>Runs a node under strace until the given number of writes is acknowledged, and kills it.</summary>
    /// <param name="folder">Where the recording goes.</param>
    /// <param name="acknowledgements">The number of writes.</param>
    /// <param name="journal">The kind of journal.</param>
    /// <param name="starts">How often to start the node. A start with an existing journal also writes to it.</param>
    public static async Task<PowerLossRecording> MakeAsync(string folder, int acknowledgements, JournalKind journal, int starts = 1)
    {
        Directory.CreateDirectory(folder);
        await using var cluster = TestCluster.Prepare(OptionsOf(journal));
        File.WriteAllText(Path.Combine(folder, "journal"), $"{journal}");
        File.WriteAllText(Path.Combine(folder, "data-directory"), cluster.DataFolder(0));
        var writes = new List<RecordedWrite>();
        for (var start = 1; start <= starts; start++)
        {
            using var strace = StartTraced(cluster.Nodes[0].ConfigFile, Path.Combine(folder, TraceFile));
            try
            {
                writes.AddRange(await WriteAsync(cluster, start, acknowledgements / starts));
            }
            finally
            {
                // strace ends with the process that it traces.
                Signals.Kill(TracedBy(strace));
                await strace.ExitCodeAsync();
            }
        }

        File.WriteAllBytes(Path.Combine(folder, WritesFile), JsonSerializer.SerializeToUtf8Bytes(writes));
        return Read(folder);
    }

    private static TestClusterOptions OptionsOf(JournalKind journal) => new() { Nodes = 1, Overrides = Overrides, Journal = journal };

    /// <summary>The id of the process that strace has started, which is its only child.</summary>
    private static int TracedBy(RunningProgram strace) =>
        int.Parse(File.ReadAllText($"/proc/{strace.Id}/task/{strace.Id}/children"), CultureInfo.InvariantCulture);

    private static async Task<List<RecordedWrite>> WriteAsync(TestCluster cluster, int start, int acknowledgements)
    {
        var left = acknowledgements;
        var clients = Enumerable.Range(0, 4).Select(async client =>
        {
            var writes = new List<RecordedWrite>();
            while (Interlocked.Decrement(ref left) >= 0)
            {
                var (key, value) = ($"{start}-{client}-{writes.Count:000000}", $"value {writes.Count} of client {client}".PadRight(ValueLength));
                var asked = DateTime.UtcNow;
                try
                {
                    var committed = await cluster.Client.ProposeAsync<StoreResponse>(new StoreRequest(new SetKey(key, value).ToMessage()));
                    writes.Add(new RecordedWrite(key, value, asked, DateTime.UtcNow, committed.Index.Value));
                }
                catch (ProposalIndeterminateException)
                {
                    writes.Add(new RecordedWrite(key, value, asked, null, 0));
                }
            }

            return writes;
        });
        return [.. (await Task.WhenAll(clients)).SelectMany(writes => writes)];
    }

    private static RunningProgram StartTraced(string configFile, string trace)
    {
        string[] command =
        [
            "strace", "-f", "-y", "-ttt", "-T", "-xx", "-s", "1000000", "--seccomp-bpf", "-e", $"trace={FileTrace.Calls}",
            "-e", "signal=none", "-A", "-o", trace, "dotnet", typeof(NodeProcess).Assembly.Location, "node", "--config", configFile,
        ];
        try
        {
            return new RunningProgram("", command);
        }
        catch (Win32Exception failure)
        {
            throw new InvalidOperationException(
                "This looks at a node's system calls: install strace (Debian: apt-get install strace).", failure);
        }
    }
}
