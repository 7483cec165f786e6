using Akka.Actor;

namespace AkkaRaft.StateMachine;

internal sealed record StateDigest(LogIndex Index, string Value) : IMonitorMessage;

/// <summary>Computes state digests. Captured states are hashed in the background, one at a time.</summary>
internal sealed class StateDigests(IActorRef server)
{
    private Task _running = Task.CompletedTask;
    private Task _queued = Task.CompletedTask;

    public static string? Of(IStateMachine machine) => machine switch
    {
        IStateDigest own => own.Digest,
        ISnapshotStateMachine snapshots => Consume(snapshots.Capture()),
        _ => null,
    };

    public void Compute(IStateMachine machine, LogIndex index) => Guarded(() =>
    {
        if (machine is IStateDigest own)
        {
            // The user's digest can have any length, so hash it to a fixed size.
            server.Tell(new StateDigest(index, $"{ValueDigest.Of(own.Digest):x32}"), ActorRefs.NoSender);
        }
        else if (machine is ISnapshotStateMachine snapshots && _running.IsCompleted)
        {
            // At most one digest runs and one is queued; further indexes are skipped.
            var capture = snapshots.Capture();
            _running = _queued;
            _queued = _queued.ContinueWith(
                _ => Guarded(() => server.Tell(new StateDigest(index, Consume(capture)), ActorRefs.NoSender)),
                CancellationToken.None,
                TaskContinuationOptions.LongRunning,
                TaskScheduler.Default);
        }
    });

    public string? ForStatus(IStateMachine machine)
    {
        string? digest = null;
        Guarded(() => digest = Of(machine));
        return digest;
    }

    private static string Consume(IStateCapture capture)
    {
        using (capture)
        {
            return capture is IStateDigest own ? own.Digest : $"{BytesDigest.Of(capture.WriteTo):x32}";
        }
    }

    private void Guarded(Action compute)
    {
        try
        {
            compute();
        }
        catch (Exception cause)
        {
            server.Tell(new ComparisonFailed("cannot compute the digest of its state", cause), ActorRefs.NoSender);
        }
    }
}
