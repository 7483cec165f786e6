namespace AkkaRaft.Transport;

/// <summary>A client or a connection that has a share of the <see cref="AnswerBudget"/>. Only the budget uses its members.</summary>
/// <param name="maxBytes">Limits its share further.</param>
internal sealed class AnswerReader(long maxBytes = long.MaxValue)
{
    /// <summary>The rate below which a reader counts as stalled, if its progress within a part cannot be seen.</summary>
    private const double MinBytesPerSecond = 64 << 10;

    public long MaxBytes => maxBytes;

    public long UsedBytes { get; set; }

    public HashSet<AnswerClaim> Granted { get; } = [];

    public LinkedList<AnswerClaim> Waiting { get; } = [];

    /// <summary>The reader's place among those with a waiting claim, or null.</summary>
    public LinkedListNode<AnswerReader>? Turn { get; set; }

    /// <summary>When the reader should have taken the next part of an answer.</summary>
    public TimeSpan ExpectedAt { get; private set; }

    public void OnProgress(TimeSpan now, long nextBytes = 0)
    {
        var expected = now + TimeSpan.FromSeconds(nextBytes / MinBytesPerSecond);
        if (expected > ExpectedAt || Granted.Count == 0)
        {
            ExpectedAt = expected;
        }
    }
}
