namespace AkkaRaft.Testing.Linearizability;

/// <summary>Independent registers that support read, write and compare-and-set.</summary>
public sealed class RegisterModel : IModel<RegisterState, RegisterInput, RegisterOutput>
{
    /// <inheritdoc />
    public RegisterState InitialState => default;

    /// <inheritdoc />
    public string KeyOf(RegisterInput input) => input.Key;

    /// <inheritdoc />
    public bool ChangesNothing(RegisterInput input, RegisterOutput observed) => input is ReadRegister || !observed.Succeeded;

    /// <inheritdoc />
    public (RegisterState State, RegisterOutput Output) Apply(RegisterState state, RegisterInput input) => input switch
    {
        WriteRegister write => (new RegisterState(write.Value), RegisterOutput.Done),
        CompareAndSetRegister set when set.Expected == state.Value => (new RegisterState(set.Value), RegisterOutput.Done),
        CompareAndSetRegister => (state, RegisterOutput.Refused),
        _ => (state, RegisterOutput.Of(state.Value)),
    };
}

/// <summary>A register's value; null before the first write.</summary>
public readonly record struct RegisterState(string? Value)
{
    /// <inheritdoc />
    public override string ToString() => Value ?? "nothing";
}

/// <summary>An operation on a register.</summary>
public abstract record RegisterInput(string Key);

/// <summary>Reads the register.</summary>
public sealed record ReadRegister(string Key) : RegisterInput(Key)
{
    /// <inheritdoc />
    public override string ToString() => $"read {Key}";
}

/// <summary>Sets the register.</summary>
public sealed record WriteRegister(string Key, string? Value) : RegisterInput(Key)
{
    /// <inheritdoc />
    public override string ToString() => $"write {Key} = {Value ?? "nothing"}";
}

/// <summary>Sets the register if it holds the expected value. Null means empty.</summary>
public sealed record CompareAndSetRegister(string Key, string? Expected, string? Value) : RegisterInput(Key)
{
    /// <inheritdoc />
    public override string ToString() => $"set {Key} = {Value ?? "nothing"} if {Expected ?? "nothing"}";
}

/// <summary>A register's answer.</summary>
/// <param name="Value">The value read; null for an empty register and for other operations.</param>
/// <param name="Succeeded">False if a compare-and-set found an unexpected value.</param>
public readonly record struct RegisterOutput(string? Value, bool Succeeded)
{
    /// <summary>The result of a write or a successful compare-and-set.</summary>
    public static readonly RegisterOutput Done = new(null, true);

    /// <summary>The result of a failed compare-and-set.</summary>
    public static readonly RegisterOutput Refused = new(null, false);

    /// <summary>The result of a read.</summary>
    public static RegisterOutput Of(string? value) => new(value, true);

    /// <inheritdoc />
    public override string ToString() => !Succeeded ? "refused" : Value ?? "-";
}
