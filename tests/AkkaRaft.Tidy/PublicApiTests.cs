using System.Reflection;
using PublicApiGenerator;

namespace AkkaRaft.Tidy;

/// <summary>
/// The public API of each package, as text. A change shows in the diff of a file in <c>PublicApi</c>. Run with <c>AKKARAFT_RECORD=1</c> to
/// accept it.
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

    private static string SurfaceOf(string package)
    {
        var assembly = Assembly.Load(package);
        var options = new ApiGeneratorOptions { IncludeAssemblyAttributes = false };
        return assembly.GeneratePublicApi(options).ReplaceLineEndings("\n").TrimEnd() + "\n";
    }
}
