using AkkaRaft.Settings;

namespace AkkaRaft.Node.Configuration;

/// <summary>A file of <c>akkaraft node</c>. It can include the files that come with the program, and <c>--set</c> overrides it.</summary>
internal sealed class NodeConfiguration(string file, IEnumerable<string> overrides) : HoconFile(file, overrides, "--set", OrShipped)
{
    public static string ShippedFolder => Path.Combine(AppContext.BaseDirectory, "hocon");

    public static NodeConfiguration Load(string file, params IEnumerable<string> overrides) =>
        new(Path.GetDirectoryName(file) == "hocon" ? OrShipped(file, Path.GetFileName(file)) : file, overrides);

    /// <summary>Returns the path, or the bundled file of that name if the path does not exist.</summary>
    private static string OrShipped(string path, string name)
    {
        var shipped = Path.Combine(ShippedFolder, name);
        return !Path.Exists(path) && Path.GetFileName(name) == name && File.Exists(shipped) ? shipped : path;
    }
}
