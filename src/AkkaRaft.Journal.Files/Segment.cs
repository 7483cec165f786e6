using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaRaft.Journal.Files;

/// <summary>The last segment of a log, open for appending at <c>end</c>.</summary>
internal sealed class Segment(string path, SegmentHeader header, long end) : IDisposable
{
    /// <summary>EINTR: a signal arrived, and the call must be repeated.</summary>
    private const int Interrupted = 4;
    private readonly long _sizeBytes = new FileInfo(path).Length;
    private readonly SafeFileHandle _file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.Read);

    public SegmentHeader Header => header;

    public bool IsHalfFull => end >= _sizeBytes / 2;

    public bool HasRoom(int length) => end + length <= _sizeBytes;

    /// <summary>Appends and syncs a frame. After a failure the frame may or may not be on disk, and the segment must be reopened.</summary>
    public void Append(ReadOnlySpan<byte> frame)
    {
        WriteAndSync(_file, frame, end);
        end += frame.Length;
    }

    public void Dispose() => _file.Dispose();

    /// <summary>Writes bytes and syncs them. On Linux it uses fdatasync, to avoid a second disk write for the modification time.</summary>
    public static void WriteAndSync(SafeFileHandle file, ReadOnlySpan<byte> bytes, long offset)
    {
        RandomAccess.Write(file, bytes, offset);
        if (!OperatingSystem.IsLinux())
        {
            RandomAccess.FlushToDisk(file);
            return;
        }

        while (Sync(file) != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error != Interrupted)
            {
                throw new IOException($"fdatasync failed: {Marshal.GetPInvokeErrorMessage(error)}");
            }
        }
    }

    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static extern int Sync(SafeFileHandle file);
}
