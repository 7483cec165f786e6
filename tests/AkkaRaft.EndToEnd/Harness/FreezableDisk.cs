using System.Diagnostics;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>An ext4 file system that a test can freeze, as a snapshot of a volume does. All writes to it then block.</summary>
internal sealed class FreezableDisk : IAsyncDisposable
{
    private const long SizeBytes = 2L * 1024 * 1024 * 1024;

    private readonly TemporaryFolder _folder = new();
    private readonly string _path;
    private RunningProgram? _freezer;

    /// <param name="path">Where to mount it.</param>
    public FreezableDisk(string path)
    {
        _path = Directory.CreateDirectory(path).FullName;
        var image = Path.Combine(_folder.Path, "image");
        Run("truncate", "--size", $"{SizeBytes}", image);
        Run("mkfs.ext4", "-q", image);
        Run("mount", "-o", "loop", image, _path);
    }

    /// <summary>Freezes the disk with a shell that thaws it when its input ends, or after five minutes.</summary>
    /// <remarks>
    /// A killed process cannot end while one of its threads waits for the disk. So the shell must outlive this process, and gets an empty
    /// environment, which hides it from the reaper.
    /// </remarks>
    public Task FreezeAsync()
    {
        const string script = """fsfreeze --freeze "$0" && echo frozen && timeout 300 cat; fsfreeze --unfreeze "$0";""";
        _freezer = new RunningProgram("", ["env", "-i", "sh", "-c", script, _path]);
        return _freezer.PrintsAsync("frozen");
    }

    public async Task ThawAsync()
    {
        if (_freezer is { HasExited: false })
        {
            _freezer.CloseInput();
            await _freezer.ExitCodeAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await ThawAsync();
        _freezer?.Dispose();

        // A node may still have files open.
        Run("umount", "--lazy", _path);
        _folder.Dispose();
    }

    private static void Run(params string[] command) => Assert.Equal(0, FinishedProgram.Run(new ProcessStartInfo("env", command)).ExitCode);
}
