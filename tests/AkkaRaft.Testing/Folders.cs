namespace AkkaRaft.Testing;

/// <summary>What tests do with whole folders, such as data directories.</summary>
public static class Folders
{
    /// <summary>Returns another spelling of a full path. On Windows and macOS, it differs in case.</summary>
    public static string Respelled(string path) => OperatingSystem.IsLinux() ? $"/.{path}" : path.ToUpperInvariant();

    public static void Copy(string source, string target) => Copy(source, target, File.Copy);

    public static void Copy(string source, string target, Action<string, string> copyFile)
    {
        Directory.CreateDirectory(target);
        foreach (var file in Directory.GetFiles(source, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(target, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            copyFile(file, copy);
        }
    }
}
