namespace AkkaRaft;

/// <summary>
/// The result of a query that has to wait. Return it from <see cref="IStateMachine.Query"/> if there is no answer yet. The server reruns
/// the query until it has an answer or 30 seconds have passed.
/// </summary>
/// <remarks>
/// <see cref="Instance"/> reruns the query after each batch of commands, so thousands of waiting queries slow down writes. To avoid that,
/// derive a class and call <see cref="Wake"/> when the query may have an answer.
/// </remarks>
public class BlockingQuery
{
    /// <summary>Reruns the query after each batch of commands.</summary>
    public static readonly BlockingQuery Instance = new();

    /// <summary>Creates a blocking query that waits until <see cref="Wake"/> is called.</summary>
    protected BlockingQuery()
    {
    }

    internal Action<object>? Woken { get; set; }

    /// <summary>Runs a query after the current batch of commands. Only the first call has an effect.</summary>
    /// <param name="query">The original query, or one that continues where it stopped.</param>
    protected void Wake(object query)
    {
        var woken = Woken;
        Woken = null;
        woken?.Invoke(query);
    }

    /// <summary>
    /// Ends the wait. It is called when the wait is over and the query will not run again. Release any references to this object.
    /// </summary>
    /// <returns>The query's result, or null to fail the query with a timeout.</returns>
    protected internal virtual object? End() => null;
}
