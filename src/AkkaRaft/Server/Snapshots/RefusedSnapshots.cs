using AkkaRaft.Core;
using AkkaRaft.Data;

namespace AkkaRaft.Server;

/// <summary>
/// Reports that the state would not come back from a snapshot, until a snapshot of a later state is kept. It asks for that snapshot from
/// time to time, so that the report ends soon after a fix.
/// </summary>
internal sealed class RefusedSnapshots(ServerContext server)
{
    /// <summary>The pause is at least this many times as long as the attempt, so that a large state does not keep a core busy.</summary>
    private const int PauseFactor = 20;

    private static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(30);

    private SnapshotRefusal? _refusal;

    /// <summary>The first entry whose state is worth another attempt.</summary>
    private LogIndex _retryFrom;
    private TimeSpan _retryAt;

    /// <summary>Takes a refusal from before the start, or from a backup. A snapshot then confirms and records it, or ends it.</summary>
    public void OnFound(SnapshotRefusal? refusal)
    {
        if (refusal is not null)
        {
            Report(refusal);
            _retryFrom = refusal.Index;
        }
    }

    public void OnRefused(SnapshotRefusal refusal, TimeSpan took)
    {
        Report(refusal);
        _retryFrom = refusal.Index.Next;
        _retryAt = server.Now + TimeSpan.FromTicks(Math.Max(ShortestPause.Ticks, PauseFactor * took.Ticks));
    }

    public void OnKept(LogIndex index)
    {
        if (_refusal?.Index <= index)
        {
            _refusal = null;
            server.Problems.Clear(ProblemKind.StateNotRestorable);
        }
    }

    /// <summary>Whether to try again now. It returns true once for each pause.</summary>
    public bool TakeRetry()
    {
        var isDue = _refusal is not null && server.Protocol.LastApplied >= _retryFrom && server.Now >= _retryAt;
        if (isDue)
        {
            _retryAt = server.Now + ShortestPause;
        }

        return isDue;
    }

    private void Report(SnapshotRefusal refusal)
    {
        var description = $"the state would not survive a snapshot, so none is kept, and the log grows. Nothing is lost. {refusal.Problem}"
            + " A typed state can also get a new type, with MigratedStateMachine";
        if (refusal.Problem != _refusal?.Problem)
        {
            server.Logger.StateWouldChange(server.CurrentTerm, description);
        }

        _refusal = refusal;
        server.Problems.Report(ProblemKind.StateNotRestorable, description);
    }
}
