using System.Diagnostics;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>
/// A disk that a test can fill. It is a private tmpfs if mounting is allowed. Otherwise it is the shared disk of the temporary folder, with
/// a threshold so high that the disk counts as full while it still has plenty of space.
/// </summary>
internal sealed class SmallDisk : IDisposable
{
    private const long Mebibyte = 1024 * 1024;
    private const long SizeBytes = 96 * Mebibyte;
    private readonly TemporaryFolder _folder = new();
    private string Filler => System.IO.Path.Combine(_folder.Path, "filler");

    public SmallDisk()
    {
        IsItsOwn = Mount(_folder.Path);
        MinFreeBytes = IsItsOwn ? 8 * Mebibyte : FreeBytes - (512 * Mebibyte);
    }

    /// <summary>The folder on the disk.</summary>
    public string Path => _folder.Path;

    /// <summary>Whether the disk is a private tmpfs, which can be filled to the last byte.</summary>
    public bool IsItsOwn { get; }

    /// <summary>The disk counts as full when it has less free space than this.</summary>
    public long MinFreeBytes { get; }

    private long FreeBytes => new DriveInfo(_folder.Path).AvailableFreeSpace;

    /// <summary>Whether this process may mount a disk.</summary>
    public static bool CanMount()
    {
        using var folder = new TemporaryFolder();
        return Mount(folder.Path) && Run("umount", folder.Path);
    }

    /// <summary>Fills a private disk until the given number of bytes is left. On a shared disk, allocates 1 GiB instead.</summary>
    public void Fill(long leaveBytes)
    {
        using var file = new FileStream(Filler, new FileStreamOptions
        {
            Mode = FileMode.Create,
            Access = FileAccess.Write,
            PreallocationSize = IsItsOwn ? 0 : 1024 * Mebibyte,
            BufferSize = 0,
        });
        if (IsItsOwn)
        {
            // Nodes write concurrently, so the only way to leave no space is to write until a write fails.
            Take(file, leaveBytes == 0 ? long.MaxValue : FreeBytes - leaveBytes);
        }
    }

    /// <summary>Frees the space that <c>Fill</c> used.</summary>
    public void Empty() => File.Delete(Filler);

    public void Dispose()
    {
        if (IsItsOwn)
        {
            Run("umount", _folder.Path);
        }

        _folder.Dispose();
    }

    private void Take(FileStream file, long bytes)
    {
        var page = new byte[4096];
        try
        {
            for (; bytes > 0; bytes -= page.Length)
            {
                file.Write(page);
            }
        }
        catch (IOException) when (bytes > FreeBytes)
        {
            // The disk is full, as intended.
        }
    }

    private static bool Mount(string folder) =>
        OperatingSystem.IsLinux() && SystemPackages.Find("mount") is not null
        && Run("mount", "-t", "tmpfs", "-o", $"size={SizeBytes}", "akkaraft-test", folder);

    private static bool Run(string program, params string[] arguments) =>
        FinishedProgram.Run(new ProcessStartInfo(program, arguments)).ExitCode == 0;
}
