using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace AkkaRaft.Tests.Server.Applying;

[JsonDerivedType(typeof(Deposit), "deposit"), JsonDerivedType(typeof(DepositAll), "deposit-all")]
[JsonDerivedType(typeof(Close), "close"), JsonDerivedType(typeof(Divide), "divide")]
public abstract record LedgerCommand;

public sealed record Deposit(string Account, decimal Amount) : LedgerCommand, IReturns<decimal>;

public sealed record DepositAll(List<string> Accounts) : LedgerCommand, IReturns<IReadOnlyList<Statement>>;

public sealed record Close(string Account) : LedgerCommand, IReturns<bool>;

public sealed record Divide(string Account, int By) : LedgerCommand;

public sealed record Unlisted : LedgerCommand;

[JsonDerivedType(typeof(Balance), "balance")]
public abstract record LedgerQuery;

public sealed record Balance(string Account) : LedgerQuery, IReturns<decimal>;

public sealed record Statement(string Account, Guid Id, double Rate);

/// <summary>A ledger in several builds. Version 2 doubles deposits and can close accounts.</summary>
/// <param name="latestVersion">The version of the code.</param>
/// <param name="bonus">Added to each deposit whatever the version: a rule that changed without a new version.</param>
/// <param name="isFixed">Whether dividing by zero does nothing instead of throwing.</param>
public sealed class Ledger(int latestVersion = 1, int bonus = 0, bool isFixed = false)
    : StateMachine<ImmutableDictionary<string, decimal>, LedgerCommand, LedgerQuery>([])
{
    public override int LatestVersion => latestVersion;

    public override int VersionFor(LedgerCommand command) => command is Close ? 2 : 1;

    public override Acceptance Accepts(LedgerCommand command) =>
        command is Deposit { Amount: <= 0 } ? Acceptance.No("the amount must be positive") : Acceptance.Yes;

    public override (ImmutableDictionary<string, decimal>, object?) Apply(ImmutableDictionary<string, decimal> state, LedgerCommand command) =>
        command switch
        {
            Deposit(var account, var amount) when state.GetValueOrDefault(account) + (StateMachineVersion * amount) + bonus is var sum =>
                (state.SetItem(account, sum), sum),
            DepositAll all => (state, all.Accounts.ConvertAll(account => new Statement(account, Guid.AllBitsSet, 0.5))),
            Close close => (state.Remove(close.Account), state.ContainsKey(close.Account)),
            Divide(var account, var by) when by != 0 || !isFixed => (state.SetItem(account, state[account] / by), null),
            _ => (state, null),
        };

    // The 0 is an int, although the query declares a decimal.
    public override object? Query(ImmutableDictionary<string, decimal> state, LedgerQuery query) =>
        state.TryGetValue(((Balance)query).Account, out var balance) ? balance : (object)0;
}
