using System.Collections.Immutable;
using System.Text.Json.Serialization;
using AkkaRaft;

namespace Accounts;

[JsonDerivedType(typeof(Deposit), "deposit"), JsonDerivedType(typeof(Transfer), "transfer"), JsonDerivedType(typeof(Credit), "credit")]
public abstract record AccountCommand(decimal Amount);
public sealed record Deposit(decimal Amount) : AccountCommand(Amount), IReturns<decimal>;

/// <summary>Takes money off an account, and sends it on its way. The result is false if the balance is too low.</summary>
public sealed record Transfer(string To, decimal Amount) : AccountCommand(Amount), IReturns<bool>;

/// <summary>The second half of a transfer. <c>Number</c> counts the transfers of the sender.</summary>
public sealed record Credit(string From, long Number, decimal Amount) : AccountCommand(Amount);

[JsonDerivedType(typeof(Balance), "balance")]
public abstract record AccountQuery;
public sealed record Balance : AccountQuery, IReturns<decimal>;

[JsonDerivedType(typeof(MoneySent), "sent")]
public abstract record AccountEvent;
public sealed record MoneySent(string To, long Number, decimal Amount) : AccountEvent;

/// <summary>An account: its money, how many transfers it has sent, and the number of the last one from each sender.</summary>
public sealed record AccountState(decimal Balance, long Sent, ImmutableDictionary<string, long> LastFrom);

/// <summary>An ordinary state machine. The region keeps one state for each account.</summary>
public class Account() : StateMachine<AccountState, AccountCommand, AccountQuery>(new(0m, 0, ImmutableDictionary<string, long>.Empty))
{
    /// <summary>Keeps each balance far below the largest decimal. A credit that overflows could never be delivered.</summary>
    private const decimal MaxAmount = 1_000_000_000m;

    /// <summary>A transfer to a name that cannot be an entity's id could never be delivered either.</summary>
    private const int MaxNameLength = 100;

    public override Acceptance Accepts(AccountCommand command) => command switch
    {
        { Amount: <= 0 or > MaxAmount } => Acceptance.No($"the amount must be positive, and at most {MaxAmount}"),
        Transfer { To: not { Length: > 0 and <= MaxNameLength } } => Acceptance.No($"a name has 1 to {MaxNameLength} characters"),
        _ => Acceptance.Yes,
    };

    public override (AccountState State, object? Result) Apply(AccountState state, AccountCommand command)
    {
        switch (command)
        {
            case Deposit(var amount):
                return (state with { Balance = state.Balance + amount }, state.Balance + amount);
            case Transfer(var to, var amount) when state.Balance >= amount:
                var number = state.Sent + 1;
                Publish(new MoneySent(to, number, amount));
                return (state with { Balance = state.Balance - amount, Sent = number }, true);
            case Transfer:
                return (state, false);
            case Credit(var from, var sent, var amount) credit when !HasReceived(state, credit):
                return (state with { Balance = state.Balance + amount, LastFrom = state.LastFrom.SetItem(from, sent) }, null);
            default:
                return (state, null);
        }
    }

    public override object? Query(AccountState state, AccountQuery query) => state.Balance;

    /// <summary>Recognizes a repeat. One sender's events are handled in order, so its last number is enough.</summary>
    protected virtual bool HasReceived(AccountState state, Credit credit) => credit.Number <= state.LastFrom.GetValueOrDefault(credit.From);
}
