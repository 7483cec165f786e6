using System.Text;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Server;

/// <summary>Computes state digests. Captured states are hashed in the background, one at a time.</summary>
internal sealed class StateDigests(IActorRef server, TaskScheduler background)
{
    private const int MaxDigestLength = 64;

    private Task _running = Task.CompletedTask;
    private Task _queued = Task.CompletedTask;

    public static string? Of(IStateMachine machine) => machine switch
    {
        IStateDigest own => own.Digest,
        ISnapshotStateMachine snapshots => Consume(snapshots.Capture()),
        _ => null,
    };

    public void Compute(IStateMachine machine, string ofContext, LogIndex index) => Guarded(() =>
    {
        if (machine is IStateDigest own)
        {
            server.Tell(new StateDigest(index, Shorten(Join(own.Digest, ofContext))), ActorRefs.NoSender);
        }
        else if (machine is ISnapshotStateMachine snapshots && _running.IsCompleted)
        {
            // At most one digest runs and one is queued; further indexes are skipped.
            var capture = snapshots.Capture();
            _running = _queued;
            _queued = _queued.ContinueWith(
                _ => Guarded(() => server.Tell(new StateDigest(index, Shorten(Join(Consume(capture), ofContext))), ActorRefs.NoSender)),
                CancellationToken.None,
                TaskContinuationOptions.LongRunning,
                background);
        }
    });

    public string? ForStatus(IStateMachine machine, string ofContext)
    {
        string? digest = null;
        Guarded(() => digest = Of(machine));
        return digest is null ? null : Join(digest, ofContext);
    }

    private static string Join(string ofState, string ofContext) => ofContext.Length == 0 ? ofState : $"{ofState}+{ofContext}";

    /// <summary>
    /// Replaces a digest that is long or not ASCII with its hash. The user's digest can be any string. A short, plain one is kept, so that
    /// the user recognizes it in the status.
    /// </summary>
    private static string Shorten(string digest) =>
        digest.Length <= MaxDigestLength && Ascii.IsValid(digest) ? digest : $"{ValueDigest.Of(digest):x32}";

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
            // A cyclic state fails with a stack so deep that measuring it would delay the server's heartbeats.
            var shortened = ShortenedException.Of(cause);
            server.Tell(new ComparisonFailed("cannot compute the digest of its state", shortened), ActorRefs.NoSender);
        }
    }
}
