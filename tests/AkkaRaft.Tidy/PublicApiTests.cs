using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.RegularExpressions;
using PublicApiGenerator;

namespace AkkaRaft.Tidy;

/// <summary>
/// The public surface of each package, as text, without the experimental types. A change of it shows in the diff of a file in
/// <c>PublicApi</c>; run with <c>AKKARAFT_RECORD=1</c> to take it over.
/// </summary>
public class PublicApiTests
{
    public static TheoryData<string> Packages =>
    [
        "AkkaRaft.Core", "AkkaRaft", "AkkaRaft.Coordination", "AkkaRaft.Dashboard", "AkkaRaft.Etcd", "AkkaRaft.Hosting",
        "AkkaRaft.Journal.PostgreSql", "AkkaRaft.Journal.Sqlite", "AkkaRaft.KeyValue", "AkkaRaft.Persistence",
        "AkkaRaft.Persistence.Import", "AkkaRaft.Sharding", "AkkaRaft.Storage.RocksDb", "AkkaRaft.TestKit",
        "AkkaRaft.TestKit.Xunit2",
    ];

    [Theory]
    [MemberData(nameof(Packages))]
    public void The_public_surface_is_the_recorded_one(string package)
    {
        var file = $"tests/AkkaRaft.Tidy/PublicApi/{package}.txt";
        var surface = SurfaceOf(package);
        if (Environment.GetEnvironmentVariable("AKKARAFT_RECORD") == "1")
        {
            File.WriteAllText(Path.Combine(Repository.Root, file), surface);
        }

        Assert.Equal(Repository.Read(file).ReplaceLineEndings("\n"), surface);
    }

    /// <summary>The compiler does not check this, because the packages themselves opt in to the engine.</summary>
    [Theory]
    [MemberData(nameof(Packages))]
    public void The_stable_surface_names_no_experimental_type(string package)
    {
        var named = Regex.Matches(SurfaceOf(package), @"AkkaRaft\.Core[\w.]*").Select(match => match.Value);
        var experimental = Assembly.Load("AkkaRaft.Core").GetExportedTypes().Where(IsExperimental);

        Assert.Empty(named.Intersect(experimental.Select(type => type.FullName!.Split('`')[0])));
    }

    private static string SurfaceOf(string package)
    {
        var assembly = Assembly.Load(package);
        var options = new ApiGeneratorOptions
        {
            IncludeAssemblyAttributes = false,
            ExcludeTypes = [.. assembly.GetExportedTypes().Where(IsExperimental)],
        };
        return assembly.GeneratePublicApi(options).ReplaceLineEndings("\n").TrimEnd() + "\n";
    }

    private static bool IsExperimental(Type type) => type.IsDefined(typeof(ExperimentalAttribute));
}
