using System.Runtime.ExceptionServices;
using Akka.Actor;
using Akka.Configuration;

namespace AkkaRaft.Data;

/// <summary>
/// Moves damaged data aside, so that its owner can catch up from the other nodes. It first waits until those run with intact data. A
/// subclass says who the others are.
/// </summary>
/// <param name="directory">The data directory.</param>
/// <param name="isEnabled">If false, damage stops the owner.</param>
internal abstract class DataRepair(DataDirectory directory, bool isEnabled)
{
    /// <summary>The time between two rounds of questions to the other nodes.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How many rounds pass before a wait is logged. Members that start at the same time need a few rounds to find each other.
    /// </summary>
    private const int RoundsPerWarning = 5;

    /// <summary>The damage to repair, or null. No server may open that journal before the repair.</summary>
    public DataDamagedException? KnownDamage { get; private set; }

    public DataDirectory Data => directory;

    /// <summary>Whether a server has run in the directory. A restore must then leave it alone, even if its journal is empty.</summary>
    public bool IsUsed => KnownDamage is not null || directory.IsUsed;

    /// <summary>What the repair waits for, in words that follow "once".</summary>
    protected abstract string Condition { get; }

    /// <summary>What the status and the health checks say until the repair has ended.</summary>
    public static string WaitReason(DataDamagedException damage) => $"it is waiting to repair itself: {damage.Message}";

    /// <summary>Keeps damage as <see cref="KnownDamage"/> if <see cref="RunAsync"/> could repair it, and otherwise throws.</summary>
    public async Task AcceptAsync(Config config, DataDamagedException damage)
    {
        directory.RefuseShared(config);
        await RequirePossibleAsync(damage).ConfigureAwait(false);
        KnownDamage = damage;
    }

    /// <summary>Waits for the other nodes, and leaves an empty journal. No server of the directory is running.</summary>
    /// <exception cref="DataDamagedException">A repair is not possible. Nothing was changed.</exception>
    /// <exception cref="RaftJournalException">A file cannot be renamed, or also has the application's data.</exception>
    public async Task RunAsync(ActorSystem system, DataDamagedException damage, CancellationToken cancellation)
    {
        await AcceptAsync(system.Settings.Config, damage).ConfigureAwait(false);
        directory.Warn($"{damage.Message} The node will repair itself once {Condition}.");
        await WaitForOthersAsync(system, cancellation).ConfigureAwait(false);
        await directory.Journal.Files!.ClosePluginAsync(system, directory.Journal.Plugin, directory.Owner.Server).ConfigureAwait(false);

        // The application has been running during the wait.
        directory.RefuseShared(system.Settings.Config);

        // A host that is stopping is about to unlock the directory.
        cancellation.ThrowIfCancellationRequested();
        directory.SetAside(OtherFiles(), DateTimeOffset.UtcNow);
    }

    /// <summary>Whether enough other nodes are known that could have the data.</summary>
    protected abstract Task<bool> KnowsOthersAsync();

    protected abstract Task WaitForOthersAsync(ActorSystem system, CancellationToken cancellation);

    /// <summary>Asks until there is no obstacle. Only an operator can end some waits, so the log says what is missing.</summary>
    protected async Task WaitWhileAsync(Func<Task<string?>> obstacle, CancellationToken cancellation)
    {
        string? logged = null;
        for (var round = 1L; await obstacle().ConfigureAwait(false) is { } why; round++)
        {
            if (round % RoundsPerWarning == 0 && why != logged)
            {
                logged = why;
                directory.Warn($"the repair is still waiting, because {why}. Keep the data of all nodes: this may be the only copy.");
            }

            await Task.Delay(Interval, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>The files and folders that belong to the journal's records, such as snapshots.</summary>
    protected abstract IEnumerable<string> OtherFiles();

    /// <summary>Throws the damage unless the journal is in local files, and other nodes may have the data.</summary>
    private async Task RequirePossibleAsync(DataDamagedException damage)
    {
        if (!isEnabled || directory.Journal.Files is null || !await KnowsOthersAsync().ConfigureAwait(false))
        {
            ExceptionDispatchInfo.Throw(damage);
        }
    }
}
