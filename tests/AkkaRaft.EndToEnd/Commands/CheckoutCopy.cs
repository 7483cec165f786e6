using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Commands;

/// <summary>
/// A temporary copy of <c>run-cluster.ps1</c> and of the sources that it builds. A build in the repository itself would replace files
/// that other tests, or a developer's own cluster, are using.
/// </summary>
internal sealed class CheckoutCopy : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly string _repository = ReadmeProgram.RepositoryRoot();

    public CheckoutCopy()
    {
        CopyFiles(_repository, Root);
        CopyTree(Path.Combine(_repository, "src"), Path.Combine(Root, "src"));
        CopyTree(Path.Combine(_repository, "build"), Path.Combine(Root, "build"));
        CopyTree(Path.Combine(_repository, "hocon"), Path.Combine(Root, "hocon"));
    }

    /// <summary>The copy's folder. Its name has a space, as many folders on Windows do.</summary>
    public string Root => Path.Combine(_folder.Path, "my checkout");

    public string Script => Path.Combine(Root, "run-cluster.ps1");

    public void Dispose() => _folder.Dispose();

    private static void CopyTree(string source, string target)
    {
        CopyFiles(source, target);
        foreach (var folder in new DirectoryInfo(source).GetDirectories().Where(folder => folder.Name is not ("bin" or "obj")))
        {
            CopyTree(folder.FullName, Path.Combine(target, folder.Name));
        }
    }

    private static void CopyFiles(string source, string target)
    {
        Directory.CreateDirectory(target);

        // In a Git worktree, .git is a file.
        foreach (var file in new DirectoryInfo(source).GetFiles().Where(file => file.Name != ".git"))
        {
            file.CopyTo(Path.Combine(target, file.Name));
        }
    }
}
