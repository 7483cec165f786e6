using System.Runtime.Serialization;
using Akka;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.FileSystem;
using AkkaRaft.Server;
using AkkaRaft.Transport;

namespace AkkaRaft.Hosting;

/// <summary>
/// Runs the <see cref="StartSequence"/> of a server or a region as a part of the host's start. The host goes on as soon as the sequence
/// waits, because it serves its health checks only once it has started.
/// </summary>
internal sealed class HostedStart
{
    private readonly ActorSystem _system;
    private readonly HostFailures _host;
    private readonly BoundedLog _log;
    private readonly Func<Exception, RaftStartException> _cannotStart;

    /// <summary>Cancelled when the host stops or the directory is unlocked. It lives as long as the host, so nothing disposes it.</summary>
    private readonly CancellationTokenSource _stop;

    /// <param name="system">The host's actor system.</param>
    /// <param name="health">The health checks of the server or the region.</param>
    /// <param name="cannotStart">Logs a failure, and returns the exception for the host.</param>
    public HostedStart(ActorSystem system, HealthProbes health, Func<Exception, RaftStartException> cannotStart)
    {
        _system = system;
        _host = new HostFailures(system);
        _log = BoundedLog.For(system, typeof(HostedStart));
        _cannotStart = cannotStart;
        _stop = CancellationTokenSource.CreateLinkedTokenSource(_host.Stopping);
        Sequence = new StartSequence(health, system.Settings.Config, _stop.Token);
    }

    public StartSequence Sequence { get; }

    /// <summary>Runs <c>steps</c> until they end or <see cref="Sequence"/> waits. A failure after that stops the host.</summary>
    /// <exception cref="RaftStartException">A setting or the data is refused, or the actor system has terminated.</exception>
    public async Task RunAsync(Func<Task> steps)
    {
        HostedTls.Check(_system, isServer: true);

        // Other nodes connect while this one opens its journal, and those connections must be known later.
        Associations.Of(_system);
        var starting = steps();

        // A journal or an actor that has stopped with its system never answers.
        await Task.WhenAny(starting, Sequence.WhenWaiting, _system.WhenTerminated).ConfigureAwait(false);
        if (Sequence.WhenWaiting.IsCompleted)
        {
            _ = WatchLateStartAsync(starting);
            return;
        }

        if (_system.WhenTerminated.IsCompleted)
        {
            throw _cannotStart(new OperationCanceledException("The actor system has stopped during the start."));
        }

        try
        {
            await starting.ConfigureAwait(false);
        }
        catch (Exception cause) when (NeedsNoStackTrace(cause))
        {
            throw _cannotStart(cause);
        }
    }

    /// <summary>Locks a data directory until the actor system ends.</summary>
    public DataDirectory Lock(string path, RaftJournal journal, DirectoryIdentity owner) =>
        SystemLifetime.Lock(_system, path, journal, owner, _stop);

    private static bool NeedsNoStackTrace(Exception cause) => cause
        is RaftConfigurationException or RaftJournalException or DataDamagedException or UnsupportedVersionException
        or SerializationException or IOException or UnauthorizedAccessException or OperationCanceledException;

    private async Task WatchLateStartAsync(Task starting)
    {
        try
        {
            await starting.ConfigureAwait(false);
        }
        catch (Exception end) when (_stop.IsCancellationRequested)
        {
            // The stop has cancelled the wait, or has taken the directory or the actor system away from the next step.
            _log.Info("The host stopped while Raft was waiting for its journal or for a repair: {Why}", end.Message);
        }
        catch (Exception cause)
        {
            // The host has started already, so there is no caller to throw to.
            _cannotStart(cause);
            _host.Fail(stopsHost: true);
        }
    }
}
