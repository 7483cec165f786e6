using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using AkkaRaft.FileSystem;
using Microsoft.Win32.SafeHandles;

namespace AkkaRaft.Data;

/// <summary>
/// The file <c>applied</c>, with a slot for the <see cref="MarkSlot"/> of each server that uses the directory. It is synced when it is
/// opened and closed. Writes in between survive the end of the process, but not a loss of power. Thread-safe.
/// </summary>
/// <remarks>
/// Each record is a <see cref="NumberRecord"/>. The first has the epoch, and the boot of the machine during which the file is open, or 0.
/// If the file was left open in another boot, it may have lost writes, and gets a new epoch.
/// </remarks>
internal sealed class MarkFile : IDisposable
{
    public const string Name = "applied";

    private const int Header = -1;
    private const long Closed = 0;
    private const string LinuxBootId = "/proc/sys/kernel/random/boot_id";

    private readonly FileStream _file;

    /// <summary>The file's handle. It is kept because each use of <see cref="FileStream.SafeFileHandle"/> costs a system call.</summary>
    private readonly SafeFileHandle _handle;
    private volatile bool _isAbandoned;
    private int _writers;

    /// <param name="directory">A directory that this process has locked.</param>
    /// <param name="boot">See <see cref="CurrentBoot"/>.</param>
    /// <exception cref="IOException">The file cannot be synced. It is then deleted.</exception>
    public MarkFile(string directory, long boot)
    {
        _file = PrivateFiles.OpenOrCreate(Path.Combine(directory, Name), FileShare.ReadWrite | FileShare.Delete);
        _handle = _file.SafeFileHandle;
        var header = Read(Header, count: 2);
        var wasClosed = header is [_, Closed];
        Epoch = wasClosed || header?[1] == boot ? header![0] : Random.Shared.NextInt64();
        Write(Header, [Epoch, boot]);
        try
        {
            // Otherwise a loss of power could bring back a closed file, and its old marks would count as complete. That holds even if
            // the file was found open: its last process may have been killed before this sync.
            Sync();
        }
        catch
        {
            _file.Dispose();
            throw;
        }
    }

    /// <summary>A random number that stays the same for as long as no write can have been lost.</summary>
    public long Epoch { get; }

    /// <summary>Whether a write is in progress. It takes microseconds, unless the file system is frozen or hangs.</summary>
    public bool IsWriting => Volatile.Read(ref _writers) > 0;

    /// <summary>Identifies this run of the operating system. It may change without a boot, which is safe.</summary>
    public static long CurrentBoot()
    {
        var bootedAt = DateTime.UtcNow - TimeSpan.FromMilliseconds(Environment.TickCount64);
        var name = File.Exists(LinuxBootId)
            ? File.ReadAllText(LinuxBootId)
            : $"{Environment.MachineName} {bootedAt.Ticks / (10 * TimeSpan.TicksPerSecond)}";
        return NumberOf(name);
    }

    /// <summary>Returns a hash that is never 0.</summary>
    public static long NumberOf(string name) => BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name))) | 1;

    /// <summary>Returns the numbers in a slot, or null if it is empty or damaged.</summary>
    public long[]? Read(int slot, int count) => Read(_handle, slot, count);

    /// <summary>Reads a slot of a file that another process may have open. Returns null if there is no file either.</summary>
    public static long[]? Peek(string directory, int slot, int count)
    {
        var path = Path.Combine(directory, Name);
        using var file = File.Exists(path) ? KnownFile.OpenToRead(path) : null;
        return file is null ? null : Read(file.SafeFileHandle, slot, count);
    }

    public void Write(int slot, ReadOnlySpan<long> numbers)
    {
        if (_isAbandoned)
        {
            return;
        }

        Span<byte> bytes = stackalloc byte[NumberRecord.Length];
        NumberRecord.Write(bytes, numbers);
        Interlocked.Increment(ref _writers);
        try
        {
            RandomAccess.Write(_handle, bytes, OffsetOf(slot));
        }
        catch (IOException)
        {
            // A server with a full disk must keep running, and reports that problem elsewhere.
            Abandon();
        }
        finally
        {
            Interlocked.Decrement(ref _writers);
        }
    }

    /// <summary>Syncs the file, and marks it as closed. Call this once all state machines have ended.</summary>
    /// <exception cref="IOException">The file cannot be synced. It is then deleted.</exception>
    public void Dispose()
    {
        using (_file)
        {
            Sync();
            Write(Header, [Epoch, Closed]);
        }
    }

    /// <exception cref="IOException">The file cannot be synced. It is then deleted.</exception>
    public void Sync()
    {
        if (_isAbandoned)
        {
            return;
        }

        try
        {
            DiskSync.SyncFile(_file);
        }
        catch (IOException)
        {
            // The next run's sync would succeed, and vouch for marks that the disk does not have.
            Abandon();
            throw;
        }
    }

    private static long[]? Read(SafeFileHandle file, int slot, int count)
    {
        var bytes = new byte[NumberRecord.Length];
        return RandomAccess.Read(file, bytes, OffsetOf(slot)) == bytes.Length ? NumberRecord.Read(bytes, count) : null;
    }

    private static long OffsetOf(int slot) => (long)(slot - Header) * NumberRecord.Length;

    /// <summary>
    /// Deletes the file, and ignores all later writes. A file that has missed a write would deny a success at the next start. A missing
    /// file denies nothing.
    /// </summary>
    private void Abandon()
    {
        File.Delete(_file.Name);
        DiskSync.SyncDirectory(Path.GetDirectoryName(_file.Name)!);
        _isAbandoned = true;
    }
}
