using System.Diagnostics;
using AkkaRaft.Testing;

namespace AkkaRaft.Soak.Nodes;

/// <summary>The disk of one node. It is an ext4 file system of its own if this process may mount one, and otherwise a folder.</summary>
internal sealed class Disk : IDisposable
{
    private const long SizeBytes = 2L * 1024 * 1024 * 1024;
    private const int PageBytes = 4096;

    private readonly TemporaryFolder _folder = new();
    private readonly string _root;

    public Disk()
    {
        _root = Directory.CreateDirectory(Path.Combine(_folder.Path, "disk")).FullName;
        IsItsOwn = Environment.IsPrivilegedProcess && TryMount(Path.Combine(_folder.Path, "image"));
    }

    /// <summary>Whether it can be filled without harm to anything else.</summary>
    public bool IsItsOwn { get; }

    public string DataDirectory => Path.Combine(_root, "data");

    private string Filler => Path.Combine(_root, "filler");

    /// <summary>Takes all space but the given number of bytes.</summary>
    public void Fill(long leaveBytes)
    {
        // Allocating is quick, but fails as a whole if the node writes meanwhile. So the last part is written.
        const long margin = 8 * 1024 * 1024;
        var allocated = new DriveInfo(_root).AvailableFreeSpace - leaveBytes - margin;
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, PreallocationSize = allocated };
        options.BufferSize = 0;
        using var filler = new FileStream(Filler, options);
        filler.Position = allocated;
        try
        {
            var page = new byte[PageBytes];
            while (leaveBytes == 0)
            {
                filler.Write(page);
            }
        }
        catch (IOException)
        {
            // The disk is full, as intended.
        }
    }

    public void Free() => File.Delete(Filler);

    public void Wipe() => Directory.Delete(DataDirectory, recursive: true);

    /// <summary>Inverts some bytes of a journal, a snapshot or a file of rows, and says where.</summary>
    public string Damage(Random random)
    {
        // The small files are marks and names. A node refuses to start if it cannot read its name, and that needs an operator.
        const int smallestFile = 512;
        var files = new DirectoryInfo(DataDirectory).GetFiles("*", SearchOption.AllDirectories)
            .Where(file => file.Length >= smallestFile)
            .OrderBy(file => file.FullName, StringComparer.Ordinal)
            .ToList();
        var victim = files[random.Next(files.Count)];
        var bytes = new byte[16];
        var offset = random.NextInt64(victim.Length - bytes.Length);
        using var handle = File.OpenHandle(victim.FullName, FileMode.Open, FileAccess.ReadWrite);
        RandomAccess.Read(handle, bytes, offset);
        RandomAccess.Write(handle, Array.ConvertAll(bytes, value => (byte)~value), offset);
        return $"{Path.GetRelativePath(DataDirectory, victim.FullName)} at byte {offset} of {victim.Length}";
    }

    /// <summary>Adds up the sizes of the node's files, or returns null if one of them has just gone.</summary>
    public long? UsedBytes()
    {
        try
        {
            // The snapshots of rows on disk are hard links, which have the same name and size.
            return new DirectoryInfo(DataDirectory).EnumerateFiles("*", SearchOption.AllDirectories)
                .DistinctBy(file => file.Extension == ".sst" ? $"{file.Name} {file.Length}" : file.FullName)
                .Sum(file => file.Length);
        }
        catch (IOException)
        {
            return null;
        }
    }

    public void Dispose()
    {
        if (IsItsOwn)
        {
            Run("umount", _root);
        }

        _folder.Dispose();
    }

    private static bool Run(params string[] command) => FinishedProgram.Run(new ProcessStartInfo("env", command)).ExitCode == 0;

    private bool TryMount(string image)
    {
        using (var sparse = File.Create(image))
        {
            sparse.SetLength(SizeBytes);
        }

        // No blocks are reserved for root, because the node runs as root too.
        return Run("mkfs.ext4", "-q", "-m", "0", image) && Run("mount", "-o", "loop", image, _root);
    }
}
