using System.Runtime.InteropServices;

namespace AkkaRaft.Dispatch;

/// <summary>
/// Wakes one waiting thread; a signal sent before the wait is kept. On Linux it uses a libc semaphore, which costs each side one system
/// call. <see cref="Monitor"/> needs several, and the woken thread then has to wait for the lock.
/// </summary>
#pragma warning disable CA1001 // A SemaphoreSlim needs no disposal unless its wait handle is used.
internal sealed class ThreadSignal
#pragma warning restore CA1001
{
    /// <summary>The space allocated for the semaphore. It exceeds the size of sem_t in every libc.</summary>
    private const int SemaphoreBytes = 64;

    private readonly nint _semaphore;
    private readonly SemaphoreSlim? _elsewhere;

    public ThreadSignal()
    {
        if (!OperatingSystem.IsLinux())
        {
            _elsewhere = new SemaphoreSlim(0);
            return;
        }

        _semaphore = Marshal.AllocHGlobal(SemaphoreBytes);
        if (Initialize(_semaphore, 0, 0) != 0)
        {
            throw new InvalidOperationException($"sem_init failed: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }

    ~ThreadSignal() => Marshal.FreeHGlobal(_semaphore);

    public void Set()
    {
        if (_elsewhere is not null)
        {
            _elsewhere.Release();
        }
        else
        {
            _ = Post(_semaphore);
            GC.KeepAlive(this);
        }
    }

    /// <summary>Waits for a signal. It may return without one, so the caller must check its condition again.</summary>
    public void Wait()
    {
        if (_elsewhere is not null)
        {
            _elsewhere.Wait();
        }
        else
        {
            _ = Wait(_semaphore);
            GC.KeepAlive(this);
        }
    }

    [DllImport("libc", EntryPoint = "sem_init", SetLastError = true)]
    private static extern int Initialize(nint semaphore, int shared, uint value);

    [DllImport("libc", EntryPoint = "sem_post")]
    private static extern int Post(nint semaphore);

    [DllImport("libc", EntryPoint = "sem_wait")]
    private static extern int Wait(nint semaphore);
}
