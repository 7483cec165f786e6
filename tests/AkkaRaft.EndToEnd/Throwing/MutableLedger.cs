namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>A ledger that changes its state in place, so the servers must undo what a failing command has done.</summary>
internal sealed class MutableLedger(FiredTimers fired) : Ledger<Dictionary<int, Account>>([], fired)
{
    protected override Dictionary<int, Account> With(Dictionary<int, Account> state, int caller, Account account)
    {
        state[caller] = account;
        return state;
    }
}
