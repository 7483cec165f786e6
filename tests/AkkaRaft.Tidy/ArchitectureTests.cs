using System.Reflection;
using System.Text.RegularExpressions;
using ArchUnitNET.Domain;
using ArchUnitNET.Domain.Dependencies;
using ArchUnitNET.Loader;
using Assembly = System.Reflection.Assembly;

namespace AkkaRaft.Tidy;

/// <summary>Dependencies point one way. A package's root is its public API, which every folder may use.</summary>
[Trait("Lane", "ci")]
public sealed class ArchitectureTests
{
    private const string RaftActor = "AkkaRaft.Server.RaftActor";

    /// <summary>The server and its shared state use all parts of the core, and all parts use them.</summary>
    private const string Engine = "AkkaRaft.Core.Engine";

    private static readonly string[] Packages =
        ["AkkaRaft.Core", "AkkaRaft", "AkkaRaft.KeyValue", "AkkaRaft.Etcd", "AkkaRaft.Sharding", "AkkaRaft.Persistence", "AkkaRaft.Node"];

    private static readonly Architecture Code = new ArchLoader().LoadAssemblies([.. Packages.Select(Assembly.Load)]).Build();

    /// <summary>The folder of each type of <c>AkkaRaft.Server</c>, which is one namespace.</summary>
    private static readonly Dictionary<string, string> ServerFolders = (
        from path in Repository.Sources("src/AkkaRaft/Server")
        from declaration in Regex.Matches(Repository.Read(path), @"(?m)^internal (?:\w+ )*(?:class|record|struct|interface|enum) (\w+)")
        select KeyValuePair.Create($"AkkaRaft.Server.{declaration.Groups[1].Value}", FolderOf(path))).ToDictionary();

    [Theory]
    [InlineData(
        "AkkaRaft.Core",
        "Admission", "Membership", "Log", "Messages", "Identity", "Replicated", "Snapshots", "Leader", "Links", "Decisions", "Roles")]
    [InlineData(
        "AkkaRaft",
        "Messages", "Settings", "Diagnostics", "Dispatch", "FileSystem", "Wire.Json", "Wire.RoundTrips", "Wire", "Transport", "Client",
        "Tables", "Journal", "Journal.Files", "Data", "StateMachines", "Replay", "Server.Protocol", "Server.Journaling", "Server.Peers",
        "Server.Setup", "Server.Snapshots", "Server.Backups", "Server.Events", "Server.Requests", "Server.Applying", "Server.Health",
        "Server")]
    [InlineData("AkkaRaft.KeyValue", "Store", "Auth", "Wire", "Client")]
    [InlineData("AkkaRaft.Persistence", "Store", "Client", "Plugins")]
    [InlineData("AkkaRaft.Etcd", "Services", "Watches", "Transport")]
    [InlineData(
        "AkkaRaft.Sharding", "Wire", "Journal", "Entities", "Placement", "Decisions", "Links", "Replicas", "Client", "Node", "Hosting")]
    [InlineData(
        "AkkaRaft.Node",
        "Errors", "Terminal", "Connection", "Configuration", "Data", "Observer", "Hosting", "Dashboard",
        "Commands.Common", "Commands.Keys", "Commands.Administration", "Commands.Monitoring", "Commands.Import", "Commands")]
    public void A_folder_uses_only_the_folders_before_it(string package, params string[] folders)
    {
        var order = folders.Select(folder => $"{package}.{folder}").ToList();
        var existing = Repository.Sources($"src/{package}").Select(FolderOf).Where(folder => folder != package && folder != Engine);
        Assert.Equal(order.Order(), existing.Distinct().Order());

        Findings.AssertNone((
            from type in Code.Types
            let position = order.IndexOf(FolderOf(type))
            from dependency in type.Dependencies
            where position >= 0 && !dependency.Target.IsGenericParameter && order.IndexOf(FolderOf(dependency.Target)) > position
            select $"{type.FullName} uses {dependency.Target.FullName}").Distinct());
    }

    [Fact]
    public void The_decisions_of_a_region_use_no_actors_files_clocks_or_threads()
    {
        string[] impure = ["Akka.", "System.IO.File", "System.IO.Directory", "System.Threading", "System.DateTime", "System.Random"];

        Findings.AssertNone((
            from type in Code.Types
            where type.Namespace?.FullName == "AkkaRaft.Sharding.Decisions"
            from dependency in type.Dependencies
            where impure.Any(name => dependency.Target.FullName.StartsWith(name, StringComparison.Ordinal))
            select $"{type.FullName} uses {dependency.Target.FullName}").Distinct());
    }

    [Fact]
    public void Only_the_actor_steps_the_protocol()
    {
        var callers =
            from type in Code.Types
            from call in type.Dependencies.OfType<MethodCallDependency>()
            where call.Target.FullName == $"{Engine}.RaftServer"
            where call.TargetMember.Name.StartsWith("Step(", StringComparison.Ordinal)
            select type.FullName;

        Assert.Equal([RaftActor], callers.Distinct());
    }

    [Fact]
    public void Only_the_behaviors_decide_what_a_role_does_with_a_request()
    {
        var callers = (
            from type in Code.Types
            from call in type.Dependencies.OfType<MethodCallDependency>()
            where call.Target.FullName == $"{Engine}.ProtocolView" && call.TargetMember.Name == "get_Role()"
            select type).Distinct().ToList();

        // The status reports the role. This shows that the search finds a caller.
        Assert.Contains("AkkaRaft.Server.StatusReporter", callers.Select(caller => caller.FullName));
        Findings.AssertNone(callers.Where(caller => FolderOf(caller) == "AkkaRaft.Server.Requests").Select(caller => caller.FullName));
    }

    [Fact]
    public void Only_the_supervisor_knows_the_actor()
    {
        var users =
            from type in Code.Types
            where !type.FullName.StartsWith(RaftActor, StringComparison.Ordinal)
            where type.Dependencies.Any(dependency => dependency.Target.FullName == RaftActor)
            select type.FullName;

        Assert.Empty(users.Except(["AkkaRaft.Server.RaftSupervisor"]));
    }

    [Theory]
    [InlineData("AkkaRaft.Core")]
    [InlineData("AkkaRaft", "AkkaRaft.Core")]
    [InlineData("AkkaRaft.Hosting", "AkkaRaft", "AkkaRaft.Core")]
    [InlineData("AkkaRaft.TestKit", "AkkaRaft", "AkkaRaft.Core")]
    public void The_library_does_not_know_the_store(string package, params string[] allowed)
    {
        var ours = Assembly.Load(package).GetReferencedAssemblies().Where(IsOurs).Select(reference => reference.Name);

        Assert.Empty(ours.Except(allowed));
    }

    [Theory]
    [InlineData("AkkaRaft")]
    [InlineData("AkkaRaft.Hosting")]
    [InlineData("AkkaRaft.TestKit")]
    public void A_single_group_needs_no_Sharding(string package) => Assert.DoesNotContain(
        Assembly.Load(package).GetReferencedAssemblies(),
        reference => reference.Name!.StartsWith("Akka.Cluster.", StringComparison.Ordinal));

    [Fact]
    public void The_plugins_for_Akka_Persistence_use_only_the_public_API() => Findings.AssertNone(
        from project in Repository.Files("src", "*.csproj")
        where !project.StartsWith("src/AkkaRaft.Persistence") && Repository.Read(project).Contains("\"AkkaRaft.Persistence")
        select project);

    [Fact]
    public void The_kit_knows_no_test_framework() => Assert.DoesNotContain(
        Assembly.Load("AkkaRaft.TestKit").GetReferencedAssemblies(),
        reference => reference.Name!.Contains("xunit", StringComparison.OrdinalIgnoreCase));

    /// <summary>The folders within <c>Transport</c> and <c>Data</c> only sort their files, and may use each other.</summary>
    private static string FolderOf(string path) => path.Split('/') is ["src", "AkkaRaft", ("Transport" or "Data") and var folder, ..]
        ? $"AkkaRaft.{folder}"
        : path["src/".Length..path.LastIndexOf('/')].Replace('/', '.');

    private static string FolderOf(IType type) =>
        ServerFolders.GetValueOrDefault(type.FullName.Split('+', '`')[0]) ?? type.Namespace?.FullName ?? "";

    private static bool IsOurs(AssemblyName assembly) => assembly.Name!.StartsWith("AkkaRaft", StringComparison.Ordinal);
}
