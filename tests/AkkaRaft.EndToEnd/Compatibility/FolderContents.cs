using System.Security.Cryptography;

namespace AkkaRaft.EndToEnd.Compatibility;

internal static class FolderContents
{
    /// <summary>Lists each file with its SHA-256, to show that nothing has changed. A lock has only the id of a process.</summary>
    public static List<string> Of(string folder) =>
    [
        .. Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Where(file => Path.GetFileName(file) != "lock")
            .Order(StringComparer.Ordinal)
            .Select(file => $"{Path.GetRelativePath(folder, file)} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}"),
    ];
}
