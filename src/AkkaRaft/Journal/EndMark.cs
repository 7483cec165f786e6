using System.Buffers.Binary;
using AkkaRaft.FileSystem;
using Microsoft.Win32.SafeHandles;

namespace AkkaRaft.Journal;

/// <summary>
/// A small file that holds the number of a journal's last synced record. A journal that ends earlier has lost records. The journal alone
/// cannot show this: a deleted file or a zeroed tail looks like a shorter log.
/// </summary>
/// <remarks>
/// The mark is written after the journal's sync, and is never synced itself. After a power cut it may be older than the journal, or
/// unreadable, but it is never newer. So it costs no disk access, and never accuses a healthy journal.
/// </remarks>
internal sealed class EndMark : IDisposable
{
    private const int Length = sizeof(long) + sizeof(uint);

    private readonly FileStream _file;

    /// <summary>The file's handle. It is kept because each use of <see cref="FileStream.SafeFileHandle"/> costs a system call.</summary>
    private readonly SafeFileHandle _handle;

    public EndMark(string path)
    {
        _file = PrivateFiles.OpenOrCreate(path, FileShare.ReadWrite | FileShare.Delete);
        _handle = _file.SafeFileHandle;
    }

    /// <summary>Returns the marked number, or 0 if there is no valid mark. Read it before the journal, which may be growing.</summary>
    public static long Read(string path)
    {
        if (!File.Exists(path))
        {
            return 0;
        }

        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        Span<byte> bytes = stackalloc byte[Length];
        var isValid = RandomAccess.Read(file, bytes, fileOffset: 0) == Length
            && BinaryPrimitives.ReadUInt32LittleEndian(bytes[sizeof(long)..]) == Crc32C.Of(bytes[..sizeof(long)]);
        return isValid ? BinaryPrimitives.ReadInt64LittleEndian(bytes) : 0;
    }

    public void Write(long synced)
    {
        Span<byte> bytes = stackalloc byte[Length];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, synced);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[sizeof(long)..], Crc32C.Of(bytes[..sizeof(long)]));
        RandomAccess.Write(_handle, bytes, fileOffset: 0);
    }

    public void Dispose() => _file.Dispose();
}
