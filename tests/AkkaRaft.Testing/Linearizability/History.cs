namespace AkkaRaft.Testing.Linearizability;

/// <summary>A thread-safe record of client calls and their results.</summary>
/// <remarks>
/// Record each attempt, including retries, as a separate operation. Discard it if it was definitely rejected. Leave it pending if the
/// outcome is unknown, as after a timeout or <c>Indeterminate</c>. Take all times from one monotonic clock.
/// </remarks>
public sealed class History<TInput, TOutput>
{
    private readonly Lock _lock = new();
    private readonly List<Operation<TInput, TOutput>> _operations = [];
    private readonly HashSet<Operation<TInput, TOutput>> _discarded = [];

    /// <summary>The operations in call order, excluding discarded ones.</summary>
    public IReadOnlyList<Operation<TInput, TOutput>> Operations
    {
        get
        {
            lock (_lock)
            {
                return [.. _operations.Where(operation => !_discarded.Contains(operation))];
            }
        }
    }

    /// <summary>Records a call. Use it before sending the request.</summary>
    public Operation<TInput, TOutput> Call(string client, TInput input, TimeSpan at)
    {
        lock (_lock)
        {
            var operation = new Operation<TInput, TOutput>(_operations.Count + 1, client, input, at);
            _operations.Add(operation);
            return operation;
        }
    }

    /// <summary>Records a result. Use it after receiving the reply.</summary>
    public void Return(Operation<TInput, TOutput> operation, TOutput output, TimeSpan at)
    {
        lock (_lock)
        {
            operation.Return(output, at);
        }
    }

    /// <summary>Removes an operation that is guaranteed never to take effect.</summary>
    public void Discard(Operation<TInput, TOutput> operation)
    {
        lock (_lock)
        {
            _discarded.Add(operation);
        }
    }
}
