using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Replicated;

/// <summary>Compares the digests of this server's state with those in the log, for an <see cref="Applier{TAnswer}"/>.</summary>
/// <param name="version">The version of this server's hash function.</param>
internal sealed class DigestCheck(int version)
{
    /// <summary>The last comparison, or null; and its outcome, which is null while it is being computed.</summary>
    private LogIndex? _compared;
    private OwnDigest? _own;

    private LogIndex _lastEqual;

    /// <summary>The first entry after <see cref="_lastEqual"/> that has changed the state after its own term, or null.</summary>
    private LogIndex? _firstReplayed;

    /// <summary>Notes that the shell has begun to compute a digest.</summary>
    public void OnComparing(LogIndex index)
    {
        _compared = index;
        _own = null;
    }

    /// <summary>Notes a digest, or null if there will be none. Returns false if it is no longer needed.</summary>
    public bool OnComputed(LogIndex index, string? digest)
    {
        if (index != _compared)
        {
            return false;
        }

        _own = new OwnDigest(digest);
        return true;
    }

    /// <summary>Notes an entry that has changed the state when its leader was no longer in office.</summary>
    public void OnReplayed(LogIndex index) => _firstReplayed ??= index;

    /// <summary>Begins again with the state of a snapshot.</summary>
    public void OnRestored(LogIndex index)
    {
        _compared = null;
        _lastEqual = index;
        _firstReplayed = null;
    }

    /// <summary>Forgets a digest that includes an entry which has been undone.</summary>
    public void OnUndone(LogIndex index) => _compared = _compared < index ? _compared : null;

    /// <summary>Whether the entry must wait, because this server's digest is still being computed.</summary>
    public bool Awaits(DigestEntry logged) => logged.IsComparableIn(version) && logged.Compared == _compared && _own is null;

    /// <summary>Returns how the state contradicts a digest in the log, or null if it does not, or has not been compared.</summary>
    public Divergence? Judge(DigestEntry logged)
    {
        if (!logged.IsComparableIn(version) || logged.Compared != _compared || _own?.Value is not { } own)
        {
            return null;
        }

        if (own != logged.Value)
        {
            return new Divergence(_lastEqual, logged.Compared, LogIndex.Min(_firstReplayed ?? logged.Compared, logged.Compared));
        }

        _lastEqual = logged.Compared;
        _firstReplayed = null;
        return null;
    }

    private sealed record OwnDigest(string? Value);
}
