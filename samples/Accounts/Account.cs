using System.Text.Json.Serialization;
using AkkaRaft;

[JsonDerivedType(typeof(Deposit), "deposit"), JsonDerivedType(typeof(Withdraw), "withdraw")]
public abstract record AccountCommand(decimal Amount);
public sealed record Deposit(decimal Amount) : AccountCommand(Amount), IReturns<decimal>;
public sealed record Withdraw(decimal Amount) : AccountCommand(Amount), IReturns<bool>;

[JsonDerivedType(typeof(Balance), "balance")]
public abstract record AccountQuery;
public sealed record Balance : AccountQuery, IReturns<decimal>;

// An ordinary state machine. The region keeps one state for each account.
public sealed class Account() : StateMachine<decimal, AccountCommand, AccountQuery>(0m)
{
    public override Acceptance Accepts(AccountCommand command) =>
        command.Amount > 0 ? Acceptance.Yes : Acceptance.No("the amount must be positive");

    public override (decimal State, object? Result) Apply(decimal balance, AccountCommand command) => command switch
    {
        Deposit(var amount) => (balance + amount, balance + amount),
        Withdraw(var amount) when balance >= amount => (balance - amount, true),
        _ => (balance, false),
    };

    public override object? Query(decimal balance, AccountQuery query) => balance;
}
