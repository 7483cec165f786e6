namespace AkkaRaft.Simulation;

/// <summary>The states of a case, and the moves between them. Most states share their servers, so each step runs only once.</summary>
internal sealed class StateSpace
{
    private const int LossBudget = ClusterState.MaxBudgets - 1;
    private const int DuplicateBudget = ClusterState.MaxBudgets - 2;

    private readonly MessageQueues _queues = new();
    private readonly Dictionary<StepKey, StepResult> _steps = [];
    private readonly Dictionary<(StepKey Step, int Next, int Last), StepResult> _stepsWithOthers = [];
    private readonly Dictionary<int, int> _crashed = [];
    private readonly int[] _promptLinks;

    public StateSpace(SearchBounds bounds)
    {
        var largest = bounds.Choices.Select(choice => choice.Budget).Concat([bounds.Losses, bounds.Duplicates]).Max();
        ArgumentOutOfRangeException.ThrowIfGreaterThan(largest, ClusterState.MaxBudget);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bounds.Choices.Count, DuplicateBudget);
        ArgumentOutOfRangeException.ThrowIfNotEqual(bounds.Stage.Servers.Count, ClusterState.ServerCount);
        var links = Enumerable.Range(0, ClusterState.LinkCount);
        _promptLinks = bounds.Slow is null ? [] : [.. links.ExceptBy(bounds.Slow.Split(' '), ClusterState.NameOf)];
        Bounds = bounds;
        Runner = new StepRunner(bounds);
        First = WithMessages(Runner.First, Runner.FirstMessages);
    }

    public SearchBounds Bounds { get; }

    public StepRunner Runner { get; }

    public ClusterState First { get; }

    /// <summary>Whether a move happens without any fault, timer or request.</summary>
    public bool IsInevitable(Move move) =>
        move.Kind == MoveKind.Deliver || (move.Kind == MoveKind.Choose && Bounds.Choices[move.Choice].Finishes is not null);

    public void ListMoves(in ClusterState state, List<Move> moves)
    {
        moves.Clear();
        foreach (var link in _promptLinks)
        {
            ListMovesOfLink(state, link, moves);
            if (moves.Count > 0)
            {
                return;
            }
        }

        for (var link = 0; link < ClusterState.LinkCount; link++)
        {
            ListMovesOfLink(state, link, moves);
        }

        for (byte choice = 0; choice < Bounds.Choices.Count; choice++)
        {
            var hasBudget = state.Spent(choice) < Bounds.Choices[choice].Budget;
            for (byte server = 0; hasBudget && server < ClusterState.ServerCount; server++)
            {
                if (Runner.IsPossible(state.Servers[server], choice))
                {
                    moves.Add(new Move(MoveKind.Choose, server, choice));
                }
            }
        }
    }

    /// <summary>Returns the state after a move, or null if the path ends at the loss that the guide names.</summary>
    public ClusterState? After(ClusterState state, Move move)
    {
        if (move.Kind == MoveKind.Choose)
        {
            if (!IsInevitable(move))
            {
                state.Spend(move.Choice);
            }

            return AfterStep(state, move.Target, input: ~move.Choice);
        }

        ref var link = ref state.Links[move.Target];
        var message = _queues.Head(link);
        link = _queues.Tail(link);
        if (move.Kind == MoveKind.Lose)
        {
            state.Spend(LossBudget);
            return state;
        }

        if (move.Kind == MoveKind.Duplicate)
        {
            state.Spend(DuplicateBudget);
            link = _queues.Append(link, message);
        }

        return AfterStep(state, ClusterState.ReceiverOf(move.Target), message);
    }

    public string NameOf(Move move)
    {
        var link = ClusterState.NameOf(move.Target);
        return move.Kind switch
        {
            MoveKind.Deliver => link,
            MoveKind.Lose => $"{link} lost",
            MoveKind.Duplicate => $"{link} duplicated",
            _ => $"n{move.Target + 1} {Bounds.Choices[move.Choice].Name}",
        };
    }

    private void ListMovesOfLink(in ClusterState state, int link, List<Move> moves)
    {
        if (state.Links[link] == MessageQueues.Empty)
        {
            return;
        }

        moves.Add(new Move(MoveKind.Deliver, (byte)link));
        if (state.Spent(LossBudget) < Bounds.Losses)
        {
            moves.Add(new Move(MoveKind.Lose, (byte)link));
        }

        if (state.Spent(DuplicateBudget) < Bounds.Duplicates)
        {
            moves.Add(new Move(MoveKind.Duplicate, (byte)link));
        }
    }

    private ClusterState? AfterStep(ClusterState state, int server, int input)
    {
        var result = Step(state, server, input);
        state.Servers[server] = result.Server;
        state.Invariants = result.Invariants;
        return WithMessages(state, result.Sent);
    }

    private StepResult Step(ClusterState state, int server, int input)
    {
        var key = new StepKey(state.Servers[server], state.Invariants, input);
        if (_steps.TryGetValue(key, out var result))
        {
            return result;
        }

        // Invariants look only at the disks and marks of other servers. So they get those servers as a crash would leave them, which
        // makes many more steps equal.
        var (next, last) = ((server + 1) % 3, (server + 2) % 3);
        state.Servers[next] = Crashed(state, next);
        state.Servers[last] = Crashed(state, last);
        var withOthers = (key, state.Servers[next], state.Servers[last]);
        if (_stepsWithOthers.TryGetValue(withOthers, out result))
        {
            return result;
        }

        result = input < 0 ? Runner.Run(state, server, Bounds.Choices[~input].Run) : Runner.Deliver(state, server, input);
        if (result.HasReadOthers)
        {
            _stepsWithOthers.Add(withOthers, result);
        }
        else
        {
            _steps.Add(key, result);
        }

        return result;
    }

    private int Crashed(in ClusterState state, int server)
    {
        if (!_crashed.TryGetValue(state.Servers[server], out var crashed))
        {
            crashed = Runner.Run(state, server, each => each.Server.EndProcess(powerLost: false)).Server;
            _crashed.Add(state.Servers[server], crashed);
        }

        return crashed;
    }

    private ClusterState WithMessages(ClusterState state, Sent[] sent)
    {
        foreach (var (link, message) in sent)
        {
            state.Links[link] = _queues.Append(state.Links[link], message);
        }

        for (var link = 0; link < ClusterState.LinkCount; link++)
        {
            if (!Runner.IsUp(state.Servers[ClusterState.ReceiverOf(link)]))
            {
                state.Links[link] = MessageQueues.Empty;
            }
        }

        return state;
    }

    /// <summary><c>Input</c> is the number of a message, or the complement of the number of a choice.</summary>
    private readonly record struct StepKey(int Server, int Invariants, int Input);
}

internal enum MoveKind : byte
{
    Deliver,
    Lose,
    Duplicate,
    Choose,
}

/// <summary>A move from one state to the next. <c>Target</c> is the server of a choice, and otherwise a link.</summary>
internal readonly record struct Move(MoveKind Kind, byte Target, byte Choice = 0);
