using System.Text;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Data;

/// <summary>
/// The file that names the backup which a server has restored as a part of its start. Such a start is repeated after each loss of the disk,
/// so nobody may have asked for this restore. The file keeps that known even if the setting is removed before the cluster has formed.
/// </summary>
internal static class BackupMark
{
    /// <summary>Returns the path that the backup had, or null if the directory has no mark.</summary>
    public static string? Of(DataDirectory directory) => File.Exists(PathIn(directory)) ? File.ReadAllText(PathIn(directory)) : null;

    public static void Write(DataDirectory directory, string backup)
    {
        using var file = new DurableFile($"{PathIn(directory)}.tmp");
        file.Write(Encoding.UTF8.GetBytes(backup));
        file.Keep(PathIn(directory));
    }

    private static string PathIn(DataDirectory directory) => Path.Combine(directory.Path, "restored-from");
}
