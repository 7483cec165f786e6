using System.Collections.Immutable;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Core.Replicated;

/// <summary>
/// A command that was skipped although a former leader could not be asked about it. The replicated state keeps it, because that server
/// may come back long after the entry has left the log.
/// </summary>
/// <param name="Index">Its entry's index.</param>
/// <param name="Term">Its entry's term.</param>
/// <param name="Command">The command.</param>
internal sealed record PresumedFailure(LogIndex Index, Term Term, Command Command)
{
    // Enough for all small commands that a leader can have in progress when it dies.
    private const int MaxBytes = 4 << 20;

    /// <summary>An estimate for the memory of a failure's objects. It also limits the number of failures.</summary>
    private const int OverheadBytes = 192;

    /// <summary>Whether a server has turned out to have applied the command. A client may then have seen it succeed.</summary>
    public bool IsLost { get; init; }

    /// <summary>
    /// Adds this failure to a list, and forgets the oldest ones beyond the limit. Only an operator removes those that are lost.
    /// </summary>
    internal ImmutableList<PresumedFailure> AddTo(ImmutableList<PresumedFailure> others)
    {
        var all = others.Add(this);
        while (IsTooLarge(all) && all.Find(each => !each.IsLost) is { } oldest)
        {
            all = all.Remove(oldest);
        }

        return all;
    }

    private static bool IsTooLarge(ImmutableList<PresumedFailure> all) =>
        all.Count > 1 && all.Sum(each => (long)each.Command.SizeBytes + OverheadBytes) > MaxBytes;
}
