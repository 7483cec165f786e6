using AkkaRaft.EndToEnd.Commands;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Migrations;

/// <summary>A user has run <c>run-cluster.sh</c> of format 2, updates the checkout, and runs the script again.</summary>
[Collection(FormerBuilds.Collection)]
[Trait("Lane", "nightly-migration")]
public sealed class RunClusterTests
{
    private const int Nodes = 3;

    private static readonly TimeSpan BuildTimeout = TimeSpan.FromMinutes(6);

    /// <summary>Build servers would outlive the script. An advisory that is newer than a commit must not fail its build.</summary>
    private static readonly Dictionary<string, string?> BuildSettings = new()
    {
        ["MSBUILDDISABLENODEREUSE"] = "1",
        ["UseSharedCompilation"] = "false",
        ["NuGetAudit"] = "false",
    };

    private readonly int _port = Ports.Row(Nodes);

    [Fact]
    public async Task The_script_starts_on_the_data_of_the_former_script_and_reads_its_keys()
    {
        var former = await FormerBuilds.OfFormatTwoAsync();
        using var checkout = new CheckoutCopy();
        List<KeyEntry> written = [];

        await RunAsync(former.Root, ["--data", Path.Combine(checkout.Root, "data")], async store =>
        {
            await store.SetAsync("colour", "blue");
            await store.RaftClient.TakeSnapshotAsync(ContactOf(0));
            await store.SetAsync("shape", "round");
            written = await store.ListAsync().ToListAsync();
        });

        Assert.Equal(["colour", "shape"], written.Select(entry => entry.Key));
        await RunAsync(checkout.Root, [], async store =>
        {
            Assert.Equal(written, await store.ListAsync().ToListAsync());
            await store.SetAsync("size", "small");
            var statuses = await ClusterChecks.CompareStatesAsync(store.RaftClient, [.. Enumerable.Range(0, Nodes).Select(ContactOf)]);
            Assert.Single(statuses.Select(status => status.Digest).Distinct());
        });
    }

    private async Task RunAsync(string checkout, string[] options, Func<KeyValueClient, Task> use)
    {
        string[] command = ["sh", "run-cluster.sh", "--port", $"{_port}", "--etcd-port", "0", "--no-dashboard", .. options];
        using var script = new RunningProgram(checkout, command, BuildSettings) { KillsDescendants = true };
        await script.UntilAsync("a leader", () => Task.FromResult(script.Output.Contains(" leads in term ")), BuildTimeout);
        await using (var session = ClusterConnection.Start([.. Enumerable.Range(0, Nodes).Select(ContactOf)], Eventually.Timeout))
        {
            await use(session.KeyValue);
        }

        Assert.Equal(ExitCodes.Success, await script.TerminateAsync());
    }

    private string ContactOf(int node) => ContactPoint.Parse($"127.0.0.1:{_port + node}", tls: false);
}
