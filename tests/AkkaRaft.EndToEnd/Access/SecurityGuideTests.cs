using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Access;

/// <summary>Follows the steps of <c>docs/guide/security.md</c> in a shell. Only the ports differ.</summary>
[Trait("Lane", "nightly-etcd")]
public sealed class SecurityGuideTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, int> _ports = "4051 4052 4053 2379 2381 2383".Split(' ').Zip(Ports.Free(6)).ToDictionary();

    public SecurityGuideTests()
    {
        Directory.CreateDirectory(Path.Combine(_folder.Path, "hocon"));
        foreach (var file in Directory.GetFiles(Path.Combine(Checkout.Root, "hocon")))
        {
            _folder.File($"hocon/{Path.GetFileName(file)}", WithPorts(File.ReadAllText(file)));
        }

        Directory.CreateSymbolicLink(Path.Combine(_folder.Path, "deploy"), Path.Combine(Checkout.Root, "deploy"));
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_steps_close_the_cluster_of_the_readme_and_keep_its_data()
    {
        var steps = Section("Secure the program");
        _folder.File("closed.conf", BlocksOf(steps, "hocon").Single());

        var output = await RunAsync($"""
            for node in node1 node2 node3; do akkaraft node --config hocon/$node.conf > /dev/null & done
            akkaraft set app/before kept --timeout 60
            kill $(jobs -p); wait
            {string.Concat(BlocksOf(steps, "sh"))}
            etcdctl --user app:change-me-too get app/before
            """);

        Assert.Contains("app/colour\nblue\n", output);
        Assert.EndsWith("app/before\nkept\n", output);
        Assert.Equal(2, Regex.Count(output, "callers with a trusted certificate"));
    }

    [Fact]
    public async Task Running_nodes_follow_a_renewal_a_revocation_and_a_new_CA()
    {
        var creation = BlocksOf(Section("Certificates"), "sh");
        var steps = Section("Change certificates");

        // The page tells its reader to wait for a line in each node's log after each change.
        var changes = BlocksOf(steps, "sh").Select(block => block.Contains("certificate.sh") ? $"mark\n{block}await_load\n" : block);
        var output = await RunAsync($$"""
            loads() { grep -c "Loaded the changed TLS files" $1.log || true; }
            mark() { for each in node1 node2 node3; do loads $each > $each.mark; done; }
            await_load() { for each in node1 node2 node3; do until [ $(loads $each) -gt $(cat $each.mark) ]; do sleep 0.2; done; done; }
            {{string.Concat(creation)}}
            akkaraft node --config hocon/tls.conf --id node1 --port 4051 > node1.log &
            akkaraft node --config hocon/tls.conf --id node2 --port 4052 > node2.log &
            akkaraft node --config hocon/tls.conf --id node3 --port 4053 > node3.log &
            export AKKARAFT_TLS_CA=tls/trust/ca.crt AKKARAFT_TLS_CERT=certificates/admin.crt AKKARAFT_TLS_KEY=certificates/admin.key
            akkaraft set colour blue --timeout 60 --tls-cert certificates/app.crt --tls-key certificates/app.key
            cp certificates/admin.crt old.crt; cp certificates/admin.key old.key
            {{string.Concat(changes)}}
            akkaraft status --tls-cert old.crt --tls-key old.key    # refuses the caller with this certificate
            grep "presents a certificate that is revoked (CN=app" node1.log
            akkaraft get colour --timeout 60
            """);

        Assert.EndsWith("\nblue\n", output);
    }

    private static string Section(string heading) => ReadmeProgram.Read("docs/guide/security.md").Split("\n## ")
        .Single(section => section.StartsWith($"{heading}\n", StringComparison.Ordinal));

    private static IEnumerable<string> BlocksOf(string text, string language) =>
        Regex.Matches(text, $"```{language}\n(.*?) *```", RegexOptions.Singleline).Select(block => block.Groups[1].Value);

    private string WithPorts(string text) =>
        Regex.Replace(text, $@"\b({string.Join('|', _ports.Keys)})\b", port => $"{_ports[port.Value]}");

    /// <summary>Runs commands and returns their output. A line with a comment must fail with the comment's words.</summary>
    private async Task<string> RunAsync(string commands)
    {
        var script = $$"""
            set -ex
            trap 'kill $(jobs -p); wait' EXIT
            export ETCDCTL_DIAL_TIMEOUT=60s ETCDCTL_COMMAND_TIMEOUT=60s
            akkaraft() {
                if [ "$1" = node ]; then exec dotnet '{{CommandLineRun.Program}}' "$@"; fi
                dotnet '{{CommandLineRun.Program}}' "$@" --contact 127.0.0.1:4051 127.0.0.1:4052 127.0.0.1:4053
            }
            fails() { words=$1; shift; if "$@" > printed 2>&1; then exit 1; fi; cat printed; grep -qF "$words" printed; }
            {{Regex.Replace(commands, @"^ *(\S.*?) +# (.*)$", "fails \"$2\" $1", RegexOptions.Multiline)}}
            """;
        var run = await CommandLineRun.RunInAsync(_folder.Path, "bash", "-c", WithPorts(script));
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        return run.Output;
    }
}
