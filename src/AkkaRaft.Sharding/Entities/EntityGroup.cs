using AkkaRaft.Core;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Wire;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Sharding.Entities;

/// <summary>The state machine of one group: a state for each entity, and one instance of the user's class for all of them.</summary>
/// <param name="sample">An instance that all groups share, for what does not depend on a state.</param>
/// <param name="create">Creates this group's instance. An unused group has none.</param>
/// <param name="maxCopyBytes">See <see cref="RaftRegionOptions.MaxEntityCopyBytes"/>.</param>
/// <param name="onlyEntity">In a spec of one entity, its id. The messages then come without one. Otherwise null.</param>
internal sealed class EntityGroup(IHasVersions sample, Func<IHasVersions> create, long maxCopyBytes, string? onlyEntity = null)
    : ISnapshotStateMachine, IVersionedStateMachine, IHistoryStateMachine, IWithContext, ICheckedStateMachine, IStateMachineWrapper
{
    private readonly EntityContext _context = new(onlyEntity);
    private readonly EntityCopies _copies = new(maxCopyBytes);
    private EntityTable _entities = new([]);
    private VersionChain? _versions;
    private int _version = 1;

    /// <summary>The last restore or recovery, or null. An entity that is new here may have issued numbers before it.</summary>
    private HistoryStart? _history;

    public Type CommandType => sample.CommandType;

    public Type QueryType => sample.QueryType;

    public string StateMachineName => $"{sample.StateMachineName} entities";

    public int LatestVersion => sample.LatestVersion;

    public IStateMachine Inner => sample;

    public long BuildId => BuildIds.Of(sample.GetType());

    public bool HasEntities => onlyEntity is null;

    /// <summary>False once a command has thrown and its entity could not be put back. A rebuild then replaces this instance.</summary>
    public bool ApplyIsAtomic { get; private set; } = true;

    public bool VerifiesSnapshots => ((ISnapshotStateMachine)sample).VerifiesSnapshots;

    public IStateMachineContext Context
    {
        get => _context.Group;
        set => _context.Group = value;
    }

    private VersionChain Versions => _versions ??= CreateVersions();

    public Acceptance Accepts(object command) => ForEntity(command) is { } entity
        ? sample.Accepts(entity.Message)
        : Acceptance.No("a group of a region takes only commands for an entity. Send it through the region");

    public int VersionFor(object command) => ForEntity(command) is { } entity ? sample.VersionFor(entity.Message) : 1;

    public object? Apply(LogIndex index, object command)
    {
        var entity = ForEntity(command) ?? throw new ArgumentException("A group of a region takes only commands for an entity.");
        _context.Begin(entity.Id);
        return _entities.States.TryGetValue(entity.Id, out var state) ? ApplyToStored(index, entity, state) : ApplyToNew(index, entity);
    }

    public object? Query(object query)
    {
        if (query is IdQuery ids)
        {
            return new IdPage(_entities.Find(ids.Query));
        }

        var (id, message) = ForEntity(query)
            ?? throw new ArgumentException("A group of a region takes only queries for an entity. Send it through the region.");
        _context.Begin(id, isQuery: true);
        var state = _entities.States.TryGetValue(id, out var stored) ? stored : NewState(isForQuery: true);
        return Versions.Active.Query(state, message);
    }

    public void UseVersion(int version)
    {
        _version = version;
        _versions?.Use(version);
    }

    public void Migrate(int version) => ChangeAll(state => Versions.Active.Migrate(state, version));

    public void BeginHistory(LogIndex index, HistoryStart history)
    {
        _history = history;
        ChangeAll(state => Versions.Active.BeginHistory(state, history));
    }

    public IStateCapture Capture() => Capture((_, state) => Versions.Copy(state));

    public ICheckedCapture CaptureChecked() =>
        Capture((id, state) => Versions.TryCopyExactly(state, out var copy) ? copy : CopyOf(id, state));

    public void Restore(Stream source) => _entities = new EntityTable(EntityCapture.Read(source, Versions.StateType, out _history));

    private EntityCapture Capture(Func<string, object?, object?> copy)
    {
        // A capture copies every entity anyway, so one more copy of the large ones at most doubles that cost.
        _copies.ForgetSizes();
        _entities.Trim();
        var entities = _entities.States.Select(entity => KeyValuePair.Create(entity.Key, copy(entity.Key, entity.Value)));
        return new EntityCapture([.. entities], Versions.StateType) { History = _history };
    }

    private object? CopyOf(string id, object? state) => EntityCapture.InEntity(id, () => StateJson.CopyExactly(state, Versions.StateType));

    private VersionChain CreateVersions()
    {
        var rules = create().Versions;
        rules.UseContext(_context);
        rules.Use(_version);
        return rules;
    }

    private EntityMessage? ForEntity(object message) =>
        onlyEntity is null ? message as EntityMessage : new EntityMessage(onlyEntity, message);

    private object? ApplyToStored(LogIndex index, EntityMessage command, object? before)
    {
        var needsUndo = Versions.IsMutable;
        var copy = needsUndo ? _copies.TryCopy(command.Id, before, Versions.StateType) : null;
        try
        {
            var (state, result) = Versions.Active.Apply(index, before, command.Message);
            StoreOrDelete(command.Id, state);
            return result;
        }
        catch (Exception) when (needsUndo)
        {
            ApplyIsAtomic &= TryPutBack(command.Id, copy);
            throw;
        }
    }

    /// <summary>Applies a command to an entity that does not exist yet.</summary>
    /// <remarks>An exception needs no undo here, because a new entity is stored only after its first command has succeeded.</remarks>
    private object? ApplyToNew(LogIndex index, EntityMessage command)
    {
        var initial = NewState(isForQuery: false);

        // If a migration has published an event, the entity must stay. Otherwise each later command would publish that event again.
        var mayStayAbsent = !_context.HasPublished;

        // Equals would miss a change in place, and compares the collections of a record by reference. A digest takes null for empty.
        var before = mayStayAbsent ? EntityJson.Of(initial, Versions.StateType) : null;
        var (state, result) = Versions.Active.Apply(index, initial, command.Message);
        var staysAbsent = !_context.HasStartedTimer
            && before?.IsSameAs(EntityJson.Of(state, Versions.StateType), _context.IsEarly) == true;
        if (!staysAbsent)
        {
            StoreOrDelete(command.Id, state);
        }

        return result;
    }

    private void StoreOrDelete(string id, object? state)
    {
        if (!_context.IsDeleted)
        {
            _entities.Set(id, state);
            return;
        }

        _context.CancelAllTimers();
        _entities.Remove(id);
        _copies.Forget(id);
    }

    private bool TryPutBack(string id, EntityCopy? copy)
    {
        if (copy is null)
        {
            return false;
        }

        try
        {
            _entities.Set(id, copy.Read());
            return true;
        }
        catch (Exception)
        {
            // The client must get the command's own exception. The next snapshot reports this one.
            return false;
        }
    }

    private object? NewState(bool isForQuery)
    {
        _context.IsMuted = isForQuery;
        try
        {
            var initial = Versions.NewState();
            return _history is { } history ? Versions.Active.BeginHistory(initial, history) : initial;
        }
        finally
        {
            _context.IsMuted = false;

            // A migration that deletes empty entities also sees each initial state. That must not delete what the command creates.
            _context.IsDeleted = false;
        }
    }

    /// <summary>Changes each entity, in the order of the ids, because all servers must publish their events in the same order.</summary>
    private void ChangeAll(Func<object?, object?> change)
    {
        foreach (var id in _entities.Ids.ToList())
        {
            _context.Begin(id);
            StoreOrDelete(id, change(_entities.States[id]));
        }
    }
}
