using System.Runtime.InteropServices;

namespace AkkaRaft.Node.Terminal;

/// <summary>Turns Ctrl-C and SIGTERM into a cancellation, so that a command can shut down gracefully.</summary>
internal sealed class Interrupts : IDisposable
{
    // Never disposed, because a second signal may arrive while the command ends.
    private readonly CancellationTokenSource _stop = new();
    private readonly PosixSignalRegistration[] _signals;

    public Interrupts() =>
        _signals = [PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop), PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop)];

    public CancellationToken Token => _stop.Token;

    /// <summary>Runs the work until it finishes or is interrupted. Ctrl-C and SIGTERM do not count as errors.</summary>
    public static async Task RunAsync(Func<CancellationToken, Task> work)
    {
        using var interrupts = new Interrupts();
        try
        {
            await work(interrupts.Token);
        }
        catch (OperationCanceledException) when (interrupts.Token.IsCancellationRequested)
        {
            // The user ended the command.
        }
    }

    public void Cancel() => _stop.Cancel();

    public void Dispose()
    {
        foreach (var signal in _signals)
        {
            signal.Dispose();
        }
    }

    private void Stop(PosixSignalContext context)
    {
        context.Cancel = true;
        Cancel();
    }
}
