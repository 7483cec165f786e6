using System.Text;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Data;

/// <summary>
/// Keeps a data directory from being used again, with the reason in the file <c>banned</c>. The evidence comes from other nodes, and a
/// restart might not find it again.
/// </summary>
internal static class DirectoryBan
{
    private const string FileName = "banned";

    public static string Outdated(string proof) =>
        $"it is an outdated copy, or has lost its last writes: {proof}. Replace the whole directory with the latest copy. If the journal is"
        + $" in a database, restore that instead, and delete the file '{FileName}'. If there is no later copy, move the data aside and"
        + " start the node without it: it gets its data from the other nodes. Writes that exist only on this node will be lost";

    public static string HasLostWrites(string verdict) =>
        $"{verdict}. A member has probably started from an old copy of its disk. Keep this directory, and choose whose writes stay: see"
        + " \"Lost writes\" in docs/guide/reference/disks.md";

    public static string Abandoned() =>
        "an operator has declared its node lost, and the region was recovered without it. It may have writes that the region lacks."
        + " Move it aside, and start the node with an empty one";

    /// <summary>Writes the file, and returns the exception that stops the node.</summary>
    public static RaftConfigurationException Impose(DataDirectory data, string why)
    {
        try
        {
            var path = Path.Combine(data.Path, FileName);
            using var file = new DurableFile($"{path}.tmp");
            file.Write(Encoding.UTF8.GetBytes(why));
            file.Keep(path);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            data.Warn($"the file '{FileName}' cannot be written, so nothing prevents another start from this directory. {cause.Message}");
        }

        return Refusal(data.Path, why);
    }

    /// <summary>Returns why a directory is banned, or null.</summary>
    public static RaftConfigurationException? Of(string directory) =>
        Path.Combine(directory, FileName) is var path && File.Exists(path) ? Refusal(directory, File.ReadAllText(path)) : null;

    private static RaftConfigurationException Refusal(string directory, string why) => new("The data directory", $"'{directory}'", why);
}
