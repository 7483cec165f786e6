using Akka.Actor;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>Captures the state for a snapshot and passes it to the store, or tells the server why it cannot.</summary>
internal sealed class SnapshotCapturer(UserStateMachine user, IActorRef server)
{
    /// <summary>Captures the state after the entries that the applier already has.</summary>
    public void OnRequest(CaptureState request, Applier<Answer> applier)
    {
        if (user.HasSnapshots)
        {
            applier.Read(new StateReader(() => Capture(request), _ => RefuseCapture()));
        }
        else
        {
            server.Tell(new StateNotCaptured());
        }
    }

    private void Capture(CaptureState request)
    {
        if (user.LastApplied < request.AtLeast)
        {
            RefuseCapture();
            return;
        }

        try
        {
            request.Store.Tell(user.Capture(isBackup: false), server);
        }
        catch (Exception cause)
        {
            user.ThrowIfEngineFailed();

            // The state did not change, so commands can still be applied. The server tries again later.
            var why = $"the state cannot be captured: {cause.GetType().Name}: {FailureText.MessageOf(cause)}";
            server.Tell(new SnapshotNotWritten(why));
        }
    }

    private void RefuseCapture() =>
        server.Tell(new SnapshotNotWritten($"the state machine has applied only up to entry {user.LastApplied}"));
}
