using System.ComponentModel;
using System.Runtime.InteropServices;

namespace AkkaRaft.Node.Terminal;

/// <summary>Pauses and resumes processes with SIGSTOP and SIGCONT. Not available on Windows.</summary>
internal static class ProcessSignals
{
    private const int NoSuchProcess = 3;

    private static readonly int StopSignal = OperatingSystem.IsMacOS() ? 17 : 19;
    private static readonly int ContinueSignal = OperatingSystem.IsMacOS() ? 19 : 18;

    public static bool AreSupported => !OperatingSystem.IsWindows();

    public static void Pause(int process) => Send(process, StopSignal);

    public static void Resume(int process) => Send(process, ContinueSignal);

    public static void Send(int process, int signal)
    {
        if (Kill(process, signal) != 0 && Marshal.GetLastPInvokeError() != NoSuchProcess)
        {
            throw new Win32Exception(Marshal.GetLastPInvokeError(), $"Cannot send signal {signal} to process {process}.");
        }
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static extern int Kill(int process, int signal);
}
