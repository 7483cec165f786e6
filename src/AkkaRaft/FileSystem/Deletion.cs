namespace AkkaRaft.FileSystem;

/// <summary>
/// Deletes obsolete files. Windows refuses that while another program, such as a virus scanner, has one open. That must not keep the rest.
/// </summary>
internal static class Deletion
{
    /// <summary>Tries each path. Returns the first error, or null.</summary>
    public static string? OfEach(IEnumerable<string> paths, Action<string> delete)
    {
        string? failure = null;
        foreach (var path in paths)
        {
            try
            {
                delete(path);
            }
            catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
            {
                failure ??= cause.Message;
            }
        }

        return failure;
    }
}
