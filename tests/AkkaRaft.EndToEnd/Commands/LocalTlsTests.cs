using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Commands;

/// <summary><c>akkaraft cluster --tls</c>, with the commands that it prints and the guide's program for it.</summary>
public sealed class LocalTlsTests
{
    private const string Write = "set colour blue";

    [Fact]
    [Trait("Lane", "nightly-commands")]
    public async Task The_printed_commands_work_on_earlier_data_and_only_the_operator_gets_a_backup()
    {
        await using var cluster = new ClusterProcess(nodes: 3);
        await cluster.StartAsync();
        await cluster.OutputAsync("set", "before", "kept");
        await cluster.StopAsync();

        await cluster.StartAsync(more: "--tls");
        var asClient = await CommandAfterAsync(cluster, "As a client: ");
        var asOperator = await CommandAfterAsync(cluster, "As an operator: ");

        (await RunAsync(cluster, asClient)).AssertSucceeded();
        (await RunAsync(cluster, asOperator)).AssertSucceeded();
        var refused = await RunAsync(cluster, asClient.Replace(Write, "backup copy"));
        refused.AssertRefused(ExitCodes.Failure, "a client's certificate can only");
        (await RunAsync(cluster, asOperator.Replace(" status ", " backup copy "))).AssertSucceeded();
        await AssertDashboardShowsALeaderAsync(cluster);
        AssertOnlyTheOwnerReads(Path.Combine(cluster.Folder, "tls"));

        await cluster.StopAsync();
        await cluster.StartAsync(more: "--tls");
        Assert.Equal("kept", (await RunAsync(cluster, asClient.Replace(Write, "get before"))).AssertSucceeded().Trim());
    }

    [FactWith(SystemPackage.Etcd)]
    [Trait("Lane", "nightly-etcd")]
    public async Task The_printed_command_of_etcdctl_works()
    {
        await using var cluster = new ClusterProcess(nodes: 1, "--tls");
        await cluster.StartAsync();

        var put = await CommandAfterAsync(cluster, "Try: ");

        Assert.Equal("OK\n", (await RunAsync(cluster, $"{put} --dial-timeout=30s --command-timeout=30s")).AssertSucceeded());
    }

    [Fact]
    [Trait("Lane", "nightly-commands")]
    public async Task The_program_of_the_guide_connects_with_Akkas_own_transport_and_checks_the_CA()
    {
        await using var cluster = new ClusterProcess(nodes: 1, "--tls") { EtcdPort = 0 };
        using var folder = new TemporaryFolder();
        var program = await ReadmeProgram.BuildAsync(folder, "Plain", GuideProgram(cluster.Port), "AkkaRaft.KeyValue");
        await cluster.StartAsync();
        Directory.CreateSymbolicLink(Path.Combine(folder.Path, "data"), cluster.Folder);
        var withVariable = BlocksOfGuide("sh").Single().Replace("dotnet run", $"dotnet '{program}'");
        var withValidator = $"dotnet '{program}' validator";

        Assert.Contains("Committed {", (await RunProgramAsync(withVariable)).AssertSucceeded());
        Assert.Contains("Committed {", (await RunProgramAsync(withValidator)).AssertSucceeded());

        // The node still accepts the client's certificate, so only the client can end these handshakes.
        File.Delete(Path.Combine(folder.Path, "data"));
        Directory.CreateDirectory(Path.Combine(folder.Path, "data/tls"));
        File.Copy(Path.Combine(cluster.Folder, "tls/client.pfx"), Path.Combine(folder.Path, "data/tls/client.pfx"));
        using var other = new TestAuthority("other");
        folder.File("data/tls/ca.crt", other.Pem);
        foreach (var run in await Task.WhenAll(RunProgramAsync(withVariable), RunProgramAsync(withValidator)))
        {
            Assert.NotEqual(0, run.ExitCode);
            Assert.Contains("rejected by the provided RemoteCertificateValidationCallback", run.Output);
        }

        Task<CommandLineRun> RunProgramAsync(string command) => CommandLineRun.RunInAsync(folder.Path, "sh", "-c", command);
    }

    /// <summary>Returns the guide's program. With an argument, it creates its actor system as the second block does.</summary>
    private static string GuideProgram(int port)
    {
        var blocks = BlocksOfGuide("csharp");
        var parts = blocks[0].Split("using var system = ActorSystem.Create(\"client\", config);\n");
        var code = $$"""
            using System.Security.Cryptography.X509Certificates;
            using Akka.Actor;
            using Akka.Configuration;
            using Akka.Remote.Transport.DotNetty;
            using AkkaRaft;
            using AkkaRaft.KeyValue;
            if (args.Length == 0) { {{blocks[0]}} }
            else { {{parts[0]}}{{blocks[1]}}{{parts[1]}} }
            """;
        return code.Replace(":4051/", $":{port}/");
    }

    private static List<string> BlocksOfGuide(string language)
    {
        var section = ReadmeProgram.Read("docs/guide/clients.md").Split("\n### ").Single(text => text.StartsWith("With Akka's own TLS"));
        return [.. Regex.Matches(section, $"```{language}\n(.*?)```", RegexOptions.Singleline).Select(block => block.Groups[1].Value)];
    }

    private static async Task<string> CommandAfterAsync(ClusterProcess cluster, string label) =>
        (await cluster.LineAsync($"^{label}"))[label.Length..];

    private static Task<CommandLineRun> RunAsync(ClusterProcess cluster, string command) =>
        CommandLineRun.RunInAsync(cluster.Folder, "sh", "-c", command);

    private static async Task AssertDashboardShowsALeaderAsync(ClusterProcess cluster)
    {
        using var http = new HttpClient();
        using var deadline = new CancellationTokenSource(Eventually.Timeout);
        using var events = new StreamReader(await http.GetStreamAsync(new Uri(cluster.Dashboard, "/events"), deadline.Token));
        while (await events.ReadLineAsync(deadline.Token) is { } line)
        {
            if (line.Contains("\"role\":\"leader\"", StringComparison.OrdinalIgnoreCase))
            {
                return;
            }
        }

        Assert.Fail("The dashboard's events ended without a leader.");
    }

    private static void AssertOnlyTheOwnerReads(string folder)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        foreach (var file in Directory.GetFiles(folder))
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        }
    }
}
