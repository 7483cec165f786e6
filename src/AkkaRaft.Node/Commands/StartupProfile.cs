using System.Runtime;

namespace AkkaRaft.Node.Commands;

/// <summary>
/// Records which code a short command runs, so that the next run can load it on a second core (.NET's multicore JIT). That saves a quarter
/// of the time. The profiles are in <c>~/.cache/akkaraft</c>, and list only assemblies and methods.
/// </summary>
/// <remarks>
/// The runtime overwrites the file that it has read, without a lock. So each process uses a copy, and renames it when it is complete.
/// </remarks>
internal sealed class StartupProfile(string sharedFile, string ownFile) : IDisposable
{
    /// <summary>The commands that scripts call in loops. Those that run until they are killed would leave their copy behind.</summary>
    private static readonly string[] Commands = ["get", "set", "delete", "cas", "list"];

    /// <summary>Returns null if the command has no profile, or if the cache cannot be written.</summary>
    public static StartupProfile? Begin(string? command)
    {
        if (Array.IndexOf(Commands, command) < 0 || CacheFolder() is not { } folder)
        {
            return null;
        }

        var sharedFile = Path.Combine(folder, $"{command}.profile");
        var ownFile = $"{sharedFile}.{Environment.ProcessId}";
        try
        {
            Directory.CreateDirectory(folder);
            if (File.Exists(sharedFile))
            {
                File.Copy(sharedFile, ownFile, overwrite: true);
            }
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // The command works without a profile, only more slowly.
            return null;
        }

        ProfileOptimization.SetProfileRoot(folder);
        ProfileOptimization.StartProfile(Path.GetFileName(ownFile));
        return new StartupProfile(sharedFile, ownFile);
    }

    public void Dispose()
    {
        // This ends the recording and writes the file. With only one processor, the runtime records nothing.
        ProfileOptimization.StartProfile(null);
        try
        {
            File.Move(ownFile, sharedFile, overwrite: true);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // The command has done its work, and must not fail because of its cache.
        }
    }

    private static string? CacheFolder()
    {
        if (Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } cache)
        {
            return Path.Combine(cache, "akkaraft");
        }

        var home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        return home.Length == 0 ? null : Path.Combine(home, ".cache", "akkaraft");
    }
}
