using System.ComponentModel;
using System.Runtime.InteropServices;

namespace AkkaRaft.Node.Hosting;

/// <summary>SIGSTOP and SIGCONT, which Windows lacks.</summary>
internal static class ProcessSignals
{
    private const int NoSuchProcess = 3;

    public static bool AreThere => !OperatingSystem.IsWindows();

    private static int Stop => OperatingSystem.IsMacOS() ? 17 : 19;

    private static int Continue => OperatingSystem.IsMacOS() ? 19 : 18;

    public static void Pause(int process) => Send(process, Stop);

    public static void Resume(int process) => Send(process, Continue);

    public static void Send(int process, int signal)
    {
        if (Kill(process, signal) != 0 && Marshal.GetLastPInvokeError() != NoSuchProcess)
        {
            throw new Win32Exception(Marshal.GetLastPInvokeError(), $"Signal {signal} to process {process}");
        }
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static extern int Kill(int process, int signal);
}
