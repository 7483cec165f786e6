namespace AkkaRaft.RegionHost;

public sealed record AccountState(long Balance, string Owner, string Iban, DateTimeOffset LastChange);

/// <summary>A counter with the size of a typical entity: its state takes about 135 bytes as JSON.</summary>
public sealed class Account() : StateMachine<AccountState, CounterCommand, CounterQuery>(new AccountState(0, "", "", default))
{
    public override (AccountState State, object? Result) Apply(AccountState state, CounterCommand command)
    {
        // Each account gets strings of its own, as it would from a real command.
        var opened = state.Balance == 0 ? state with { Owner = new string('o', 30), Iban = new string('1', 22) } : state;
        var changed = opened with { Balance = state.Balance + 1, LastChange = Now };
        return (changed, changed.Balance);
    }

    public override object? Query(AccountState state, CounterQuery query) => state.Balance;
}
