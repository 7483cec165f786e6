namespace AkkaRaft.Core.Log;

/// <summary>Tracks each <see cref="DigestEntry"/> in the log.</summary>
internal sealed class LoggedDigests
{
    private readonly List<DigestPosition> _digests = [];

    /// <summary>The last <see cref="CompareStates"/> entry that was appended; 0 if it has been truncated.</summary>
    /// <remarks>One in a format without digests does not count. Servers do not hold snapshots back for it, so it gets no digest.</remarks>
    public LogIndex LastComparison { get; set; }

    public void Add(LogIndex at, DigestEntry digest) => _digests.Add(new DigestPosition(digest.Compared, at));

    public void CutFrom(LogIndex index)
    {
        _digests.RemoveAll(digest => digest.At >= index);
        LastComparison = LastComparison < index ? LastComparison : LogIndex.Zero;
    }

    public void TrimTo(LogIndex index) => _digests.RemoveAll(digest => digest.At <= index);

    /// <summary>The last digest up to an index, or the default value if the log has none.</summary>
    public DigestPosition LastUpTo(LogIndex index)
    {
        var position = _digests.Count - 1;
        while (position >= 0 && _digests[position].At > index)
        {
            position--;
        }

        return position < 0 ? default : _digests[position];
    }
}

/// <summary>Where a digest was computed, and where its <see cref="DigestEntry"/> is. Both are 0 for none.</summary>
internal readonly record struct DigestPosition(LogIndex Compared, LogIndex At);
