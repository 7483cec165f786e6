namespace AkkaRaft.Persistence.Store;

/// <summary>What the store keeps outside of its tables.</summary>
/// <param name="LastOffset">The offset of the newest event. One counter numbers all events, so a reader never misses one.</param>
/// <param name="LastIdOffset">The offset of the newest persistence id, in its own stream.</param>
/// <param name="IsImporting">Whether an import has begun, and has not been verified.</param>
/// <param name="SweepFrom">The persistence id at which the sweep continues, or null if the last one has removed all deleted events.</param>
internal sealed record PersistenceState(long LastOffset, long LastIdOffset, bool IsImporting, string? SweepFrom = null);

/// <summary>
/// The state machine behind the plugins. It stores bytes, and needs none of the application's types. <see cref="Apply"/> never throws,
/// because an exception would hold up all actors. A conflict or a refusal is a result.
/// </summary>
internal sealed class PersistenceStore() : StateMachine<PersistenceState, Proto.Command, Proto.Query>(new(0, 0, IsImporting: false))
{
    private const string Importing = "an import has not finished. If it was interrupted, empty the data directories and import again";

    /// <summary>
    /// How far the offsets jump after an import. The database may have had later events, which were deleted after a projection read them.
    /// </summary>
    private const long GapAfterImport = 1_000_000_000;

    private const string SweepTimer = "sweep";

    /// <summary>Lets one sweep serve many deletions.</summary>
    private static readonly TimeSpan SweepDelay = TimeSpan.FromSeconds(1);

    private EventTables Events => new(((IWithContext)this).Context);

    private SnapshotTables Snapshots => new(((IWithContext)this).Context);

    public override Acceptance Accepts(Proto.Command command) =>
        StoreLimits.WhyInvalid(command) is { } why ? Acceptance.No(why) : Acceptance.Yes;

    public override (PersistenceState State, object? Result) Apply(PersistenceState state, Proto.Command command)
    {
        var reply = new Proto.Reply();
        if (WhyRefused(state, command) is { } why)
        {
            reply.Refusal = why;
            return (state, reply);
        }

        switch (command.KindCase)
        {
            case Proto.Command.KindOneofCase.Writes:
                state = Write(state, command.Writes, reply);
                state = KeepUpWith(state, command.Writes);
                break;
            case Proto.Command.KindOneofCase.DeleteEvents:
                Events.Delete(command.DeleteEvents);
                SweepLater();
                break;
            case Proto.Command.KindOneofCase.SavePart:
                reply = Save(command.SavePart);
                break;
            case Proto.Command.KindOneofCase.DeleteSnapshots:
                reply = Snapshots.Delete(command.DeleteSnapshots);
                SweepLater();
                break;
            case Proto.Command.KindOneofCase.AbandonUpload:
                Snapshots.Discard(command.AbandonUpload);
                SweepLater();
                break;
            case Proto.Command.KindOneofCase.Sweep:
                state = Sweep(state);
                break;
            case Proto.Command.KindOneofCase.BeginImport:
                state = state with { IsImporting = true };
                break;
            case Proto.Command.KindOneofCase.ImportRows:
                state = Events.Import(state, command.ImportRows);
                break;
            case Proto.Command.KindOneofCase.EndImport:
                state = state with { IsImporting = false, LastOffset = state.LastOffset + GapAfterImport };
                break;
        }

        return (state, reply);
    }

    public override object? Query(PersistenceState state, Proto.Query query)
    {
        // An actor must not recover from half of an import.
        if (state.IsImporting && !query.IsImport)
        {
            return new Proto.Reply { Refusal = Importing };
        }

        return query.KindCase switch
        {
            Proto.Query.KindOneofCase.Read => new Proto.Reply { Page = Read(state, query.Read) },
            Proto.Query.KindOneofCase.SelectSnapshot => Select(query.SelectSnapshot),
            Proto.Query.KindOneofCase.ReadPart => Snapshots.ReadPart(query.ReadPart),
            _ => new Proto.Reply { Refusal = "the servers do not know this kind of query. Upgrade them first" },
        };
    }

    /// <summary>Readers may have seen offsets that the backup lacks. They would miss new events with those offsets.</summary>
    public override PersistenceState BeginHistory(PersistenceState state, HistoryStart history) => state with
    {
        LastOffset = history.ContinueAfter(state.LastOffset),
        LastIdOffset = history.ContinueAfter(state.LastIdOffset),
    };

    public override string? AlarmOf(PersistenceState state) => state.IsImporting ? Importing : null;

    private string? WhyRefused(PersistenceState state, Proto.Command command) => command.KindCase switch
    {
        Proto.Command.KindOneofCase.Sweep or Proto.Command.KindOneofCase.AbandonUpload => null,
        Proto.Command.KindOneofCase.BeginImport when state.IsImporting => Importing,
        Proto.Command.KindOneofCase.BeginImport when Events.IsEmpty && Snapshots.IsEmpty => null,
        Proto.Command.KindOneofCase.BeginImport => "an import needs an empty store, but this one has events or snapshots",
        _ when command.IsImport == state.IsImporting => null,
        _ => state.IsImporting ? Importing : "no import is running",
    };

    private PersistenceState Write(PersistenceState state, Proto.Writes writes, Proto.Reply reply)
    {
        var events = Events;
        foreach (var (position, write) in writes.Items.Index())
        {
            var history = events.HistoryOf(write.PersistenceId);
            if (Continues(write, history?.Highest ?? 0))
            {
                state = events.Append(state, write, history);
            }
            else
            {
                reply.Conflicts.Add(new Proto.Conflict { Position = position, History = history ?? new Proto.History() });
            }
        }

        return state;
    }

    /// <summary>
    /// The rule for one writer: a write must begin with the next number. An actor that has recovered from a snapshot with a higher number
    /// continues after that snapshot.
    /// </summary>
    private bool Continues(Proto.Write write, long highest)
    {
        var previous = write.First - 1;
        return previous == highest || (previous > highest && previous == Snapshots.NewestOf(write.PersistenceId));
    }

    /// <summary>Each part removes up to two discarded ones. Otherwise busy nodes would outrun the timer, and fill the disk.</summary>
    private Proto.Reply Save(Proto.SavePart save)
    {
        var snapshots = Snapshots;
        var reply = snapshots.Save(save);
        var hasMoreParts = snapshots.Sweep(new SweepBudget(maxRows: 2, save.Data.Length));
        if (hasMoreParts)
        {
            SweepLater();
        }

        return reply;
    }

    private Proto.Page Read(PersistenceState state, Proto.Read read)
    {
        var page = Events.Read(state, read);
        if (read.MaxCount > 0 && page.DeletedTo > read.After)
        {
            page.NewestSnapshot = Snapshots.NewestOf(read.PersistenceId);
        }

        return page;
    }

    private Proto.Reply Select(Proto.SnapshotCriteria criteria)
    {
        var reply = Snapshots.Select(criteria);
        reply.DeletedTo = Events.HistoryOf(criteria.PersistenceId)?.DeletedTo ?? 0;
        return reply;
    }

    private void SweepLater()
    {
        if (!Timers.IsTimerActive(SweepTimer))
        {
            StartSweep(SweepDelay);
        }
    }

    /// <summary>Removes some of the rows that have been deleted. Other commands run between two sweeps.</summary>
    private PersistenceState Sweep(PersistenceState state)
    {
        var budget = new SweepBudget(StoreLimits.PageRows);
        var next = Events.Sweep(state.SweepFrom ?? "", budget);
        var hasMoreParts = Snapshots.Sweep(budget);
        if (next is not null || hasMoreParts)
        {
            StartSweep(TimeSpan.Zero);
        }

        return state with { SweepFrom = next };
    }

    /// <summary>
    /// While the sweep is behind, writes remove as many events as they add. Otherwise a few busy nodes would outrun the timer, and deleted
    /// events would fill the disk.
    /// </summary>
    private PersistenceState KeepUpWith(PersistenceState state, Proto.Writes writes)
    {
        if (state.SweepFrom is not { } from)
        {
            return state;
        }

        var budget = new SweepBudget(writes.Items.Sum(write => write.Events.Count), writes.Items.Sum(StoreLimits.StoredBytesOf));
        return state with { SweepFrom = Events.Sweep(from, budget) };
    }

    private void StartSweep(TimeSpan delay) => Timers.StartSingleTimer(SweepTimer, new Proto.Command { Sweep = new() }, delay);
}
