using System.Buffers.Binary;
using System.Runtime.InteropServices;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>
/// Looks for damage in SQLite's write-ahead log (https://sqlite.org/fileformat2.html#walformat). SQLite takes the first bad frame for the
/// end of the log, and silently drops all later commits.
/// </summary>
/// <remarks>
/// Bad frames are normal at the end: a power cut tears the last write, and the file is reused. But a transaction begins only after the
/// previous one was synced. So a frame that continues the checksum of a commit proves that the log was once valid up to that commit.
/// </remarks>
internal static class WriteAheadLog
{
    /// <summary>The size to which the file shrinks. Ordinary writes stay below it, because reusing the file is faster.</summary>
    public const long KeptBytes = 16 * 1024 * 1024;

    private const int HeaderLength = 32;
    private const int FrameHeaderLength = 24;
    private const int SectorLength = 512;
    private const int MaxPageSize = 65536;
    private const uint LittleEndianMagic = 0x377f0682;
    private const uint BigEndianMagic = 0x377f0683;

    /// <summary>Returns the path of a database's log. SQLite keeps it next to the target of a symbolic link.</summary>
    public static string PathOf(string database)
    {
        if (!File.Exists(database) || File.ResolveLinkTarget(database, returnFinalTarget: true) is not { } target)
        {
            return $"{database}-wal";
        }

        // .NET resolves ".." in a link as text, which is wrong if the link's own folder is a link.
        var real = OperatingSystem.IsWindows() ? null : RealPath(database, buffer: 0);
        return $"{real ?? target.FullName}-wal";
    }

    public static bool HasFrames(string path) => new FileInfo(path) is { Exists: true, Length: > HeaderLength };

    /// <summary>Returns a description of the damage, or null. It only reads the file.</summary>
    public static string? ErrorOf(string path)
    {
        // If a writer overtakes the scan, new frames seem to follow an invalid one. Only real damage stays in one place.
        return Scan(path).Error is { } error && error == Scan(path).Error ? error : null;
    }

    /// <summary>Returns the offset of a bad frame in the last write, which SQLite will drop, or null. Nobody may be writing.</summary>
    public static long? BrokenWriteOf(string path) => Scan(path).BrokenAt;

    /// <summary>Syncs the log. A killed process may have left a commit in the page cache only, and SQLite treats it as durable.</summary>
    public static void Sync(string path)
    {
        // Only Windows needs write access for a sync. Elsewhere, a later step explains a read-only journal.
        using var file = TryOpen(path, OperatingSystem.IsWindows() ? FileAccess.ReadWrite : FileAccess.Read);
        if (file is not null)
        {
            DiskSync.SyncInheritedFile(file);
        }
    }

    /// <summary>
    /// Resolves the symbolic links in a path, or returns null if the path names no file. The marshaller frees the result.
    /// </summary>
    [DllImport("libc", EntryPoint = "realpath")]
    [return: MarshalAs(UnmanagedType.LPUTF8Str)]
    private static extern string? RealPath([MarshalAs(UnmanagedType.LPUTF8Str)] string path, nint buffer);

    private static FileStream? TryOpen(string path, FileAccess access)
    {
        try
        {
            return HasFrames(path) ? new FileStream(path, FileMode.Open, access, FileShare.ReadWrite | FileShare.Delete) : null;
        }
        catch (FileNotFoundException)
        {
            // Another connection has just merged the log into the database.
            return null;
        }
    }

    private static Findings Scan(string path)
    {
        using var file = TryOpen(path, FileAccess.Read);
        var header = new byte[HeaderLength];
        if (file is null || file.ReadAtLeast(header, HeaderLength, throwOnEndOfStream: false) < HeaderLength)
        {
            return default;
        }

        // The header has the magic number at byte 0, the page size at 8, the salt at 16, and the checksum of all that at 24.
        var magic = BinaryPrimitives.ReadUInt32BigEndian(header);
        var pageSize = BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(8));
        var isLittleEndian = magic == LittleEndianMagic;
        var checksum = BinaryPrimitives.ReadUInt64BigEndian(header.AsSpan(24));
        if (magic is not (LittleEndianMagic or BigEndianMagic) || pageSize is < SectorLength or > MaxPageSize
            || checksum != Continue(0, header.AsSpan(0, 24), isLittleEndian))
        {
            // SQLite syncs the header before it writes any frame.
            return new(HasChainedFrames(file) ? $"the header of {Path.GetFileName(path)} is invalid, but the file contains writes" : null);
        }

        var salt = BinaryPrimitives.ReadUInt64BigEndian(header.AsSpan(16));
        Frame? firstBad = null;
        Frame previous = default;
        var isBroken = false;
        foreach (var frame in Frames(file, pageSize, checksum, isLittleEndian))
        {
            var isValid = frame.IsChained && frame.Salt == salt;
            if (isValid && firstBad is { } bad && BeginsTransaction(frame, previous))
            {
                return new($"the frame at byte {bad.Offset} of {Path.GetFileName(path)} is invalid, but later writes follow at byte"
                    + $" {frame.Offset}");
            }

            if (!isValid)
            {
                firstBad ??= frame;
            }

            // The frames of the file's earlier uses have another salt. The checksum does not cover it, so it reveals a damaged one.
            isBroken |= firstBad is not null && (frame.Salt == salt || (frame == firstBad && frame.IsChained));
            previous = frame;
        }

        return new(Error: null, BrokenAt: isBroken ? firstBad?.Offset : null);
    }

    private static bool BeginsTransaction(Frame frame, Frame previous)
    {
        // A header that spans two sectors can be torn: a commit mark from an old frame, followed by the checksum of a new one.
        var mayBeTorn = !previous.IsChained && (previous.Offset % SectorLength) + FrameHeaderLength > SectorLength;

        // On some file systems, SQLite repeats the commit frame to fill its sector.
        var isPadding = frame.IsCommit && frame.Page == previous.Page;
        return previous.IsCommit && !mayBeTorn && !isPadding;
    }

    /// <summary>Looks for frames without knowing the page size.</summary>
    private static bool HasChainedFrames(FileStream file)
    {
        for (var pageSize = SectorLength; pageSize <= MaxPageSize; pageSize *= 2)
        {
            if (Frames(file, pageSize, checksum: 0, BitConverter.IsLittleEndian).Any(frame => frame.IsChained))
            {
                return true;
            }
        }

        return false;
    }

    private static IEnumerable<Frame> Frames(FileStream file, int pageSize, ulong checksum, bool isLittleEndian)
    {
        var bytes = new byte[FrameHeaderLength + pageSize];
        file.Position = HeaderLength;
        while (file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false) is >= FrameHeaderLength and var length)
        {
            // A frame's header has the page number at byte 0, the commit mark at 4, the salt at 8 and the checksum at 16. The checksum
            // covers the first two fields and the page.
            var expected = Continue(checksum, bytes.AsSpan(0, 8), isLittleEndian);
            expected = Continue(expected, bytes.AsSpan(FrameHeaderLength), isLittleEndian);
            checksum = BinaryPrimitives.ReadUInt64BigEndian(bytes.AsSpan(16));
            var page = BinaryPrimitives.ReadUInt32BigEndian(bytes);
            yield return new Frame(
                Offset: file.Position - length,
                page,
                IsCommit: BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(4)) != 0,
                Salt: BinaryPrimitives.ReadUInt64BigEndian(bytes.AsSpan(8)),
                IsChained: length == bytes.Length && page != 0 && checksum == expected);
        }
    }

    /// <summary>Continues SQLite's checksum, whose two halves are kept in one number.</summary>
    private static ulong Continue(ulong checksum, ReadOnlySpan<byte> bytes, bool isLittleEndian)
    {
        var first = (uint)(checksum >> 32);
        var second = (uint)checksum;
        var words = MemoryMarshal.Cast<byte, uint>(bytes);
        var isNative = isLittleEndian == BitConverter.IsLittleEndian;
        for (var i = 0; i < words.Length; i += 2)
        {
            first += (isNative ? words[i] : BinaryPrimitives.ReverseEndianness(words[i])) + second;
            second += (isNative ? words[i + 1] : BinaryPrimitives.ReverseEndianness(words[i + 1])) + first;
        }

        return ((ulong)first << 32) | second;
    }

    private readonly record struct Findings(string? Error, long? BrokenAt = null);

    /// <summary>A frame of the log. It is chained if its checksum continues the one that is stored in the frame before it.</summary>
    private readonly record struct Frame(long Offset, uint Page, bool IsCommit, ulong Salt, bool IsChained);
}
