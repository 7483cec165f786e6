using System.Runtime;

namespace AkkaRaft.Node.Commands;

/// <summary>
/// Records which code a short command runs, so that the next run can load it on a second core (.NET's multicore JIT). That saves a quarter
/// of the time. The profiles are in <c>~/.cache/akkaraft</c>, and list only assemblies and methods.
/// </summary>
/// <remarks>
/// The runtime overwrites the file that it has read, without a lock. So each process uses a copy in a folder of its own, and moves it back
/// when it is complete.
/// </remarks>
internal sealed class StartupProfile(string sharedFile, string ownFolder) : IDisposable
{
    /// <summary>The commands that scripts call in loops. Those that run until they are killed would leave their copy behind.</summary>
    private static readonly string[] Commands = ["get", "set", "delete", "cas", "list"];

    /// <summary>Writing a profile takes thousands of system calls. A loop of commands does it only this often.</summary>
    private static readonly TimeSpan RecordInterval = TimeSpan.FromMinutes(1);

    /// <summary>Returns null if there is nothing to record, or if the cache cannot be written.</summary>
    public static StartupProfile? Begin(string? command)
    {
        if (Array.IndexOf(Commands, command) < 0 || CacheFolder() is not { } folder)
        {
            return null;
        }

        try
        {
            return Begin(new FileInfo(Path.Combine(folder, $"{command}.profile")), Path.Combine(folder, $"{Environment.ProcessId}"));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // The command works without a profile, only more slowly.
            return null;
        }
    }

    public void Dispose()
    {
        // This ends the recording and writes the file. With only one processor, the runtime records nothing.
        ProfileOptimization.StartProfile(null);
        try
        {
            foreach (var recorded in Directory.GetFiles(ownFolder))
            {
                File.Move(recorded, sharedFile, overwrite: true);
            }

            Directory.Delete(ownFolder);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // The command has done its work, and must not fail because of its cache.
        }
    }

    private static StartupProfile? Begin(FileInfo shared, string ownFolder)
    {
        Directory.CreateDirectory(ownFolder);
        if (shared.Exists)
        {
            shared.CopyTo(Path.Combine(ownFolder, shared.Name), overwrite: true);
        }

        ProfileOptimization.SetProfileRoot(ownFolder);
        ProfileOptimization.StartProfile(shared.Name);
        if (!shared.Exists || (DateTime.UtcNow - shared.LastWriteTimeUtc).Duration() > RecordInterval)
        {
            return new StartupProfile(shared.FullName, ownFolder);
        }

        // The runtime has read the copy. It has no switch to stop recording, but it writes nothing if the folder is gone.
        Directory.Delete(ownFolder, recursive: true);
        return null;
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
