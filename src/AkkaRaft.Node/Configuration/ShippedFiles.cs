namespace AkkaRaft.Node.Configuration;

/// <summary>Falls back to the bundled configuration files, so that the program runs outside the repository.</summary>
internal static class ShippedFiles
{
    private const string Name = "hocon";

    public static string Folder => Path.Combine(AppContext.BaseDirectory, Name);

    public static string ForNode(string path) =>
        Path.GetDirectoryName(path) == Name ? ForInclude(path, Path.GetFileName(path)) : path;

    public static string ForInclude(string path, string name)
    {
        var shipped = Path.Combine(Folder, name);
        return !Path.Exists(path) && Path.GetFileName(name) == name && File.Exists(shipped) ? shipped : path;
    }
}
