using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace AkkaRaft.Testing.Machines;

/// <summary>A network interface of Linux whose packets this process reads and writes.</summary>
internal sealed class TunDevice : IDisposable
{
    public const string Name = "wan";

    /// <summary>The size of the <c>virtio_net_hdr</c> before each packet.</summary>
    public const int HeaderBytes = 10;

    // From linux/if_tun.h.
    private const nuint SetInterface = 0x400454ca;
    private const nuint SetOffload = 0x400454d0;
    private const short TunWithOnlyVirtioHeader = 0x0001 | 0x1000 | 0x4000;
    private const nint ChecksumsAndSegmentation = 0x01 | 0x02 | 0x04;
    private const int RequestBytes = 40;
    private const int FlagsOffset = 16;

    private readonly SafeFileHandle _device;
    private readonly byte[] _buffer = new byte[HeaderBytes + ushort.MaxValue + 100];

    private TunDevice(int processId)
    {
        using var space = File.OpenHandle($"/proc/{processId}/ns/net");
        Check(setns(space, 0));
        _device = File.OpenHandle("/dev/net/tun", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var request = new byte[RequestBytes];
        Encoding.ASCII.GetBytes(Name, request);
        BitConverter.TryWriteBytes(request.AsSpan(FlagsOffset), TunWithOnlyVirtioHeader);
        Check(ioctl(_device, SetInterface, request));

        // TCP keeps its usual segments, but passes many at once. One system call for each would take the CPU from the nodes.
        Check(ioctl(_device, SetOffload, ChecksumsAndSegmentation));
    }

    /// <summary>Creates the interface in the network namespace of a process. The thread that enters it ends afterwards.</summary>
    public static Task<TunDevice> CreateAsync(int processId) => Task.Factory.StartNew(
        () => new TunDevice(processId), CancellationToken.None,
        TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously, TaskScheduler.Default);

    /// <summary>Waits for the next packet. Returns null once the interface is deleted.</summary>
    public byte[]? Read() => read(_device, _buffer, _buffer.Length) is > 0 and var count ? _buffer[..(int)count] : null;

    /// <summary>Delivers a packet. It is lost if the interface is down.</summary>
    public void Write(byte[] packet) => _ = write(_device, packet, packet.Length);

    public void Dispose() => _device.Dispose();

    private static void Check(int result)
    {
        if (result < 0)
        {
            throw new Win32Exception();
        }
    }

    [DllImport("libc", SetLastError = true)]
    private static extern int setns(SafeFileHandle space, int type);

    [DllImport("libc", SetLastError = true)]
    private static extern int ioctl(SafeFileHandle device, nuint request, byte[] argument);

    [DllImport("libc", SetLastError = true)]
    private static extern int ioctl(SafeFileHandle device, nuint request, nint argument);

    [DllImport("libc")]
    private static extern nint read(SafeFileHandle device, byte[] buffer, nint count);

    [DllImport("libc")]
    private static extern nint write(SafeFileHandle device, byte[] buffer, nint count);
}
