namespace AkkaRaft.Settings;

/// <summary>Checks the path of a data directory that code passes. It usually comes from the host's settings.</summary>
internal static class DataPath
{
    /// <exception cref="RaftConfigurationException">The path is empty, or has the quotes or the spaces of a file of variables.</exception>
    public static string FullPathOf(string directory)
    {
        ArgumentNullException.ThrowIfNull(directory);
        return directory is [not ('"' or '\''), ..] && directory.Trim() == directory
            ? Path.GetFullPath(directory)
            : throw new RaftConfigurationException(
                "The data directory", $"'{directory}'", "the path of a folder is expected, without quotes or white space around it");
    }
}
