namespace AkkaRaft.Testing;

/// <summary>What tests do with whole folders, such as data directories.</summary>
public static class Folders
{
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
