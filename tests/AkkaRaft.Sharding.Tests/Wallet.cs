using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace AkkaRaft.Sharding.Tests;

[JsonDerivedType(typeof(Deposit), "deposit"), JsonDerivedType(typeof(DepositLater), "later"), JsonDerivedType(typeof(Explode), "explode")]
[JsonDerivedType(typeof(Block), "block"), JsonDerivedType(typeof(Oversized), "oversized")]
public abstract record WalletCommand;

public sealed record Deposit(decimal Amount) : WalletCommand, IReturns<decimal>;

/// <summary>Starts the wallet's only timer.</summary>
public sealed record DepositLater(decimal Amount, TimeSpan Delay) : WalletCommand;

public sealed record Explode : WalletCommand;

public sealed record Oversized(byte[] Bytes) : WalletCommand;

/// <summary>Waits in <c>Apply</c> until <see cref="Wallet.Gate"/> is set.</summary>
public sealed record Block : WalletCommand;

[JsonDerivedType(typeof(Balance), "balance"), JsonDerivedType(typeof(PaddedBalance), "padded")]
public abstract record WalletQuery;

public sealed record Balance : WalletQuery, IReturns<decimal>;

public sealed record PaddedBalance(byte[] Bytes) : WalletQuery, IReturns<decimal>;

[JsonDerivedType(typeof(Deposited), "deposited")]
public abstract record WalletEvent;

public sealed record Deposited(decimal Amount) : WalletEvent;

/// <summary>An ordinary state machine, which knows nothing of regions.</summary>
public sealed class Wallet() : StateMachine<decimal, WalletCommand, WalletQuery>(0m)
{
    public ManualResetEventSlim? Gate { get; init; }

    public override Acceptance Accepts(WalletCommand command) =>
        command is Deposit { Amount: <= 0 } ? Acceptance.No("the amount must be positive") : Acceptance.Yes;

    public override (decimal State, object? Result) Apply(decimal state, WalletCommand command)
    {
        switch (command)
        {
            case Deposit(var amount):
                Publish(new Deposited(amount));
                return (state + amount, state + amount);
            case DepositLater(var amount, var delay):
                Timers.StartSingleTimer("later", new Deposit(amount), delay);
                return (state, null);
            case Block:
                Gate?.Wait();
                return (state, null);
            default:
                throw new InvalidOperationException("boom");
        }
    }

    public override object? Query(decimal state, WalletQuery query) => state;
}

/// <summary>The next release, whose state has another type. Its migration grants a bonus.</summary>
public sealed class ListedWallet() : MigratedStateMachine<decimal, ImmutableList<decimal>, WalletCommand, WalletQuery>(new Wallet())
{
    public const decimal Bonus = 1000;

    public int RulesOfCommands { get; init; } = 1;

    public override int VersionFor(WalletCommand command) => RulesOfCommands;

    public override ImmutableList<decimal> Migrate(decimal state) => [state, Bonus];

    public override (ImmutableList<decimal> State, object? Result) Apply(ImmutableList<decimal> state, WalletCommand command) =>
        command is Deposit(var amount) ? (state.Add(amount), state.Sum() + amount) : (state, null);

    public override object? Query(ImmutableList<decimal> state, WalletQuery query) => state.Sum();
}
