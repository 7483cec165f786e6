namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>A release of the ledger. Each has its own fingerprint, although all are the same program.</summary>
/// <param name="Number">How many builds came before it.</param>
/// <param name="Fixes">How many bugs it has fixed. No fix is ever taken back, so it applies whatever an earlier build has applied.</param>
internal sealed record Build(int Number, int Fixes)
{
    public static Build First { get; } = new(0, 0);

    public Build Next(bool fixesBug) => new(Number + 1, fixesBug ? Fixes + 1 : Fixes);

    public IStateMachine CreateLedger(StateKind state) => CreateLedger<object>(state, Number);

    public override string ToString() => $"build {Number}";

    /// <summary>The fingerprint includes the type arguments of a state machine. Build 2 has <c>object[][]</c>.</summary>
    private IStateMachine CreateLedger<TMark>(StateKind state, int depth)
    {
        if (depth > 0)
        {
            return CreateLedger<TMark[]>(state, depth - 1);
        }

        return state == StateKind.Mutable ? new MutableLedger<TMark>(Fixes) : new ImmutableLedger<TMark>(Fixes);
    }
}
