using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Json;

namespace AkkaRaft.StateMachine;

internal sealed record StateDigest(LogIndex Index, string Value) : IMonitorMessage;

/// <summary>Computes digests for the monitor. A digest of a captured state is computed in the background, one at a time.</summary>
internal sealed class StateDigests(IActorRef server)
{
    private Task _running = Task.CompletedTask;
    private Task _queued = Task.CompletedTask;

    /// <summary>The digest of the current state, or null if the state machine has neither a digest nor snapshots.</summary>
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
            // It is hashed again because a user's digest can have any length.
            server.Tell(new StateDigest(index, $"{ValueDigest.Of(own.Digest):x32}"), ActorRefs.NoSender);
        }
        else if (machine is ISnapshotStateMachine snapshots && _running.IsCompleted)
        {
            // With one running and one queued, this index is left out.
            var capture = snapshots.Capture();
            _running = _queued;
            _queued = _queued.ContinueWith(
                _ => Guarded(() => server.Tell(new StateDigest(index, Consume(capture)), ActorRefs.NoSender)),
                CancellationToken.None,
                TaskContinuationOptions.LongRunning,
                TaskScheduler.Default);
        }
    });

    /// <summary>The digest for a status, or null if there is none.</summary>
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
