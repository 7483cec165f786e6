namespace AkkaRaft.Persistence.Store;

/// <summary>Limits the work of one sweep, by its rows and by their size.</summary>
internal sealed class SweepBudget(int maxRows)
{
    private int _rows;
    private long _bytes;

    public bool IsSpent => _rows >= maxRows || _bytes >= StoreLimits.SweepBytes;

    public void Spend(long bytes)
    {
        _rows++;
        _bytes += bytes;
    }
}
