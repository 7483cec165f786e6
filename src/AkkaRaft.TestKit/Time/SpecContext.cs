using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Dispatch;

namespace AkkaRaft.TestKit.Time;

/// <summary>
/// Resumes a spec's own async methods on the <see cref="SpecThread"/>, if an actor has completed what they await. On the thread pool, their
/// next requests would race with virtual time. Everything else goes to the context that the spec had before.
/// </summary>
internal sealed class SpecContext(SpecThread thread, SynchronizationContext inner, ActorCell? implicitSender) : SynchronizationContext
{
    /// <summary>Installs this context on the spec's thread.</summary>
    /// <remarks>Akka and xunit replace the context at several points, so call this whenever the spec calls the kit.</remarks>
    public static void Enter(SpecThread thread)
    {
        // A thread without a context is one of the spec's other threads.
        if (Current is { } inner and not SpecContext)
        {
            SetSynchronizationContext(new SpecContext(thread, inner, InternalCurrentActorCellKeeper.Current));
        }
    }

    public override void Post(SendOrPostCallback callback, object? state)
    {
        if (thread.IsCurrent && thread.WorksForSpec)
        {
            thread.Queue.Add(new ActionRunnable(() => thread.RunSpecCode(() =>
            {
                Resume(callback, state);
                return true;
            })));
        }
        else
        {
            inner.Post(_ => Resume(callback, state), null);
        }
    }

    private void Resume(SendOrPostCallback callback, object? state)
    {
        var outerContext = Current;
        var outerSender = InternalCurrentActorCellKeeper.Current;
        SetSynchronizationContext(this);
        InternalCurrentActorCellKeeper.Current = implicitSender;
        try
        {
            callback(state);
        }
        finally
        {
            SetSynchronizationContext(outerContext);
            InternalCurrentActorCellKeeper.Current = outerSender;
        }
    }
}
