using System.Collections.Immutable;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>A ledger that returns a new state for each change.</summary>
internal sealed class ImmutableLedger(FiredTimers fired) : Ledger<ImmutableDictionary<int, Account>>([], fired)
{
    protected override ImmutableDictionary<int, Account> With(ImmutableDictionary<int, Account> state, int caller, Account account) =>
        state.SetItem(caller, account);
}
