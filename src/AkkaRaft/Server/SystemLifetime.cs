using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.FileSystem;
using AkkaRaft.Settings;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>Ties a server and its data directory to the lifetime of an application's actor system.</summary>
internal static class SystemLifetime
{
    private const string StopPhase = CoordinatedShutdown.PhaseBeforeActorSystemTerminate;

    /// <summary>The defaults of such a system.</summary>
    public static Config Defaults =>
        DefaultValue.Mark(ConfigurationFactory.FromResource<Raft>("AkkaRaft.server-system.conf")).WithFallback(Raft.DefaultConfig);

    /// <summary>
    /// Locks a data directory until the actor system ends, because its plugin may have the journal open until then. <c>unlocking</c> is
    /// cancelled first.
    /// </summary>
    public static DataDirectory Lock(
        ActorSystem system, string path, RaftJournal journal, DirectoryIdentity owner, CancellationTokenSource unlocking)
    {
        // The port is open already, and a wait for the journal must not put off this check.
        Exposure.Of(system).Check();
        NodeJournal.CheckKeys(system.Settings.Config);
        journal.CheckSetup(system);
        var log = BoundedLog.For(system, typeof(DataDirectory));
        var directory = DataDirectory.Lock(path, journal, owner, line => log.Warning("{0}", line));
        try
        {
            UnlockAtTermination(system, directory, unlocking);
            return directory;
        }
        catch
        {
            // Akka refuses a callback once the system has terminated.
            directory.Dispose();
            throw;
        }
    }

    /// <summary>Stops a server gracefully during the coordinated shutdown. <c>server</c> returns null if none has started.</summary>
    public static void StopAtShutdown(ActorSystem system, RaftSettings settings, Func<IActorRef?> server)
    {
        var shutdown = CoordinatedShutdown.Get(system);
        var timeout = shutdown.Timeout(StopPhase);

        // A stop transfers leadership and then finishes its writes. Each step may take twice its own limit.
        var longest = 2 * (settings.Protocol.ElectionTimeoutMax + settings.Protocol.MaxWriteStall);
        if (timeout < longest)
        {
            BoundedLog.For(system, typeof(SystemLifetime)).Warning(
                "{0} is {1}, but the Raft server may need {2} to transfer leadership and to finish its writes",
                $"akka.coordinated-shutdown.phases.{StopPhase}.timeout",
                SettingsReader.ToText(timeout),
                SettingsReader.ToText(longest));
        }

        shutdown.AddTask(StopPhase, $"akka-{NamedSettings.ActorNameOf(settings.Name)}", async () =>
        {
            if (server() is { } raft)
            {
                await Raft.StopAsync(raft).ConfigureAwait(false);
            }

            return Done.Instance;
        });
    }

    private static void UnlockAtTermination(ActorSystem system, DataDirectory directory, CancellationTokenSource unlocking)
    {
        var closed = new TaskCompletionSource<Done>(TaskCreationOptions.RunContinuationsAsynchronously);
        system.OnTermination(() =>
        {
            _ = unlocking.CancelAsync();
            directory.Dispose();
            closed.SetResult(Done.Instance);
        });

        // Akka waits only for the last callback, which may be the application's. A stopped system must have closed its journal too.
        if (system.Settings.CoordinatedShutdownTerminateActorSystem)
        {
            CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseActorSystemTerminate, "akka-raft-data", () => closed.Task);
        }
    }
}
