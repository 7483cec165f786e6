using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Server;

namespace AkkaRaft.Hosting;

/// <summary>
/// Runs the <see cref="StartSequence"/> of a server or a region as a part of the host's start. The host goes on as soon as the sequence
/// waits, because it serves its health checks only once it has started.
/// </summary>
/// <param name="system">The host's actor system.</param>
/// <param name="sequence">The sequence of the server or the region.</param>
/// <param name="cannotStart">Logs a failure, and returns the exception for the host.</param>
internal sealed class HostedStart(ActorSystem system, StartSequence sequence, Func<Exception, RaftStartException> cannotStart)
{
    private readonly HostFailures _host = new(system);

    /// <summary>Runs <c>steps</c> until they end or the sequence waits. A failure after that stops the host.</summary>
    /// <exception cref="RaftStartException">A setting or the data is refused, or the actor system has terminated.</exception>
    public async Task RunAsync(Func<Task> steps)
    {
        HostedTls.Check(system, isServer: true);
        _host.Stopping.Register(sequence.OnStopping);
        var starting = RunStepsAsync(steps);

        // A journal or an actor that has stopped with its system never answers.
        await Task.WhenAny(starting, sequence.WhenWaiting, system.WhenTerminated).ConfigureAwait(false);
        if (sequence.WhenWaiting.IsCompleted)
        {
            _ = WatchLateStartAsync(starting);
            return;
        }

        if (system.WhenTerminated.IsCompleted)
        {
            throw cannotStart(new OperationCanceledException("The actor system has stopped during the start."));
        }

        try
        {
            await starting.ConfigureAwait(false);
        }
        catch (Exception cause) when (NeedsNoStackTrace(cause))
        {
            throw cannotStart(cause);
        }
    }

    private static bool NeedsNoStackTrace(Exception cause) => cause
        is RaftConfigurationException or RaftJournalException or DataDamagedException or UnsupportedVersionException
        or SerializationException or IOException or UnauthorizedAccessException or OperationCanceledException;

    /// <summary>Holds back a failure while the system terminates. Only then is the cause known, and the directory unlocked.</summary>
    private async Task RunStepsAsync(Func<Task> steps)
    {
        try
        {
            await steps().ConfigureAwait(false);
        }
        catch when (system.IsTerminating())
        {
            await system.WhenTerminated.ConfigureAwait(false);
            throw;
        }
    }

    private async Task WatchLateStartAsync(Task starting)
    {
        try
        {
            await starting.ConfigureAwait(false);
        }
        catch (Exception end) when (sequence.IsStopping)
        {
            // The stop has cancelled the wait, or has taken the directory or the actor system away from the next step.
            BoundedLog.For(system, typeof(HostedStart))
                .Info("The host stopped while Raft was waiting for its journal or for a repair: {Why}", end.Message);
        }
        catch (Exception cause)
        {
            // The host has started already, so there is no caller to throw to.
            cannotStart(cause);
            _host.Fail(stopsHost: true);
        }
    }
}
