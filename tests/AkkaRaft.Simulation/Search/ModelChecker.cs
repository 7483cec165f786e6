using AkkaRaft.Core;

namespace AkkaRaft.Simulation;

/// <summary>Visits every state of a case, breadth first, so that the first failure has a shortest path.</summary>
/// <remarks>
/// From every state, deliveries and the servers' own work must lead to a state of rest. So only those states need the check for dead ends.
/// </remarks>
internal sealed class ModelChecker(SearchCase searched, CoreMutation mutation = CoreMutation.None)
{
    /// <summary>What fits into a few gigabytes.</summary>
    public const int DefaultMaxStates = 12_000_000;

    private const int None = -1;

    private readonly OrderedDictionary<ClusterState, (int Parent, Move Move)> _visited = [];
    private readonly HashSet<ClusterState> _atRest = [];

    /// <summary>For each state, the one after an inevitable move, or <see cref="None"/>.</summary>
    private readonly List<int> _towardsRest = [];

    private readonly List<Move> _moves = [];
    private StateSpace? _space;
    private int _current;
    private Move? _move;

    /// <summary>Plays a path of a case, and then checks for a dead end.</summary>
    public static void Replay(SearchCase searched, Script script, IEnumerable<string> path)
    {
        var space = new StateSpace(searched.Prepare(script with { Seed = 1 }));
        var names = new Queue<string>(path);
        var moves = new List<Move>();
        var seen = new HashSet<ClusterState>();
        for (ClusterState? next = space.First; next is { } state; next = space.After(state, moves[0]))
        {
            space.ListMoves(state, moves);
            if (names.TryDequeue(out var name))
            {
                script.Trace?.Note(name);
                moves.RemoveAll(move => space.NameOf(move) != name);
                space.Bounds.Stage.Check(moves.Count > 0, $"'{name}' is no longer possible, {names.Count} moves before the end");
                continue;
            }

            moves.RemoveAll(move => !space.IsInevitable(move));
            if (moves.Count == 0)
            {
                space.Runner.RequireRecovery(state);
                return;
            }

            if (!seen.Add(state))
            {
                throw Livelock();
            }
        }
    }

    public SearchResult Search(int maxStates = DefaultMaxStates)
    {
        InvariantBrokenException? broken = null;
        try
        {
            _space = new StateSpace(searched.Prepare(new Script(Seed: 1, Trace: null, mutation)));
            _visited.Add(_space.First, (None, default));
            for (_current = 0; _current < _visited.Count; _current++)
            {
                Expand(_space);
                if (_visited.Count > maxStates)
                {
                    throw new InvariantBrokenException("Incomplete", $"the case has more than {maxStates} states. Lower its bounds");
                }
            }

            RequireRest();
        }
        catch (Exception failure)
        {
            broken = failure as InvariantBrokenException ?? Run.Unexpected(failure);
        }

        var path = broken is null ? [] : Path();
        return new SearchResult(searched, $"{_space?.Bounds}", _visited.Count, _space?.Runner.Steps ?? 0, _atRest.Count, broken, path);
    }

    private static InvariantBrokenException Livelock() => new("Liveness", "the servers never stop answering each other");

    private void Expand(StateSpace space)
    {
        var state = _visited.GetAt(_current).Key;
        int? towardsRest = null;
        space.ListMoves(state, _moves);
        foreach (var move in _moves)
        {
            _move = move;
            var number = None;
            if (space.After(state, move) is { } next)
            {
                _visited.TryAdd(next, (_current, move), out number);
            }

            towardsRest ??= space.IsInevitable(move) ? number : null;
        }

        _move = null;
        _towardsRest.Add(towardsRest ?? None);
        if (towardsRest is null && _atRest.Add(state.Processes()))
        {
            space.Runner.RequireRecovery(state);
        }
    }

    /// <summary>Walks from each state towards its state of rest. A walk that meets its own trail has found a cycle.</summary>
    private void RequireRest()
    {
        var walks = new int[_visited.Count];
        for (var walk = 1; walk <= walks.Length; walk++)
        {
            for (_current = walk - 1; _current != None && walks[_current] == 0; _current = _towardsRest[_current])
            {
                walks[_current] = walk;
            }

            if (_current != None && walks[_current] == walk)
            {
                throw Livelock();
            }
        }
    }

    private List<string> Path()
    {
        List<Move> moves = _move is { } last ? [last] : [];
        for (var number = _current; number > 0; number = _visited.GetAt(number).Value.Parent)
        {
            moves.Insert(0, _visited.GetAt(number).Value.Move);
        }

        return moves.ConvertAll(move => _space!.NameOf(move));
    }
}

/// <summary>The result of a search.</summary>
/// <param name="Case">The case.</param>
/// <param name="Bounds">Its bounds, as text.</param>
/// <param name="States">How many distinct states it has found.</param>
/// <param name="Steps">How many steps of a server had to run for that.</param>
/// <param name="Recoveries">How many states were checked for a dead end.</param>
/// <param name="Broken">The invariant that did not hold, or null. A search that did not end counts as a failure.</param>
/// <param name="Path">The moves that lead to the failure.</param>
internal sealed record SearchResult(
    SearchCase Case, string Bounds, int States, long Steps, int Recoveries, InvariantBrokenException? Broken, IReadOnlyList<string> Path)
{
    /// <summary>The case's row in docs/internals/testing.md.</summary>
    public string Row => FormattableString.Invariant($"| `{Case.Name}` | {Bounds} | {States:N0} |");
}
