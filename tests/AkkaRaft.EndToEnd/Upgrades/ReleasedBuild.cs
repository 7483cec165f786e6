using System.Diagnostics;
using System.Formats.Tar;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Upgrades;

/// <summary>An earlier commit of this repository, exported from git and built. A commit never changes, so later runs reuse it.</summary>
internal sealed class ReleasedBuild
{
    /// <summary>The project of the program <c>akkaraft</c>.</summary>
    public const string ProgramProject = "src/AkkaRaft.Node";

    /// <summary>A little less than a test may take, so that the error names the build.</summary>
    private static readonly TimeSpan BuildTimeout = TimeSpan.FromMinutes(7);

    /// <summary>Inside the checkout, <c>dotnet format</c> and the tests that read all sources would find the old ones.</summary>
    private static readonly string Cache = Path.Combine(SystemPackages.Cache, "commits");

    private ReleasedBuild(string root) => Root = root;

    /// <summary>The folder with the commit's files. All tests share it, so copy what you want to change.</summary>
    public string Root { get; }

    /// <summary>The assembly of <c>akkaraft</c>, if <see cref="ProgramProject"/> has been built.</summary>
    public string Program => AssemblyOf(ProgramProject);

    /// <summary>Exports a commit and builds some of its projects, unless the cache has them.</summary>
    /// <param name="commit">The commit's hash, which may be abbreviated.</param>
    /// <param name="projects">The projects' folders, such as <c>samples/Bank</c>.</param>
    public static async Task<ReleasedBuild> GetAsync(string commit, params string[] projects)
    {
        var hash = await ResolveAsync(commit);
        var build = new ReleasedBuild(Path.Combine(Directory.CreateDirectory(Cache).FullName, hash));
        using var exclusive = await build.LockAsync();
        if (!Directory.Exists(build.Root))
        {
            await ExportAsync(hash, build.Root);
        }

        foreach (var project in projects.Where(project => !File.Exists(build.MarkOf(project))))
        {
            await build.BuildAsync(project);
        }

        return build;
    }

    /// <summary>Writes a commit's files to a new folder, which gets its name once it is complete.</summary>
    public static async Task ExportAsync(string commit, string folder)
    {
        var hash = await ResolveAsync(commit);
        var partial = $"{folder}.part";
        if (Directory.Exists(partial))
        {
            Directory.Delete(partial, recursive: true);
        }

        var archive = await CommandLineRun.RunOtherAsync("git", "-C", Checkout.Root, "archive", "--format=tar", hash);
        Assert.True(archive.ExitCode == 0, $"Git cannot export {hash}: {archive.Error}");
        using var files = new MemoryStream(archive.OutputBytes);
        await TarFile.ExtractToDirectoryAsync(files, Directory.CreateDirectory(partial).FullName, overwriteFiles: false);
        Directory.Move(partial, folder);
    }

    /// <summary>Builds a project of the checkout against this commit's libraries. Its folder must have no sources in subfolders.</summary>
    public async Task AddFromCheckoutAsync(string project)
    {
        using var exclusive = await LockAsync();
        var target = Path.Combine(Root, project);
        var files = FilesIn(Path.Combine(Checkout.Root, project));
        if (File.Exists(MarkOf(project)) && FilesIn(target).SequenceEqual(files))
        {
            return;
        }

        if (Directory.Exists(target))
        {
            Directory.Delete(target, recursive: true);
        }

        Directory.CreateDirectory(target);
        foreach (var (name, text) in files)
        {
            await File.WriteAllTextAsync(Path.Combine(target, name), text);
        }

        await BuildAsync(project);

        static SortedDictionary<string, string> FilesIn(string folder) =>
            new(new DirectoryInfo(folder).GetFiles().ToDictionary(file => file.Name, file => File.ReadAllText(file.FullName)));
    }

    /// <summary>The assembly of a project that <see cref="GetAsync"/> has built. It has the name of the project's folder.</summary>
    public string AssemblyOf(string project)
    {
        Assert.True(File.Exists(MarkOf(project)), $"{project} has not been built in {Root}. Pass it to {nameof(GetAsync)}.");
        return Path.Combine(Root, project, "bin", "Debug", "net10.0", $"{Path.GetFileName(project)}.dll");
    }

    /// <summary>Runs this build's <c>akkaraft</c>, and waits for it to exit.</summary>
    public Task<CommandLineRun> RunAsync(params string[] arguments) => CommandLineRun.RunOtherAsync("dotnet", [Program, .. arguments]);

    /// <summary>Runs a node with this build's <c>akkaraft</c>. <see cref="TestCluster.Prepare"/> writes the files of such nodes.</summary>
    public RunningProgram StartNode(LocalNode node) => new("", ["dotnet", Program, "node", "--config", node.ConfigFile]);

    private static async Task<string> ResolveAsync(string commit)
    {
        var found = await CommandLineRun.RunOtherAsync("git", "-C", Checkout.Root, "rev-parse", "--verify", $"{commit}^{{commit}}");
        Assert.True(
            found.ExitCode == 0,
            $"This test builds the commit {commit}, which git does not find in {Checkout.Root}. It needs a clone with the full history. "
            + $"In a shallow clone, run 'git fetch --unshallow'. Git printed: {found.Error}");
        return found.Output.Trim();
    }

    /// <summary>The lock also holds against other processes, and ends with this one.</summary>
    private static FileStream? TryLock(string path)
    {
        try
        {
            return new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException) when (File.Exists(path))
        {
            return null;
        }
    }

    private Task<FileStream> LockAsync() =>
        Eventually.GetAsync($"another test to finish its build in {Root}", () => Task.FromResult(TryLock($"{Root}.lock")), BuildTimeout);

    private async Task BuildAsync(string project)
    {
        // Idle build nodes would keep the output open. An advisory that is newer than the commit must not fail its build.
        string[] options = ["-v:quiet", "-nodeReuse:false", "-p:NuGetAudit=false"];
        var start = new ProcessStartInfo("dotnet", ["build", project, .. options]) { WorkingDirectory = Root };
        var built = await FinishedProgram.RunAsync(start, BuildTimeout, input: []);
        Assert.True(built.ExitCode == 0, $"{project} does not build in {Root}:\n{built.Output}{built.Error}");
        await File.WriteAllTextAsync(MarkOf(project), "");
    }

    /// <summary>A build that was killed can leave the assembly without its dependencies, so only this file shows a complete one.</summary>
    private string MarkOf(string project) => Path.Combine(Root, project, "bin", "complete");
}
