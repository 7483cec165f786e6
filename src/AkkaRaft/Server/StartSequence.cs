using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Data;

namespace AkkaRaft.Server;

/// <summary>
/// The steps from a locked data directory to a running server, in every kind of node: open the journal, repair damage, and
/// start the actor. While a step waits for a database or for other nodes, the health checks say why.
/// </summary>
/// <param name="health">The owner's health checks.</param>
/// <param name="config">The settings of the owner's actor system, which need not exist yet.</param>
/// <param name="stopping">Cancelled when the owner begins to stop. It ends each wait.</param>
internal sealed class StartSequence(HealthProbes health, Config config, CancellationToken stopping)
{
    /// <summary>A journal that is down is tried each second, but the log gets its failure only about once a minute.</summary>
    private const int AttemptsPerWarning = 60;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _waiting = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task? _opening;

    /// <summary>Completes when the first wait begins. Such a wait has no limit.</summary>
    public Task WhenWaiting => _waiting.Task;

    /// <summary>Runs the steps, and returns the actor. After a failure the directory is still locked.</summary>
    /// <param name="repair">The repair of the locked directory. Null in a test whose server has no directory.</param>
    /// <param name="start">Creates the actor that runs the servers and answers the health checks.</param>
    /// <exception cref="DataDamagedException">The data is damaged, and a repair is not possible.</exception>
    /// <exception cref="OperationCanceledException">The owner began to stop during a wait.</exception>
    public async Task<IActorRef> RunAsync(DataRepair? repair, Func<Task<IActorRef>> start)
    {
        if (repair is not null)
        {
            await OpenAsync(repair).ConfigureAwait(false);
        }

        var actor = await start().ConfigureAwait(false);
        health.Watch(actor);
        stopping.Register(() => actor.Tell(new HostIsStopping(), ActorRefs.NoSender));
        return actor;
    }

    /// <summary>
    /// Reads the opened data, with a repair if it is damaged. A region must do that before it has a node's actor. A single server leaves it
    /// to <see cref="RaftSupervisor"/>, which replays the journal and reports a status meanwhile.
    /// </summary>
    public async Task<T> ReadAsync<T>(ActorSystem system, DataRepair repair, Func<Task<T>> read)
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
                await repair.AcceptAsync(config, found).ConfigureAwait(false);
                damage = found;
            }
        }

        BeginWait(DataRepair.WaitReason(damage));
        await repair.RunAsync(system, damage, stopping).ConfigureAwait(false);
        EndWait();
        return await read().ConfigureAwait(false);
    }

    /// <summary>The first step of <see cref="RunAsync"/>, for an owner that fills the journal before the start. It runs once.</summary>
    public Task OpenAsync(DataRepair repair) => _opening ??= OpenOnceAsync(repair);

    private async Task OpenOnceAsync(DataRepair repair)
    {
        try
        {
            await OpenJournalAsync(repair.Data).ConfigureAwait(false);
        }
        catch (DataDamagedException damage)
        {
            await repair.AcceptAsync(config, damage).ConfigureAwait(false);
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
                directory.RefuseShared(config);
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

            await Task.Delay(RetryInterval, stopping).ConfigureAwait(false);
        }
    }

    private void BeginWait(string why)
    {
        health.Wait(why);
        _waiting.TrySetResult();
    }

    private void EndWait()
    {
        // The owner has been running during the wait. If it has begun to stop, nothing would stop the actor gracefully.
        stopping.ThrowIfCancellationRequested();
        health.Wait(HealthProbes.Starting);
    }
}
