using System.Text.RegularExpressions;
using System.Xml.Linq;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Packages;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Upgrades;

/// <summary>What users have copied from the oldest supported build works with today's packages and today's program.</summary>
[Collection(nameof(RollingUpgradeTests))]
[Trait("Lane", "nightly-upgrade")]
public sealed class ReleasedFilesTests : IAsyncLifetime, IDisposable
{
    /// <summary>No cache can have packages of this version.</summary>
    private const string Version = "0.1.0-upgrade-test";

    /// <summary>If a test here fails, restore what users rely on. Only a break that the changelog announces belongs in this list.</summary>
    private static readonly DeliberateBreak[] Breaks = [];

    private readonly NewUser _user = new();
    private readonly List<RunningProgram> _nodes = [];

    /// <summary>The files have the ports 4051 to 4054.</summary>
    private readonly int _firstPort = Ports.Row(4);

    /// <summary>The export of the released commit.</summary>
    private string Root => Path.Combine(_user.Home, "released");

    public async Task InitializeAsync()
    {
        await ReleasedBuild.ExportAsync(RollingUpgradeTests.OldestCommit, Root);
        Array.ForEach(Breaks, each => each.ApplyIn(Root));
    }

    [Fact]
    public async Task The_samples_and_a_project_from_the_template_build_against_todays_packages_and_pass_their_specs()
    {
        _user.WriteNuGetConfig();
        await PackLibrariesAsync(Path.Combine(_user.Home, "packages"));
        await _user.RunAsync(_user.Home, $"""
            dotnet nuget add source "$PWD/packages" --name akkaraft
            dotnet pack released/src/AkkaRaft.Templates -p:Version={Version} --output template
            dotnet new install template/AkkaRaft.Templates.{Version}.nupkg
            dotnet new akkaraft --output Shop
            """);
        var samples = Directory.GetFiles(Path.Combine(Root, "samples"), "*.csproj", SearchOption.AllDirectories);
        Array.ForEach(samples, ReferToPackages);
        string[] projects = [.. samples, .. Directory.GetFiles(Path.Combine(_user.Home, "Shop"), "*.csproj", SearchOption.AllDirectories)];
        WriteSolution("all.slnx", projects);

        await _user.RunAsync(_user.Home, "dotnet build all.slnx -v:quiet");
        var tested = await _user.RunAsync(_user.Home, "dotnet test all.slnx --no-build -m:1");

        Assert.All(projects, project => Assert.Contains(
            $"\"AkkaRaft/{Version}\"", File.ReadAllText(Path.Combine(Path.GetDirectoryName(project)!, "obj", "project.assets.json"))));
        var passed = Regex.Matches(tested, @"Passed!.* - (\S+)\.dll").Select(match => match.Groups[1].Value);
        Assert.Equal(["Accounts.Specs", "HoconCounter.Specs", "MessageDrops", "Shop.Specs"], passed.Order(StringComparer.Ordinal));
    }

    /// <summary>All files include <c>cluster.conf</c>.</summary>
    [Fact]
    public async Task The_files_of_the_three_nodes_form_a_cluster_and_a_fourth_node_joins_it()
    {
        UseFreePorts();
        for (var node = 1; node <= 3; node++)
        {
            StartNode($"node{node}.conf");
        }

        await AssertServesAsync();

        await StartNode("join.conf", Identify(4)).PrintsAsync(" listens on ");
        Assert.Matches("node4 .* voter ", await RunAsync("member", "add", "node4", $"127.0.0.1:{_firstPort + 3}"));
    }

    [Fact]
    public async Task The_file_for_the_file_journal_starts_a_cluster()
    {
        StartThreeNodes("file-journal.conf");

        await AssertServesAsync();
        Assert.True(Directory.Exists(Path.Combine(Root, "data", "node1", "file-journal")));
    }

    [Fact]
    public async Task The_file_for_Kubernetes_starts_a_cluster_with_its_limits()
    {
        await File.WriteAllTextAsync(Path.Combine(Root, "hocon", "own.conf"), "include \"cluster.conf\"\ninclude \"kubernetes.conf\"\n");
        StartThreeNodes("own.conf");

        await AssertServesAsync();
        Assert.Contains("History size: unlimited", await RunAsync("limits"));
    }

    [Fact]
    public async Task The_file_for_TLS_starts_a_cluster_with_the_certificates_of_the_released_script()
    {
        await _user.RunAsync(Root, """
            for node in node1 node2 node3; do deploy/certificate.sh node $node IP:127.0.0.1; done
            deploy/certificate.sh operator admin
            """);
        StartThreeNodes("tls.conf");

        const string admin = "certificates/admin";
        await AssertServesAsync("--tls-ca", "tls/trust/ca.crt", "--tls-cert", $"{admin}.crt", "--tls-key", $"{admin}.key");
    }

    [FactWith(SystemPackage.PostgreSql)]
    public async Task The_file_for_PostgreSQL_starts_a_cluster()
    {
        await using var server = await PostgresServer.StartNewAsync();
        for (var node = 1; node <= 3; node++)
        {
            await server.ExecuteAsync($"CREATE DATABASE akkaraft_node{node}");
        }

        StartThreeNodes("postgres.conf", "--set", $"akkaraft.postgres={server.ConnectionString}");

        await AssertServesAsync();
        Assert.False(File.Exists(Path.Combine(Root, "data", "node1", "raft.db")), "The journal is in SQLite.");
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose()
    {
        _nodes.ForEach(node => node.Dispose());
        _user.Dispose();
    }

    /// <summary>Replaces a sample's references to the released libraries.</summary>
    private static void ReferToPackages(string file)
    {
        var project = XDocument.Load(file);
        foreach (var reference in project.Descendants("ProjectReference").Where(each => PathIn(each).Contains("/src/")).ToList())
        {
            var name = new XAttribute("Include", Path.GetFileNameWithoutExtension(PathIn(reference)));
            reference.ReplaceWith(new XElement("PackageReference", name, new XAttribute("VersionOverride", Version)));
        }

        project.Save(file);

        static string PathIn(XElement reference) => reference.Attribute("Include")!.Value;
    }

    /// <summary>Packs the assemblies that were built along with the tests, which saves the minutes of another build.</summary>
    private async Task PackLibrariesAsync(string feed)
    {
        var libraries = Directory.GetDirectories(Path.Combine(Checkout.Root, "src"))
            .Where(folder => Path.GetFileName(folder) is not ("AkkaRaft.Node" or "AkkaRaft.Templates"))
            .SelectMany(folder => Directory.GetFiles(folder, "*.csproj"));
        var solution = WriteSolution("libraries.slnx", libraries);
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        string[] properties = [$"-p:Version={Version}", $"-p:PackageOutputPath={feed}", $"-p:NuspecOutputPath={feed}-specs/"];
        string[] pack = ["pack", solution, "--no-build", "-c", configuration, "-nodeReuse:false", .. properties];
        (await CommandLineRun.RunInAsync(_user.Home, "dotnet", pack)).AssertSucceeded();
    }

    private string WriteSolution(string name, IEnumerable<string> projects)
    {
        var file = Path.Combine(_user.Home, name);
        new XElement("Solution", projects.Select(project => new XElement("Project", new XAttribute("Path", project)))).Save(file);
        return file;
    }

    /// <summary>Only the ports are changed, because they may be taken.</summary>
    private void UseFreePorts()
    {
        foreach (var file in Directory.GetFiles(Path.Combine(Root, "hocon")))
        {
            var text = Regex.Replace(File.ReadAllText(file), @"\b405(?=[1-4]\b)", $"{_firstPort / 10}");
            File.WriteAllText(file, Regex.Replace(text, @"(?<=etcd\.port = )\d+", _ => $"{Ports.Free(1)[0]}"));
        }
    }

    private string[] Identify(int node) => ["--id", $"node{node}", "--port", $"{_firstPort + node - 1}"];

    private void StartThreeNodes(string file, params string[] options)
    {
        UseFreePorts();
        for (var node = 1; node <= 3; node++)
        {
            StartNode(file, [.. Identify(node), .. options]);
        }
    }

    private RunningProgram StartNode(string file, params string[] options)
    {
        // With a relative path, the program could fall back to the files that it ships.
        var config = Path.Combine(Root, "hocon", file);
        _nodes.Add(new RunningProgram(Root, ["dotnet", CommandLineRun.Program, "node", "--config", config, .. options]));
        return _nodes[^1];
    }

    private async Task AssertServesAsync(params string[] options)
    {
        await Task.WhenAll(_nodes.Select(node => node.PrintsAsync(" listens on ")));
        await RunAsync(["endpoint", "health", .. options]);
        await RunAsync(["set", "colour", "blue", .. options]);
        Assert.Equal("blue", (await RunAsync(["get", "colour", .. options])).Trim());
    }

    private async Task<string> RunAsync(params string[] command)
    {
        var contacts = Enumerable.Range(_firstPort, 3).Select(port => $"127.0.0.1:{port}");
        string[] arguments = [CommandLineRun.Program, .. command, "--timeout", "60", "--contact", .. contacts];
        return (await CommandLineRun.RunInAsync(Root, "dotnet", arguments)).AssertSucceeded();
    }
}
