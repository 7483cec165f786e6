using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace AkkaRaft.Transport;

/// <summary>
/// Wraps epoll(7) and an eventfd(2). One thread waits, and any thread can wake it. The descriptors stay open until finalization, so that a
/// late Wake() cannot write to a descriptor number that has been reused.
/// </summary>
internal sealed class Epoll
{
    private const int AddOperation = 1;
    private const int RemoveOperation = 2;
    private const int ChangeOperation = 3;
    private const int CloseOnExec = 0x80000;
    private const int NonBlocking = 0x800;
    private const int Interrupted = 4;
    private const int MaxEvents = 64;

    /// <summary>The largest size of struct epoll_event. It takes 12 bytes on x64, where it is packed, and 16 elsewhere.</summary>
    private const int MaxEventSize = 16;

    /// <summary>Identifies the eventfd. Connections are numbered from 1.</summary>
    private const int WakeNumber = 0;

    private static readonly int EventSize = X86Base.IsSupported ? 12 : MaxEventSize;
    private static readonly int NumberOffset = EventSize - sizeof(long);

    private readonly byte[] _events = GC.AllocateArray<byte>(MaxEvents * MaxEventSize, pinned: true);
    private readonly int _epoll = -1;
    private readonly int _wake = -1;

    public Epoll()
    {
        if (!OperatingSystem.IsLinux())
        {
            throw new PlatformNotSupportedException(
                "The event loop requires Linux. Leave akka.remote.default-remote-dispatcher at its default.");
        }

        _epoll = Checked(Create(CloseOnExec), "epoll_create1");
        _wake = Checked(CreateCounter(0, CloseOnExec | NonBlocking), "eventfd");

        // In edge-triggered mode, every write to the eventfd raises an event, so its counter never has to be read.
        Control(AddOperation, _wake, WakeNumber, EpollEvents.Readable | EpollEvents.EdgeTriggered);
    }

    ~Epoll()
    {
        // If the constructor failed, a descriptor may still be -1. Closing it is harmless.
        Close(_wake);
        Close(_epoll);
    }

    /// <summary>The connection that an event of the last wait belongs to.</summary>
    public int NumberAt(int place) => (int)MemoryMarshal.Read<long>(_events.AsSpan((place * EventSize) + NumberOffset));

    public EpollEvents EventsAt(int place) => MemoryMarshal.Read<EpollEvents>(_events.AsSpan(place * EventSize));

    /// <summary>Changes the events that are reported for a descriptor. Without any, it is removed, or its errors would still be.</summary>
    public void Watch(nint descriptor, int number, EpollEvents before, EpollEvents after)
    {
        var operation = (before, after) switch
        {
            (0, _) => AddOperation,
            (_, 0) => RemoveOperation,
            _ => ChangeOperation,
        };
        Control(operation, (int)descriptor, number, after);
    }

    public void Wake()
    {
        Write(_wake, 1, sizeof(long));
        GC.KeepAlive(this);
    }

    /// <summary>Returns the number of events. If <paramref name="waits"/> is set, it first sleeps until there is one.</summary>
    public int Wait(bool waits)
    {
        var count = Wait(_epoll, ref _events[0], MaxEvents, waits ? Timeout.Infinite : 0);
        return count < 0 && Marshal.GetLastPInvokeError() == Interrupted ? 0 : Checked(count, "epoll_wait");
    }

    private void Control(int operation, int descriptor, int number, EpollEvents events)
    {
        Span<byte> settings = stackalloc byte[MaxEventSize];
        MemoryMarshal.Write(settings, (uint)events);
        MemoryMarshal.Write(settings[NumberOffset..], (long)number);
        Checked(Control(_epoll, operation, descriptor, ref settings[0]), "epoll_ctl");
    }

    private static int Checked(int result, string call) => result >= 0
        ? result
        : throw new Win32Exception(Marshal.GetLastPInvokeError(), $"{call} failed: {Marshal.GetLastPInvokeErrorMessage()}");

    [DllImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static extern int Create(int flags);

    [DllImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    private static extern int CreateCounter(uint count, int flags);

    [DllImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static extern int Control(int epoll, int operation, int descriptor, ref byte settings);

    [DllImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static extern int Wait(int epoll, ref byte events, int maxEvents, int timeout);

    [DllImport("libc", EntryPoint = "write")]
    private static extern nint Write(int descriptor, in long count, nint size);

    [DllImport("libc", EntryPoint = "close")]
    private static extern int Close(int descriptor);
}
