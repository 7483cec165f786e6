namespace AkkaRaft.Testing.Linearizability;

/// <summary>
/// The sequential specification to check a history against (Herlihy and Wing, "Linearizability: A Correctness Condition for Concurrent
/// Objects"). <typeparamref name="TState"/> must be immutable and have value equality.
/// </summary>
public interface IModel<TState, TInput, TOutput>
    where TState : notnull
{
    /// <summary>The state before the first operation.</summary>
    TState InitialState { get; }

    /// <summary>Applies one operation, and returns the new state and the result.</summary>
    (TState State, TOutput Output) Apply(TState state, TInput input);

    /// <summary>Partitions the history for faster checking. Operations with different keys must be independent.</summary>
    string KeyOf(TInput input) => "";

    /// <summary>
    /// Whether an operation with this result leaves every possible state unchanged, like a read or a rejected write. False is always safe;
    /// true speeds up the search.
    /// </summary>
    bool ChangesNothing(TInput input, TOutput observed) => false;

    /// <summary>Whether the observed result matches the specified one.</summary>
    bool Agrees(TOutput specified, TOutput observed) => EqualityComparer<TOutput>.Default.Equals(specified, observed);
}
