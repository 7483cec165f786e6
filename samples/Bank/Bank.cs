using System.Text.Json.Serialization;
using AkkaRaft;
using Accounts = System.Collections.Immutable.ImmutableDictionary<string, decimal>;

[JsonDerivedType(typeof(Deposit), "deposit"), JsonDerivedType(typeof(Transfer), "transfer")]
public abstract record BankCommand(decimal Amount);
public sealed record Deposit(string Account, decimal Amount) : BankCommand(Amount), IReturns<decimal>;
public sealed record Transfer(string From, string To, decimal Amount) : BankCommand(Amount), IReturns<bool>;

[JsonDerivedType(typeof(Balance), "balance"), JsonDerivedType(typeof(Total), "total")]
public abstract record BankQuery;
public sealed record Balance(string Account) : BankQuery, IReturns<decimal>;
public sealed record Total : BankQuery, IReturns<decimal>;

// Version 2 charges 1 % for a transfer. With latestVersion: 1, this class behaves like the release before that change.
public sealed class Bank(int latestVersion = 2) : StateMachine<Accounts, BankCommand, BankQuery>(Accounts.Empty)
{
    public override int LatestVersion => latestVersion;

    public override Acceptance Accepts(BankCommand command) =>
        command.Amount > 0 ? Acceptance.Yes : Acceptance.No("the amount must be positive");

    public override (Accounts State, object? Result) Apply(Accounts state, BankCommand command)
    {
        var fee = StateMachineVersion >= 2 ? command.Amount / 100 : 0;
        return command switch
        {
            Deposit(var account, var amount) => (Add(state, account, amount), state.GetValueOrDefault(account) + amount),
            Transfer(var from, var to, var amount) when state.GetValueOrDefault(from) - fee >= amount =>
                (Add(Add(Add(state, from, -amount - fee), to, amount), "fees", fee), true),
            _ => (state, false),
        };
    }

    public override object? Query(Accounts state, BankQuery query) =>
        query is Balance(var account) ? state.GetValueOrDefault(account) : state.Values.Sum();

    private static Accounts Add(Accounts state, string account, decimal amount) =>
        state.SetItem(account, state.GetValueOrDefault(account) + amount);
}
