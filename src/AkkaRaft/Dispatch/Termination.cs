using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;

namespace AkkaRaft.Dispatch;

/// <summary>Detects the end of an actor system, and runs AkkaRaft's cleanup then.</summary>
internal static class Termination
{
    private static readonly ConditionalWeakTable<ActorSystem, ConcurrentStack<Action>> Pending = [];

    /// <summary>Whether a system refuses new actors. That begins before <see cref="ActorSystem.WhenTerminated"/> completes.</summary>
    public static bool IsTerminating(this ActorSystem system) =>
        ((ActorRefWithCell)((ExtendedActorSystem)system).Guardian).Underlying.ChildrenContainer.IsTerminating;

    /// <summary>
    /// Registers a cleanup for the end of an actor system. Use this instead of <see cref="ActorSystem.RegisterOnTermination"/>. Akka waits
    /// only for the callback that was registered last, so each of ours runs all that are left. Otherwise TLS or a lease would let
    /// <c>Terminate</c> return before the journals are closed.
    /// See tests/Upstream/akka-terminate-waits-only-for-the-last-callback.sh.
    /// </summary>
    public static void OnTermination(this ActorSystem system, Action cleanup)
    {
        var pending = Pending.GetOrCreateValue(system);
        pending.Push(cleanup);
        system.RegisterOnTermination(() =>
        {
            // If one throws, Akka goes on to our next callback, which runs the rest.
            while (pending.TryPop(out var next))
            {
                next();
            }
        });
    }
}
