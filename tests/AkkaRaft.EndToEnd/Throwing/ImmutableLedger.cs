using System.Collections.Immutable;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>A ledger that returns a new state for each change.</summary>
/// <typeparam name="TMark">Only makes the builds differ.</typeparam>
internal sealed class ImmutableLedger<TMark>(int fixes) : Ledger<ImmutableDictionary<int, Account>>([], fixes)
{
    protected override ImmutableDictionary<int, Account> With(ImmutableDictionary<int, Account> state, int caller, Account account) =>
        state.SetItem(caller, account);
}
