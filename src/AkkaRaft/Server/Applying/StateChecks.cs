using Akka.Actor;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>The result of a check of the state. <c>Problem</c> has the member's path and advice; it is null if the state is fine.</summary>
internal sealed record StateChecked(string? Problem) : IProblemReport;

/// <summary>Checks the state when a snapshot is taken, and tells the server. A finding never stops the snapshot.</summary>
internal sealed class StateChecks(IActorRef server, TaskScheduler background)
{
    private Task _running = Task.CompletedTask;

    public void Begin(IStateMachine machine)
    {
        // If snapshots follow each other faster than a check takes, skip this one instead of keeping old states in memory.
        if (machine is not ICheckedStateMachine checkable || !_running.IsCompleted)
        {
            return;
        }

        var finish = checkable.BeginCheck();
        _running = Task.Factory.StartNew(
            () => server.Tell(new StateChecked(finish()), ActorRefs.NoSender),
            CancellationToken.None, TaskCreationOptions.LongRunning, background);
    }
}
