using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>The servers never leave out a command whose client has seen it succeed, whichever of the two happens first.</summary>
internal sealed class SuccessIsNotLeftOut : Invariant
{
    private readonly HashSet<Attempt> _seen = [];
    private readonly HashSet<Attempt> _leftOut = [];

    public void OnSeen(Attempt attempt)
    {
        _seen.Add(attempt);
        Check(attempt);
    }

    public override void OnFirstCommitted(SimulatedServer server, LogEntry entry)
    {
        if (entry.Payload is not SkipEntry { Error: not null } decision)
        {
            return;
        }

        World.Statistics.LeftOut++;
        var failed = Ledger.EntryAt(decision.Skipped.Value);
        if (World.AttemptOf(failed.Payload) is { } attempt)
        {
            _leftOut.Add(attempt);
            Check(attempt);
        }

        World.Acting!.NoteLeftOut(failed);
    }

    private void Check(Attempt attempt)
    {
        if (_seen.Contains(attempt) && _leftOut.Contains(attempt))
        {
            throw new InvariantBrokenException(nameof(SuccessIsNotLeftOut), $"{attempt} has succeeded, and is left out");
        }
    }
}
