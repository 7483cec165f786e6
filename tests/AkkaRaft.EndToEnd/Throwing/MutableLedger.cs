namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>A ledger that changes its state in place, so the servers must undo what a failing command has done.</summary>
/// <typeparam name="TMark">Only makes the builds differ.</typeparam>
internal sealed class MutableLedger<TMark>(int fixes) : Ledger<Dictionary<int, Account>>([], fixes)
{
    protected override Dictionary<int, Account> With(Dictionary<int, Account> state, int caller, Account account)
    {
        state[caller] = account;
        return state;
    }
}
