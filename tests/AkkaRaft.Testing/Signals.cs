using AkkaRaft.Node.Terminal;

namespace AkkaRaft.Testing;

/// <summary>The signals that .NET has no method for.</summary>
public static class Signals
{
    private const int InterruptNumber = 2;
    private const int KillNumber = 9;
    private const int TerminateNumber = 15;

    /// <summary>Asks a process to end, as Ctrl-C does (SIGINT).</summary>
    public static void Interrupt(int process) => ProcessSignals.Send(process, InterruptNumber);

    /// <summary>Interrupts every process in the group that this process leads, as a terminal does on Ctrl-C.</summary>
    public static void InterruptGroup(int leader) => ProcessSignals.Send(-leader, InterruptNumber);

    /// <summary>Ends a process at once (SIGKILL), and does not wait for it.</summary>
    public static void Kill(int process) => ProcessSignals.Send(process, KillNumber);

    /// <summary>Freezes a process (SIGSTOP).</summary>
    public static void Pause(int process) => ProcessSignals.Pause(process);

    /// <summary>Lets a frozen process continue (SIGCONT).</summary>
    public static void Resume(int process) => ProcessSignals.Resume(process);

    /// <summary>Asks a process to end, as a service manager does (SIGTERM).</summary>
    public static void Terminate(int process) => ProcessSignals.Send(process, TerminateNumber);
}
