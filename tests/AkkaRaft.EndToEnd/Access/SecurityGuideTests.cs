using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Access;

/// <summary>Follows the steps of <c>docs/guide/program/secure.md</c> in a shell. Only the ports differ.</summary>
[Trait("Lane", "nightly-etcd")]
public sealed class SecurityGuideTests
{
    [Fact]
    public async Task The_steps_close_the_cluster_of_the_readme_and_keep_its_data()
    {
        using var folder = new TemporaryFolder();
        var ports = "4051 4052 4053 2379 2381 2383".Split(' ').Zip(Ports.Free(6)).ToDictionary();
        string WithPorts(string text) => Regex.Replace(text, string.Join('|', ports.Keys), port => $"{ports[port.Value]}");
        Directory.CreateDirectory(Path.Combine(folder.Path, "hocon"));
        foreach (var file in Directory.GetFiles(Path.Combine(Checkout.Root, "hocon")))
        {
            folder.File($"hocon/{Path.GetFileName(file)}", WithPorts(File.ReadAllText(file)));
        }

        Directory.CreateSymbolicLink(Path.Combine(folder.Path, "deploy"), Path.Combine(Checkout.Root, "deploy"));
        var steps = ReadmeProgram.Read("docs/guide/program/secure.md");
        folder.File("closed.conf", BlocksOf(steps, "hocon").Single());

        // A line with a comment must fail with the comment's words.
        var blocks = string.Concat(BlocksOf(steps, "sh"));
        var commands = Regex.Replace(blocks, @"^ *(\S.*?) +# (.*)$", "fails \"$2\" $1", RegexOptions.Multiline);
        var script = $$"""
            set -ex
            trap 'kill $(jobs -p); wait' EXIT
            export ETCDCTL_DIAL_TIMEOUT=60s ETCDCTL_COMMAND_TIMEOUT=60s
            akkaraft() {
                if [ "$1" = node ]; then exec dotnet '{{CommandLineRun.Program}}' "$@"; fi
                dotnet '{{CommandLineRun.Program}}' "$@" --contact 127.0.0.1:4051 127.0.0.1:4052 127.0.0.1:4053
            }
            fails() { words=$1; shift; if "$@" > printed 2>&1; then exit 1; fi; cat printed; grep -qF "$words" printed; }
            for node in node1 node2 node3; do akkaraft node --config hocon/$node.conf > /dev/null & done
            akkaraft set app/before kept --timeout 60
            kill $(jobs -p); wait
            {{commands}}
            etcdctl --user app:change-me-too get app/before
            """;

        var run = await CommandLineRun.RunInAsync(folder.Path, "bash", "-c", WithPorts(script));

        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        Assert.Contains("app/colour\nblue\n", run.Output);
        Assert.EndsWith("app/before\nkept\n", run.Output);
        Assert.Equal(2, Regex.Count(run.Output, "callers with a trusted certificate"));
    }

    private static IEnumerable<string> BlocksOf(string text, string language) =>
        Regex.Matches(text, $"```{language}\n(.*?) *```", RegexOptions.Singleline).Select(block => block.Groups[1].Value);
}
