namespace AkkaRaft.Benchmarks;

/// <summary>Copies filled data directories, so that each run starts from the same data.</summary>
internal static class Folders
{
    public static void Copy(string source, string target, Action<string, string> copyFile)
    {
        foreach (var file in Directory.GetFiles(source, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(target, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            copyFile(file, copy);
        }
    }
}
