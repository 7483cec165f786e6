using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Messages;
using AkkaRaft.Rules;

namespace AkkaRaft.Sharding.Entities;

/// <summary>The state machine of one group: a state for each entity, and one instance of the user's class for all of them.</summary>
/// <param name="sample">An instance that all groups share, for what does not depend on a state.</param>
/// <param name="create">Creates this group's instance. An unused group has none.</param>
/// <param name="maxCopyBytes">See <see cref="RaftRegionOptions.MaxEntityCopyBytes"/>.</param>
internal sealed class EntityGroup(IHasRules sample, Func<IHasRules> create, long maxCopyBytes)
    : ISnapshotStateMachine, IVersionedStateMachine, IHistoryStateMachine, IWithContext, ICheckedStateMachine, IStateMachineWrapper
{
    private readonly EntityContext _context = new();
    private readonly EntityCopies _copies = new(maxCopyBytes);
    private Dictionary<string, object?> _states = [];
    private RulesChain? _rules;
    private int _version = 1;

    /// <summary>The last restore or recovery, or null. An entity that is new here may have issued numbers before it.</summary>
    private HistoryStart? _history;

    public Type CommandType => sample.CommandType;

    public Type QueryType => sample.QueryType;

    public string StateMachineName => $"{sample.StateMachineName} entities";

    public int LatestRulesVersion => sample.LatestRulesVersion;

    public long Code => CodeFingerprint.Of(sample.GetType());

    /// <summary>False once a command has thrown and its entity could not be put back. A rebuild then replaces this instance.</summary>
    public bool ApplyIsAtomic { get; private set; } = true;

    public bool VerifiesSnapshots => ((ISnapshotStateMachine)sample).VerifiesSnapshots;

    public IStateMachineContext Context
    {
        get => _context.Group;
        set => _context.Group = value;
    }

    private RulesChain Rules => _rules ??= CreateRules();

    public Acceptance Accepts(object command) => command is EntityMessage entity
        ? sample.Accepts(entity.Message)
        : Acceptance.No("a group of a region takes only commands for an entity. Send it through the region");

    public int RulesFor(object command) => command is EntityMessage entity ? sample.RulesFor(entity.Message) : 1;

    public object? Apply(LogIndex index, object command)
    {
        var (id, message) = (EntityMessage)command;
        var before = StateOf(id, isForQuery: false);

        // A new entity is stored only after its first command has succeeded.
        var needsUndo = Rules.IsMutable && _states.ContainsKey(id);
        var copy = needsUndo ? _copies.TryCopy(id, before, Rules.StateType) : null;
        try
        {
            var (state, result) = Rules.Active.Apply(index, before, message);
            _states[id] = state;
            return result;
        }
        catch (Exception) when (needsUndo)
        {
            ApplyIsAtomic &= TryPutBack(id, copy);
            throw;
        }
    }

    public object? Query(object query) => query is EntityMessage(var id, var message)
        ? Rules.Active.Query(StateOf(id, isForQuery: true), message)
        : throw new ArgumentException("A group of a region takes only queries for an entity. Send it through the region.");

    public void UseRules(int version)
    {
        _version = version;
        _rules?.Use(version);
    }

    public void Migrate(int version) => ChangeAll(state => Rules.Active.Migrate(state, version));

    public void BeginHistory(LogIndex index, HistoryStart history)
    {
        _history = history;
        ChangeAll(state => Rules.Active.BeginHistory(state, history));
    }

    public IStateCapture Capture()
    {
        // A capture copies every entity anyway, so one more copy of the large ones at most doubles that cost.
        _copies.ForgetSizes();
        var entities = _states.Select(entity => KeyValuePair.Create(entity.Key, Rules.Copy(entity.Value)));
        return new EntityCapture([.. entities], Rules.StateType) { History = _history };
    }

    public void Restore(Stream source) => _states = EntityCapture.Read(source, Rules.StateType, out _history);

    public Func<string?> BeginCheck() => Rules.BeginCheck(new EntityCapture([.. _states], Rules.StateType).FirstProblem);

    private RulesChain CreateRules()
    {
        var rules = create().Rules;
        rules.UseContext(_context);
        rules.Use(_version);
        return rules;
    }

    private bool TryPutBack(string id, EntityCopy? copy)
    {
        if (copy is null)
        {
            return false;
        }

        try
        {
            _states[id] = copy.Read();
            return true;
        }
        catch (Exception)
        {
            // The client must get the command's own exception. The next snapshot reports this one.
            return false;
        }
    }

    private object? StateOf(string id, bool isForQuery)
    {
        _context.Entity = id;
        if (_states.TryGetValue(id, out var state))
        {
            return state;
        }

        _context.IsMuted = isForQuery;
        try
        {
            var initial = Rules.NewState();
            return _history is { } history ? Rules.Active.BeginHistory(initial, history) : initial;
        }
        finally
        {
            _context.IsMuted = false;
        }
    }

    /// <summary>Goes in the order of the ids, because all servers must publish their events in the same order.</summary>
    private void ChangeAll(Func<object?, object?> change)
    {
        foreach (var id in _states.Keys.Order(StringComparer.Ordinal).ToList())
        {
            _context.Entity = id;
            _states[id] = change(_states[id]);
        }
    }
}
