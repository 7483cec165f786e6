using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>
/// The steps before a server or a region's node can run: lock the data directory, open the journal, and repair damage. While a step waits
/// for a database or for other nodes, the health checks say why.
/// </summary>
#pragma warning disable CA1001 // The token's source lives as long as the actor system.
internal sealed class StartSequence(ActorSystem system, HealthProbes health)
#pragma warning restore CA1001
{
    /// <summary>A journal that is down is tried each second, but the log gets its failure only about once a minute.</summary>
    private const int AttemptsPerWarning = 60;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan QuickMigration = TimeSpan.FromSeconds(10);

    private readonly TaskCompletionSource _waiting = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopping = new();
    private Task? _opening;

    /// <summary>Completes when the first wait begins. Such a wait has no limit.</summary>
    public Task WhenWaiting => _waiting.Task;

    public bool IsStopping => _stopping.IsCancellationRequested;

    private Config Config => system.Settings.Config;

    /// <summary>Locks a data directory until the actor system ends, because its plugin may have the journal open until then.</summary>
    public DataDirectory Lock(string path, RaftJournal journal, DirectoryIdentity owner)
    {
        // The port is open already, and a wait for the journal must not put off this check.
        Exposure.Of(system).Check();

        // Other nodes connect while this one opens its journal, and those connections must be known later.
        Associations.Of(system);
        journal.CheckSetup(system);
        var log = BoundedLog.For(system, typeof(DataDirectory));
        var directory = DataDirectory.Lock(path, journal, owner, line => log.Warning("{0}", line));
        try
        {
            UnlockAtTermination(directory);
            return directory;
        }
        catch
        {
            // Akka refuses a callback once the system has terminated.
            directory.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Opens the journal of the locked directory and migrates its data, unless that has been done. After a failure it is still locked.
    /// </summary>
    /// <param name="repair">The repair of the directory.</param>
    /// <param name="migrate">Migrates the servers that the directory has.</param>
    /// <exception cref="DataDamagedException">The data is damaged, and a repair is not possible.</exception>
    /// <exception cref="OperationCanceledException">The owner began to stop during a wait.</exception>
    public Task OpenAsync(DataRepair repair, Func<Migration, Task> migrate) => _opening ??= OpenOnceAsync(repair, migrate);

    /// <summary>
    /// Reads the opened data, with a repair if it is damaged. A region must do that before it has a node's actor. A single server leaves it
    /// to <see cref="RaftSupervisor"/>, which replays the journal and reports a status meanwhile.
    /// </summary>
    public async Task<T> ReadAsync<T>(DataRepair repair, Func<Task<T>> read)
    {
        var damage = repair.KnownDamage;
        if (damage is null)
        {
            try
            {
                return await read().ConfigureAwait(false);
            }
            catch (DataDamagedException found)
            {
                await repair.AcceptAsync(Config, found).ConfigureAwait(false);
                damage = found;
            }
        }

        BeginWait(DataRepair.WaitReason(damage));
        await repair.RunAsync(system, damage, _stopping.Token).ConfigureAwait(false);
        EndWait();
        return await read().ConfigureAwait(false);
    }

    /// <summary>Lets the actor that runs the servers answer the health checks from now on.</summary>
    public void OnStarted(IActorRef actor)
    {
        health.Watch(actor);
        _stopping.Token.Register(() => actor.Tell(new HostIsStopping(), ActorRefs.NoSender));
    }

    /// <summary>Ends each wait, and makes a leader hand over. Call this when the owner begins to stop.</summary>
    public void OnStopping() => _ = _stopping.CancelAsync();

    private void UnlockAtTermination(DataDirectory directory)
    {
        var closed = new TaskCompletionSource<Done>(TaskCreationOptions.RunContinuationsAsynchronously);
        system.OnTermination(() =>
        {
            try
            {
                OnStopping();
                directory.Dispose();
            }
            finally
            {
                // Akka logs the failure of a callback. The shutdown must not wait for it.
                closed.SetResult(Done.Instance);
            }
        });

        // Akka waits only for the last callback, which may be the application's. A stopped system must have closed its journal too.
        if (system.Settings.CoordinatedShutdownTerminateActorSystem)
        {
            CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseActorSystemTerminate, "akka-raft-data", () => closed.Task);
        }
    }

    private async Task OpenOnceAsync(DataRepair repair, Func<Migration, Task> migrate)
    {
        try
        {
            var migration = new Migration(system, repair.Data, _stopping.Token);
            await migration.OpenAsync(() => OpenJournalAsync(repair.Data), () => AwaitMigrationAsync(migrate(migration)))
                .ConfigureAwait(false);
        }
        catch (DataDamagedException damage)
        {
            await repair.AcceptAsync(Config, damage).ConfigureAwait(false);
        }

        if (WhenWaiting.IsCompleted)
        {
            EndWait();
        }
    }

    /// <summary>Tries again until the journal's database is neither down nor locked.</summary>
    private async Task OpenJournalAsync(DataDirectory directory)
    {
        for (var attempt = 0L; ; attempt++)
        {
            try
            {
                directory.OpenJournal();
                directory.RefuseShared(Config);
                return;
            }
            catch (RaftJournalException outage) when (outage.IsTransient)
            {
                BeginWait($"it is waiting for its journal. {outage.Message}");
                if (attempt % AttemptsPerWarning == 0)
                {
                    directory.Warn($"waiting for the journal. {outage.Message}");
                }
            }

            await Task.Delay(RetryInterval, _stopping.Token).ConfigureAwait(false);
        }
    }

    /// <summary>A long migration must not hold up the host, whose liveness check would end it again and again.</summary>
    private async Task AwaitMigrationAsync(Task migration)
    {
        await migration.WaitAsync(QuickMigration).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!migration.IsCompleted)
        {
            BeginWait("it is reading its journal, to migrate any data of an earlier format");
        }

        await migration.ConfigureAwait(false);
    }

    private void BeginWait(string why)
    {
        health.Wait(why);
        _waiting.TrySetResult();
    }

    private void EndWait()
    {
        // The owner has been running during the wait. If it has begun to stop, nothing would stop the actor gracefully.
        _stopping.Token.ThrowIfCancellationRequested();
        health.Wait(HealthProbes.Starting);
    }
}
