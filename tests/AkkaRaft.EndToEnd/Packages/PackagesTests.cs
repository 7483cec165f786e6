using System.IO.Compression;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Packages;

/// <summary>
/// The output of `dotnet pack`, used as the guide says: outside of the repository, from a folder. These tests run alone, because their
/// build
/// would starve the nodes of others.
/// </summary>
[Collection(nameof(PackagesTests))]
[Trait("Lane", "nightly-packages")]
public sealed partial class PackagesTests(PackageFeed feed) : IClassFixture<PackageFeed>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private string UserHost => feed.Sample(PackageFeed.UserHost);

    /// <summary>The fixture has run the page's first commands.</summary>
    [Fact]
    public async Task The_setup_of_a_host_works_as_printed_on_an_untagged_clone()
    {
        Assert.All(feed.Files, file => Assert.Contains("-alpha.", file));
        var run = feed.Printed("dotnet run --no-build a");
        var nodes = "abc".Select(node => feed.User.Start(feed.Counter, run[..^1] + node)).ToList();
        try
        {
            await Task.WhenAll(nodes.Select(node => node.PrintsAsync("The counter is ")));
            var status = await feed.User.RunAsync(feed.Counter, feed.Printed("akkaraft status --contact app@127.0.0.1:5001"));
            Assert.Contains("leads in term", status);

            nodes[0].Dispose();
            nodes.Add(feed.User.Start(feed.Counter, run));
            await nodes[^1].PrintsAsync("The counter is 20.");
        }
        finally
        {
            nodes.ForEach(node => node.Dispose());
        }
    }

    [Fact]
    public async Task After_a_new_commit_the_printed_commands_update_the_tool_and_all_packages_of_a_project()
    {
        await feed.User.CommitAsync();

        // The commit changes no code, so this saves the minutes of a second build.
        await feed.User.RunAsync(feed.User.Clone, $"export NoBuild=true\n{NewUser.CommandsIn(PackageFeed.SetupPage)[1]}");

        var newer = Directory.GetFiles(Path.Combine(feed.User.Clone, "packages"), "AkkaRaft.Core.*.nupkg").Except(feed.Files);
        var version = Path.GetFileNameWithoutExtension(Assert.Single(newer))["AkkaRaft.Core.".Length..];
        var restored = await File.ReadAllTextAsync(Path.Combine(feed.Counter, "obj", "project.assets.json"));
        Assert.Contains($"AkkaRaft.Hosting/{version}", restored);
        Assert.Contains($"AkkaRaft.Journal.Sqlite/{version}", restored);
        Assert.Contains(version, await feed.User.RunAsync(feed.User.Home, "dotnet tool list --global"));
    }

    [Fact]
    public Task The_readme_works_as_printed() => new FrontPage(feed.User).FollowAsync();

    [Fact]
    public async Task The_template_and_the_tutorial_work_as_printed()
    {
        var create = Tutorial.CommandsIn(1)[1];
        Assert.Contains(NewUser.CommandsIn("src/AkkaRaft.Templates/README.md")[0], create);
        var output = await feed.User.RunAsync(feed.User.Clone, create);
        Assert.Matches("Passed!.* Passed: +21,", output);
        Assert.DoesNotMatch("warning (CS|RAFT|xUnit)", output);

        // Only the ports are changed, because they may be taken.
        var shop = Path.Combine(feed.User.Home, "Shop");
        var raftPorts = Ports.Row(3) / 10;
        var httpPorts = Ports.Row(3) / 10;
        foreach (var name in new[] { "README.md", "Shop/appsettings.Development.json", "Shop/Properties/launchSettings.json" })
        {
            var text = await File.ReadAllTextAsync(Path.Combine(shop, name));
            await File.WriteAllTextAsync(Path.Combine(shop, name), WithFreePorts(text));
        }

        var printed = File.ReadLines(Path.Combine(shop, "README.md")).Select(line => line.Trim()).ToList();
        var run = printed.Single(line => line.StartsWith("dotnet run "));
        var curls = printed.FindAll(line => line.StartsWith("curl ")).ConvertAll(line => $"{line} --silent");
        var nodes = "abc".Select(node => feed.User.Start(shop, run[..^1] + node)).ToList();
        try
        {
            await nodes[0].UntilAsync("a leader", async () => await feed.User.RunAsync(shop, $"{curls[1]} || true") == "0");
            await nodes[0].PrintsAsync("Now listening on");
            Assert.Equal("5", await feed.User.RunAsync(shop, curls[0]));

            nodes[0].Dispose();
            await nodes[1].UntilAsync("the next leader", async () => await feed.User.RunAsync(shop, curls[1]) == "5");
            Assert.True(Directory.Exists(Path.Combine(shop, "data", "a")));
        }
        finally
        {
            nodes.ForEach(node => node.Dispose());
        }

        Directory.Delete(Path.Combine(shop, "data"), recursive: true);
        await new Tutorial(feed.User, shop, WithFreePorts).FollowAsync();

        string WithFreePorts(string text) => text.Replace(":500", $":{raftPorts}").Replace(":501", $":{httpPorts}");
    }

    [Fact]
    public async Task The_published_template_is_precompiled_except_for_LanguageExt()
    {
        var folder = feed.NewFolder("Published");
        var hive = $"--debug:custom-hive {feed.NewFolder("published-templates")}";
        await feed.User.RunAsync(folder, $"dotnet new install AkkaRaft.Templates {hive}\ndotnet new akkaraft {hive}");

        await feed.User.RunAsync(folder, "dotnet publish Published -o app");

        Assert.True(IsPrecompiled("AkkaRaft.dll"));
        Assert.False(IsPrecompiled("LanguageExt.Core.dll"));
        Assert.Contains("CallCountThreshold", await File.ReadAllTextAsync(Path.Combine(folder, "app", "Published.runtimeconfig.json")));

        bool IsPrecompiled(string name)
        {
            using var assembly = new PEReader(File.OpenRead(Path.Combine(folder, "app", name)));
            return assembly.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size > 0;
        }
    }

    [Fact]
    public async Task The_commands_of_the_page_on_testing_give_a_project_that_builds()
    {
        await feed.User.RunAsync(feed.User.Home, NewUser.CommandsIn("docs/guide/testing.md")[0]);

        var specs = Path.Combine(feed.User.Home, "Specs");
        const string spec = "public sealed class Spec() : AkkaRaft.TestKit.RaftTestKit(stateMachine: () => new Bank());";
        await File.WriteAllTextAsync(Path.Combine(specs, "Spec.cs"), spec);
        await feed.User.RunAsync(specs, "dotnet build");
    }

    [Fact]
    public async Task The_install_commands_in_the_packages_readmes_work_as_printed()
    {
        var commands = Directory.GetDirectories(Path.Combine(Checkout.Root, "src"))
            .Select(package => Path.Combine(package, "README.md")).Where(File.Exists).SelectMany(File.ReadLines)
            .Where(line => line.StartsWith("dotnet add ") || line.StartsWith("dotnet tool ")).ToList();

        Assert.NotEmpty(commands);
        await feed.User.RunAsync(feed.NewFolder("readme"), string.Join('\n', ["dotnet new console", .. commands]));
    }

    [Fact]
    public async Task The_program_in_the_main_packages_readme_works_as_printed()
    {
        const string readme = "src/AkkaRaft/README.md";
        var folder = feed.NewFolder("Plain");
        await feed.User.RunAsync(folder, $"dotnet new console\n{NewUser.CommandsIn(readme)[0]}");

        // Only the ports are changed, because they may be taken.
        var program = Regex.Match(ReadmeProgram.Read(readme), "```csharp\n(.*?)```", RegexOptions.Singleline).Groups[1].Value;
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), program.Replace("500", $"{Ports.Row(3) / 10}"));
        await feed.User.RunAsync(folder, "dotnet build -warnaserror");
        var nodes = "123".Select(node => feed.User.Start(folder, $"dotnet run --no-build {node}")).ToList();
        try
        {
            await Task.WhenAll(nodes.Select(node => node.PrintsAsync("The counter is ")));
            Assert.Single(nodes, node => node.Output.Contains("The counter is 15."));
        }
        finally
        {
            nodes.ForEach(node => node.Dispose());
        }
    }

    [Fact]
    public void A_host_on_SQLite_ships_no_other_storage()
    {
        var files = Directory.GetFiles(Path.GetDirectoryName(UserHost)!).Select(Path.GetFileName).ToList();

        Assert.Contains("Microsoft.Data.Sqlite.dll", files);
        Assert.Empty(files.Intersect(["Npgsql.dll", "AkkaRaft.Journal.PostgreSql.dll", "RocksDbSharp.dll"]));
    }

    [Fact]
    public void A_host_of_its_own_state_machine_ships_no_store()
    {
        var files = Directory.GetFiles(Path.GetDirectoryName(feed.Sample("Counter"))!).Select(Path.GetFileName).ToList();

        Assert.Contains("AkkaRaft.Hosting.dll", files);
        Assert.Empty(files.Intersect(["AkkaRaft.KeyValue.dll", "AkkaRaft.Coordination.dll"]));
    }

    [Fact]
    public void A_user_of_the_packages_is_warned_about_a_clock_and_the_samples_get_no_warning()
    {
        var warning = Assert.Single(feed.BuildOutput.Split('\n').Distinct(), line => line.Contains("warning RAFT"));

        Assert.Contains("warning RAFT001: 'DateTime.UtcNow' reads the server's clock", warning);
        Assert.DoesNotContain("AD0001", feed.BuildOutput);
    }

    [Fact]
    public async Task A_wrong_option_is_printed_once_and_fails_the_process()
    {
        var run = await CommandLineRun.RunInAsync(feed.NewFolder("wrong"), "dotnet", UserHost, "b", "a=127.0.0.1:1");

        Assert.NotEqual(0, run.ExitCode);
        Assert.Equal(1, Regex.Count(run.Output + run.Error, "RaftServerOptions.ServerId is 'b'"));
    }

    [Fact]
    public async Task A_host_waits_for_its_peer_and_answers_the_tool_and_a_failing_service_exits_with_1()
    {
        var (ports, folder) = (Ports.Free(2), feed.NewFolder("shop"));
        var members = $"a=127.0.0.1:{ports[0]},b=127.0.0.1:{ports[1]}";
        using var first = new RunningProgram(folder, ["dotnet", UserHost, "a", members]);
        await first.PrintsAsync("Waiting for the cluster");
        await Eventually.IsTrueAsync("the status of the host", async () =>
            (await CommandLineRun.RunInAsync(folder, feed.Tool, "status", "--contact", $"shop@127.0.0.1:{ports[0]}")).ExitCode == 0);

        var second = await CommandLineRun.RunInAsync(folder, "dotnet", UserHost, "b", members, "fail");
        Assert.Contains("The worker failed.", second.Output);
        Assert.Equal(1, second.ExitCode);

        Assert.Equal(0, await first.TerminateAsync());
    }

    [Fact]
    public void Each_package_describes_itself_and_asks_for_ranges_of_others_and_for_the_same_version_of_ours()
    {
        var names = feed.Files.Select(file => Version().Replace(Path.GetFileName(file), "")).Order(StringComparer.Ordinal);
        var projects = Directory.GetDirectories(Path.Combine(ReadmeProgram.RepositoryRoot(), "src"))
            .Where(folder => Path.GetFileName(folder) != "AkkaRaft.Analyzers" && Directory.GetFiles(folder, "*.csproj").Length > 0)
            .Select(folder => Path.GetFileName(folder) is var name and not "AkkaRaft.Node" ? name : "AkkaRaft.Tool");
        Assert.Equal(projects.Order(StringComparer.Ordinal), names);

        foreach (var file in feed.Files)
        {
            using var package = ZipFile.OpenRead(file);
            var entries = package.Entries.Select(entry => entry.FullName).ToList();
            using var specification = package.Entries.Single(entry => entry.FullName.EndsWith(".nuspec", StringComparison.Ordinal)).Open();
            var metadata = XDocument.Load(specification).Root!.Elements().Single();
            Assert.Equal(
                ["MIT", "icon.png", "README.md"],
                new[] { "license", "icon", "readme" }.Select(name => metadata.Element(metadata.Name.Namespace + name)?.Value));
            Assert.Contains("README.md", entries);
            if (entries.Contains("content/.template.config/template.json"))
            {
                // The template has no assembly and no dependencies.
                continue;
            }

            Assert.True(File.Exists(Path.ChangeExtension(file, ".snupkg")), $"{file} has no symbols beside it.");
            Assert.True(
                entries.Exists(name => name is "tools/net10.0/any/hocon/cluster.conf" || (name.StartsWith("lib/", StringComparison.Ordinal)
                    && name.EndsWith(".xml", StringComparison.Ordinal))),
                $"{file} has neither its documentation nor the tool's files.");
            foreach (var dependency in metadata.Descendants(metadata.Name.Namespace + "dependency"))
            {
                var (id, version) = (dependency.Attribute("id")!.Value, dependency.Attribute("version")!.Value);
                Assert.True(
                    id.StartsWith("AkkaRaft", StringComparison.Ordinal) ? Exact().IsMatch(version) : Range().IsMatch(version),
                    $"{Path.GetFileName(file)} asks for {id} {version}. Give it a range in Directory.Packages.props, like [1.5.74, 1.6).");
            }
        }
    }

    [Fact]
    public Task The_samples_and_the_tool_run_outside_of_the_repository() =>
        Task.WhenAll(RunClusterAsync(), SplitAsync(), CountAsync());

    /// <summary>The tool's cluster stores a key, and takes a fourth node.</summary>
    private async Task RunClusterAsync()
    {
        var port = Ports.Row(3);
        using var cluster = new RunningProgram(
            feed.NewFolder("tool"), [feed.Tool, "cluster", "--port", $"{port}", "--etcd-port", "0", "--data", "."])
        {
            KillsDescendants = true,
        };
        await cluster.PrintsAsync(" leads in term ");
        string[] set = ["set", "colour", "blue", "--contact", $"127.0.0.1:{port + 1}"];
        await Eventually.IsTrueAsync(
            "a write", async () => (await CommandLineRun.RunInAsync(feed.NewFolder("tool"), feed.Tool, set)).ExitCode == 0);
        await JoinAsync(port);
        Assert.Equal(0, await cluster.TerminateAsync());
    }

    /// <summary>The guide's host runs three times, and one of them is restarted.</summary>
    private async Task CountAsync()
    {
        var folder = feed.NewFolder("counter");
        var nodes = "abc".Select(node => new RunningProgram(folder, ["dotnet", feed.Sample("Counter"), $"{node}"])).ToList();
        try
        {
            await Task.WhenAll(nodes.Select(node => node.PrintsAsync("The counter is ")));
            Assert.Equal(0, await nodes[0].TerminateAsync());

            nodes.Add(new RunningProgram(folder, ["dotnet", feed.Sample("Counter"), "a"]));
            await nodes[^1].PrintsAsync("The counter is 20.");
        }
        finally
        {
            nodes.ForEach(node => node.Dispose());
        }
    }

    /// <summary>One of three nodes of an Akka.Cluster is killed: another acquires the split-brain resolver's lease, and two stay.</summary>
    private async Task SplitAsync()
    {
        var folder = feed.NewFolder("lease");
        var nodes = Enumerable.Range(1, 3)
            .Select(node => new RunningProgram(folder, ["dotnet", feed.Sample("LeaseMajority"), $"{node}"])).ToList();
        try
        {
            await Task.WhenAll(nodes.Select(node => node.PrintsAsync("This node is up.")));
            nodes[2].Kill();

            await using var session = ClusterConnection.Start([$"akka.tcp://app@127.0.0.1:{feed.LeaseMajorityPort}/user/raft"], Timeout);
            using var deadline = new CancellationTokenSource(Timeout);
            await foreach (var acquired in session.KeyValue.WatchAsync("akka-lease/", fromRevision: 1, deadline.Token))
            {
                Assert.Equal(KeyEventKind.Set, acquired.Kind);
                break;
            }

            Assert.All(nodes.Take(2), node => Assert.False(node.HasExited, "A survivor has downed itself."));
        }
        finally
        {
            nodes.ForEach(node => node.Dispose());
        }
    }

    /// <summary>Adds a node to the cluster with a file that comes with the tool.</summary>
    private async Task JoinAsync(int clusterPort)
    {
        var port = Ports.Free(1)[0];
        string[] options = ["--id", "node4", "--port", $"{port}", "--set", $"akka-raft.cluster-id=local-{clusterPort}"];
        using var node = new RunningProgram(feed.NewFolder("node4"), [feed.Tool, "node", "--config", "hocon/join.conf", .. options]);
        await node.PrintsAsync($"node4 of cluster 'local-{clusterPort}' listens on ");

        // The leader gives the node only seconds to answer, and a busy machine may need more. So retry an attempt that changed nothing.
        CommandLineRun added = null!;
        await Eventually.IsTrueAsync("node4 to answer the leader", async () =>
        {
            added = await CommandLineRun.RunInAsync(
                feed.NewFolder("node4"), feed.Tool,
                "member", "add", "node4", $"127.0.0.1:{port}", "--timeout", "60", "--contact", $"127.0.0.1:{clusterPort}");
            return !added.Error.Contains("Nothing was changed", StringComparison.Ordinal);
        });
        Assert.True(added.ExitCode == 0, $"{added.Output}{added.Error}");
        Assert.Matches("node4 .* voter ", added.Output);
    }

    [GeneratedRegex(@"\.[0-9]+\.[0-9]+\.[0-9]+.*$")]
    private static partial Regex Version();

    [GeneratedRegex(@"^\[[^,]+\]$")]
    private static partial Regex Exact();

    [GeneratedRegex(@"^\[[^,]+, [^,]+\)$")]
    private static partial Regex Range();

    /// <summary>If the test class itself defined the collection, xunit would create its fixture twice.</summary>
    [CollectionDefinition(nameof(PackagesTests), DisableParallelization = true)]
    public sealed class Alone;
}
