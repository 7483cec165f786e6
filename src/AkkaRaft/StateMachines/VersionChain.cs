using AkkaRaft.Wire.Json;
using AkkaRaft.Wire.RoundTrips;

namespace AkkaRaft.StateMachines;

/// <summary>
/// The user's classes for all versions of the state machine. It selects the active one, and knows how to create and copy a
/// state of that version. <see cref="SingleState"/> and a region's group of entities hold the states.
/// </summary>
internal sealed class VersionChain
{
    private readonly IStateMachineLogic _latest;

    public VersionChain(IStateMachineLogic latest)
    {
        _latest = latest;
        Active = latest;
        Use(version: 1);
    }

    public int Version { get; private set; }

    public IStateMachineLogic Active { get; private set; }

    public Type StateType => Active.StateType;

    /// <summary>Whether a command can change a state in place.</summary>
    public bool IsMutable => JsonShape.Check(StateType).IsMutable;

    /// <summary>All of the user's classes, with the latest first.</summary>
    public IEnumerable<IStateMachineLogic> Classes
    {
        get
        {
            for (var rules = _latest; rules is not null; rules = rules.Previous)
            {
                yield return rules;
            }
        }
    }

    public void UseContext(IStateMachineContext context)
    {
        foreach (var rules in Classes)
        {
            rules.UseContext(context);
        }
    }

    public void Use(int version)
    {
        Version = version;
        Active = _latest;
        Active.UseVersion(version);
        while (version < Active.FirstVersion)
        {
            Active = Active.Previous!;
            Active.UseVersion(version);
        }
    }

    /// <summary>Creates a state of version 1. It is a copy, so that the logic never keeps a state alive that commands have grown.</summary>
    public object? InitialState()
    {
        var first = Classes.Last();
        return Copy(first, first.Initial);
    }

    /// <summary>Creates a state of the active version. It goes through all earlier versions, as the state of a new cluster does.</summary>
    public object? NewState()
    {
        var wanted = Version;
        try
        {
            Use(version: 1);
            var state = InitialState();
            while (Version < wanted)
            {
                Use(Version + 1);
                state = Active.Migrate(state, Version);
            }

            return state;
        }
        finally
        {
            // A migration that throws fails only the command that needed the state.
            Use(wanted);
        }
    }

    /// <summary>Returns a copy that later commands cannot change. An immutable state is its own copy.</summary>
    public object? Copy(object? state) => Copy(Active, state);

    /// <summary>
    /// Copies a state without JSON, if the copy then differs from it in nothing. That is impossible if the state shares a mutable object.
    /// </summary>
    public bool TryCopyExactly(object? state, out object? copy) =>
        Active.TryCopy(state, out copy) && !RoundTrip.HasSharing(state, StateType);

    private static object? Copy(IStateMachineLogic rules, object? state) =>
        rules.TryCopy(state, out var copy) ? copy : StateJson.Read(StateJson.Write(state, rules.StateType), rules.StateType);
}
