using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>Computes digests for the state machine's actor. Captured states are hashed in the background, one at a time.</summary>
/// <param name="self">The state machine's actor. It gets one <see cref="DigestComputed"/> for each comparison.</param>
/// <param name="server">The server's actor, which learns of failures.</param>
/// <param name="background">Runs the hashing.</param>
internal sealed class DigestRunner(IActorRef self, IActorRef server, TaskScheduler background)
{
    private bool _isRunning;

    /// <summary>The capture that waits for its turn. A later one replaces it, so that old states do not pile up.</summary>
    private Job? _next;

    public void Compute(IStateMachine machine, string ofContext, LogIndex index)
    {
        if (machine is IStateDigest || machine is not ISnapshotStateMachine snapshots)
        {
            Finish(index, Guarded(() => StateDigests.Of(machine)), ofContext, wasRunning: false);
            return;
        }

        if (Guarded(snapshots.Capture) is not { } capture)
        {
            Finish(index, digest: null, ofContext, wasRunning: false);
            return;
        }

        DropNext();
        _next = new Job(index, capture, ofContext);
        RunNext();
    }

    public void OnComputed(DigestComputed computed)
    {
        _isRunning &= !computed.WasRunning;
        RunNext();
    }

    public string? ForStatus(IStateMachine machine, string ofContext) =>
        Guarded(() => StateDigests.Of(machine)) is { } digest ? StateDigests.Join(digest, ofContext) : null;

    /// <summary>Gives up on the capture that waits.</summary>
    public void DropNext()
    {
        if (_next is { } dropped)
        {
            _next = null;
            dropped.Capture.Dispose();
            Finish(dropped.Index, digest: null, dropped.OfContext, wasRunning: false);
        }
    }

    private void RunNext()
    {
        if (_isRunning || _next is not { } job)
        {
            return;
        }

        _next = null;
        _isRunning = true;
        Task.Factory.StartNew(
            () => Finish(job.Index, Guarded(() => StateDigests.Consume(job.Capture)), job.OfContext, wasRunning: true),
            CancellationToken.None, TaskCreationOptions.LongRunning, background);
    }

    private void Finish(LogIndex index, string? digest, string ofContext, bool wasRunning)
    {
        self.Tell(new DigestComputed(index, StateDigests.ForLog(digest, ofContext), wasRunning), ActorRefs.NoSender);
    }

    private T? Guarded<T>(Func<T?> compute)
        where T : class
    {
        try
        {
            return compute();
        }
        catch (Exception cause)
        {
            // A cyclic state fails with a stack so deep that measuring it would delay the server's heartbeats.
            server.Tell(new ComparisonFailed("cannot compute the digest of its state", ShortenedException.Of(cause)), ActorRefs.NoSender);
            return null;
        }
    }

    private sealed record Job(LogIndex Index, IStateCapture Capture, string OfContext);
}

/// <summary>The digest at a comparison, or null if there is none. <c>WasRunning</c> says that it comes from the background.</summary>
internal sealed record DigestComputed(LogIndex Index, string? Digest, bool WasRunning) : IDeadLetterSuppression;

internal sealed record ComparisonFailed(string What, Exception Cause) : IMonitorMessage;
