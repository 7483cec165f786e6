namespace AkkaRaft.Testing.Linearizability;

/// <summary>A client operation in a <see cref="History{TInput,TOutput}"/>, from its call to its return.</summary>
public sealed class Operation<TInput, TOutput>
{
    internal Operation(int number, string client, TInput input, TimeSpan calledAt)
    {
        Number = number;
        Client = client;
        Input = input;
        CalledAt = calledAt;
    }

    /// <summary>The position in call order, starting at 1.</summary>
    public int Number { get; }

    /// <summary>The client's name.</summary>
    public string Client { get; }

    /// <summary>The request.</summary>
    public TInput Input { get; }

    /// <summary>The time of the call.</summary>
    public TimeSpan CalledAt { get; }

    /// <summary>The time of the reply, or null while pending.</summary>
    public TimeSpan? ReturnedAt { get; private set; }

    /// <summary>The result, once the operation has returned.</summary>
    public TOutput? Output { get; private set; }

    /// <summary>Whether there is no reply. A pending operation may take effect at any time after its call, or never.</summary>
    public bool IsPending => ReturnedAt is null;

    /// <inheritdoc />
    public override string ToString() =>
        $"#{Number} {Client}: {Input} → {(IsPending ? "no answer" : Output)} "
        + $"[{CalledAt.TotalSeconds:0.000000}, {(ReturnedAt is { } at ? $"{at.TotalSeconds:0.000000}" : "…")}]";

    internal void Return(TOutput output, TimeSpan at)
    {
        if (!IsPending)
        {
            throw new InvalidOperationException($"{this} has returned already.");
        }

        if (at < CalledAt)
        {
            throw new ArgumentOutOfRangeException(nameof(at), at, $"{this} cannot return before it was called.");
        }

        Output = output;
        ReturnedAt = at;
    }
}
