using AkkaRaft.Benchmarks.LargeState;

namespace AkkaRaft.Benchmarks.WarmUp;

/// <summary>Does what a new user does: packs AkkaRaft, creates a project from its template, and publishes that.</summary>
internal static class TemplateProject
{
    public const string Name = "Shop";

    public static void Publish(string source, string output)
    {
        // The project is outside of the repository, whose build files would apply to it.
        var folder = Directory.CreateTempSubdirectory("akkaraft-benchmark-").FullName;
        try
        {
            var feed = Path.Combine(folder, "feed");
            Build.Run("dotnet", source, ["pack", "AkkaRaft.sln", "-o", feed]);

            // The template and the packages stay in this folder. In the user's caches, they would hide later builds of the same version.
            string[] hive = ["--debug:custom-hive", Path.Combine(folder, "templates")];
            string[] restore = [$"-p:RestoreAdditionalProjectSources={feed}", $"-p:RestorePackagesPath={Path.Combine(folder, "packages")}"];
            Build.Run("dotnet", folder, ["new", "install", Directory.GetFiles(feed, "AkkaRaft.Templates.*.nupkg").Single(), .. hive]);
            Build.Run("dotnet", folder, ["new", "akkaraft", "-o", Name, .. hive]);

            var project = Path.Combine(folder, Name, Name);
            Build.Run("dotnet", project, ["publish", "-o", output, .. restore]);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
