using System.Collections.Immutable;

namespace AkkaRaft.Persistence.Store;

/// <summary>
/// The state machine behind the plugins. It stores bytes, and needs none of the application's types. <see cref="Apply"/> never throws,
/// because an exception would hold up all actors. A conflict or a refusal is a result.
/// </summary>
internal sealed class PersistenceStore() : StateMachine<PersistenceState, Proto.Command, Proto.Query>(new(Namespaces: []))
{
    /// <summary>
    /// How far the offsets jump after an import. The database may have had later events, which were deleted after a projection read them.
    /// </summary>
    private const long GapAfterImport = 1_000_000_000;

    private const string SweepTimer = "sweep";

    /// <summary>Lets one sweep serve many deletions.</summary>
    private static readonly TimeSpan SweepDelay = TimeSpan.FromSeconds(1);

    private IStateMachineContext Tables => ((IWithContext)this).Context;

    /// <summary>For the parts of snapshots, which belong to no namespace.</summary>
    private SnapshotTables Uploads => Snapshots("");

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

        var space = command.Namespace;
        switch (command.KindCase)
        {
            case Proto.Command.KindOneofCase.Writes:
                state = state.With(space, Write(space, state.Of(space), command.Writes, reply));
                state = KeepUpWith(state, command.Writes);
                break;
            case Proto.Command.KindOneofCase.DeleteEvents:
                Events(space).Delete(command.DeleteEvents);
                SweepLater();
                break;
            case Proto.Command.KindOneofCase.SavePart:
                reply = Save(space, command.SavePart);
                break;
            case Proto.Command.KindOneofCase.DeleteSnapshots:
                reply = Snapshots(space).Delete(command.DeleteSnapshots);
                SweepLater();
                break;
            case Proto.Command.KindOneofCase.AbandonUpload:
                Uploads.Discard(command.AbandonUpload);
                SweepLater();
                break;
            case Proto.Command.KindOneofCase.Sweep:
                state = Sweep(state);
                break;
            case Proto.Command.KindOneofCase.BeginImport:
                state = state.With(space, state.Of(space) with { ImportId = command.ImportId });
                reply.IsClearing = Clear(space);
                break;
            case Proto.Command.KindOneofCase.ImportRows:
                state = state.With(space, Events(space).Import(state.Of(space), command.ImportRows));
                break;
            case Proto.Command.KindOneofCase.EndImport:
                state = state.With(space, state.Of(space) with { ImportId = "", LastOffset = state.Of(space).LastOffset + GapAfterImport });
                break;
        }

        return (state, reply);
    }

    public override object? Query(PersistenceState state, Proto.Query query)
    {
        // An actor must not recover from half of an import.
        var space = query.Namespace;
        if (WhyNotServed(state, space, query.ImportId) is { } why)
        {
            return new Proto.Reply { Refusal = why };
        }

        return query.KindCase switch
        {
            Proto.Query.KindOneofCase.Read => new Proto.Reply { Page = Read(space, state.Of(space), query.Read) },
            Proto.Query.KindOneofCase.SelectSnapshot => Select(space, query.SelectSnapshot),
            Proto.Query.KindOneofCase.ReadPart => Uploads.ReadPart(query.ReadPart),
            _ => new Proto.Reply { Refusal = "the servers do not know this kind of query. Upgrade them first" },
        };
    }

    /// <summary>Readers may have seen offsets that the backup lacks. They would miss new events with those offsets.</summary>
    public override PersistenceState BeginHistory(PersistenceState state, HistoryStart history) => state with
    {
        InitialOffset = history.ContinueAfter(state.InitialOffset),
        Namespaces = state.Namespaces.ToImmutableDictionary(each => each.Key, each => each.Value with
        {
            LastOffset = history.ContinueAfter(each.Value.LastOffset),
            LastIdOffset = history.ContinueAfter(each.Value.LastIdOffset),
        }),
    };

    public override string? AlarmOf(PersistenceState state) =>
        state.Namespaces.Where(each => each.Value.ImportId.Length > 0).Select(each => Importing(each.Key)).Min(StringComparer.Ordinal);

    private static string Importing(string space) =>
        $"an import has not finished in the namespace '{space}'. If it was interrupted, run it again";

    private static string? WhyNotServed(PersistenceState state, string space, string importId)
    {
        if (importId == state.Of(space).ImportId)
        {
            return null;
        }

        return importId.Length == 0 ? Importing(space) : "another import has taken the place of this one";
    }

    private EventTables Events(string space) => new(Tables, space);

    private SnapshotTables Snapshots(string space) => new(Tables, space);

    private string? WhyRefused(PersistenceState state, Proto.Command command)
    {
        if (command.KindCase is Proto.Command.KindOneofCase.Sweep or Proto.Command.KindOneofCase.AbandonUpload)
        {
            return null;
        }

        var space = command.Namespace;
        if (state.Namespaces.Count >= StoreLimits.MaxNamespaces && !state.Namespaces.ContainsKey(space))
        {
            return $"it has {StoreLimits.MaxNamespaces} namespaces, which is the limit. Use one of them instead of '{space}'";
        }

        if (command.KindCase != Proto.Command.KindOneofCase.BeginImport)
        {
            return WhyNotServed(state, space, command.ImportId);
        }

        var wasInterrupted = state.Of(space).ImportId.Length > 0;
        return wasInterrupted || (Events(space).IsEmpty && Snapshots(space).IsEmpty)
            ? null
            : $"an import needs an empty namespace, but '{space}' has events or snapshots";
    }

    /// <summary>Removes some rows of an interrupted import, and returns whether there may be more. No actor has seen them.</summary>
    private bool Clear(string space)
    {
        var budget = new SweepBudget(StoreLimits.PageRows);
        Events(space).Clear(budget);
        Snapshots(space).Clear(budget);
        SweepLater();
        return budget.IsSpent;
    }

    private NamespaceState Write(string space, NamespaceState state, Proto.Writes writes, Proto.Reply reply)
    {
        var events = Events(space);
        List<Proto.Write> accepted = [];
        foreach (var (position, write) in writes.Items.Index())
        {
            var history = events.HistoryOf(write.PersistenceId);
            if (Continues(space, write, history?.Highest ?? 0))
            {
                state = events.Reserve(state, write, history);
                accepted.Add(write);
            }
            else
            {
                reply.Conflicts.Add(new Proto.Conflict { Position = position, History = history ?? new Proto.History() });
            }
        }

        return events.Append(state, accepted);
    }

    /// <summary>
    /// The rule for one writer: a write must begin with the next number. An actor that has recovered from a snapshot with a higher number
    /// continues after that snapshot.
    /// </summary>
    private bool Continues(string space, Proto.Write write, long highest)
    {
        var previous = write.First - 1;
        return previous == highest || (previous > highest && previous == Snapshots(space).NewestOf(write.PersistenceId));
    }

    /// <summary>Each part removes up to two discarded ones. Otherwise busy nodes would outrun the timer, and fill the disk.</summary>
    private Proto.Reply Save(string space, Proto.SavePart save)
    {
        var snapshots = Snapshots(space);
        var reply = snapshots.Save(save);
        var hasMoreParts = snapshots.Sweep(new SweepBudget(maxRows: 2, save.Data.Length));
        if (hasMoreParts)
        {
            SweepLater();
        }

        return reply;
    }

    private Proto.Page Read(string space, NamespaceState state, Proto.Read read)
    {
        var page = Events(space).Read(state, read);
        if (read.MaxCount > 0 && page.DeletedTo > read.After)
        {
            page.NewestSnapshot = Snapshots(space).NewestOf(read.PersistenceId);
        }

        return page;
    }

    private Proto.Reply Select(string space, Proto.SnapshotCriteria criteria)
    {
        var reply = Snapshots(space).Select(criteria);
        reply.DeletedTo = Events(space).HistoryOf(criteria.PersistenceId)?.DeletedTo ?? 0;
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
        var next = EventTables.Sweep(Tables, state.SweepFrom ?? new SweepPosition("", ""), budget);
        var hasMoreParts = Uploads.Sweep(budget);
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
        return state with { SweepFrom = EventTables.Sweep(Tables, from, budget) };
    }

    private void StartSweep(TimeSpan delay) => Timers.StartSingleTimer(SweepTimer, new Proto.Command { Sweep = new() }, delay);
}
