namespace AkkaRaft.Testing.Linearizability;

/// <summary>Checks whether a concurrent history is linearizable.</summary>
/// <remarks>
/// Uses the search of Wing and Gong ("Testing and Verifying Concurrent Objects"), Lowe's memoization ("Testing for Linearizability"), and
/// the partitioning of Horn and Kroening ("Faster linearizability checking via P-compositionality").
/// <para>
/// Porcupine and Knossos need Go or a JVM, and the tests need only .NET.
/// </para>
/// </remarks>
public static class LinearizabilityChecker
{
    /// <summary>The default search limit, which takes a few seconds to reach.</summary>
    public const long DefaultMaxSteps = 20_000_000;

    /// <summary>
    /// Checks operations, given in any order. The verdict is <see cref="Verdict.Undecided"/> if a key needs more than
    /// <paramref name="maxSteps"/> model steps. With few pending operations, each operation takes a few steps.
    /// </summary>
    public static LinearizabilityResult<TInput, TOutput> Check<TState, TInput, TOutput>(
        IModel<TState, TInput, TOutput> model,
        IEnumerable<Operation<TInput, TOutput>> operations,
        long maxSteps = DefaultMaxSteps)
        where TState : notnull
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(maxSteps);
        LinearizabilityResult<TInput, TOutput>? undecided = null;
        var parts = operations.GroupBy(operation => model.KeyOf(operation.Input)).OrderBy(part => part.Key, StringComparer.Ordinal);
        foreach (var part in parts)
        {
            var search = new LinearizationSearch<TState, TInput, TOutput>(model, [.. part], maxSteps);
            switch (search.Run())
            {
                case Verdict.NotLinearizable:
                    return search.Result(Verdict.NotLinearizable, part.Key);
                case Verdict.Undecided:
                    undecided ??= search.Result(Verdict.Undecided, part.Key);
                    break;
                case Verdict.Linearizable:
                    break;
            }
        }

        return undecided ?? new LinearizabilityResult<TInput, TOutput>(Verdict.Linearizable, "", [], [], []);
    }
}
