using Akka.Actor;
using Akka.Actor.Internal;
using AkkaRaft.TestKit.Time;

namespace AkkaRaft.TestKit;

/// <summary>
/// <c>Ask</c> with a timeout in virtual time. Akka's timeout runs on the real clock, so it would miss a lost or late reply. In a file that
/// uses this namespace, the compiler prefers these methods. Outside a spec, they call Akka's.
/// </summary>
public static class VirtualAsk
{
    /// <summary>Sends a message, and returns the first reply. Pass the task to <c>Await</c>, so that virtual time advances.</summary>
    /// <exception cref="AskTimeoutException">No reply has come within the timeout.</exception>
    public static Task<T> Ask<T>(this IActorRef self, object message, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        Send<T>(self, message, timeout, cancellationToken);

    /// <inheritdoc cref="Ask{T}(IActorRef, object, TimeSpan, CancellationToken)" />
    public static Task<object> Ask(this IActorRef self, object message, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        Send<object>(self, message, timeout, cancellationToken);

    /// <inheritdoc cref="Ask{T}(IActorRef, object, TimeSpan, CancellationToken)" />
    public static Task<T> Ask<T>(
        this ActorSelection self, object message, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        Send<T>(self, message, timeout, cancellationToken);

    /// <inheritdoc cref="Ask{T}(IActorRef, object, TimeSpan, CancellationToken)" />
    public static Task<object> Ask(
        this ActorSelection self, object message, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        Send<object>(self, message, timeout, cancellationToken);

    private static Task<T> Send<T>(ICanTell target, object message, TimeSpan timeout, CancellationToken cancellation)
    {
        // In a spec's own code, the current actor is the test actor.
        if (InternalCurrentActorCellKeeper.Current?.System is not { Scheduler: VirtualScheduler scheduler } system
            || timeout <= TimeSpan.Zero)
        {
            return Futures.Ask<T>(target, message, timeout, cancellation);
        }

        var reply = new TaskCompletionSource<T>();
        var asker = system.ActorOf(Props.Create(() => new Asker<T>(reply, scheduler, timeout, cancellation)));
        target.Tell(message, asker);
        return reply.Task;
    }

    /// <summary>Ends the task on the actors' thread, so that the run repeats with its seed.</summary>
    private sealed class Asker<T>(
        TaskCompletionSource<T> reply, VirtualScheduler scheduler, TimeSpan timeout, CancellationToken cancellation) : UntypedActor
    {
        private ICancelable? _timeout;
        private CancellationTokenRegistration _cancellation;
        private ITimer? _watchdog;
        private TimeSpan _lastSeen;

        protected override void PreStart()
        {
            var timedOut = new Status.Failure(new AskTimeoutException($"Timeout after {timeout} of virtual time"));
            _timeout = Context.System.Scheduler.ScheduleTellOnceCancelable(timeout, Self, timedOut, Self);
            _cancellation = cancellation.Register(() => reply.TrySetCanceled(cancellation));
            _lastSeen = scheduler.MonotonicClock;
            var maxWait = scheduler.Thread.Timeout;
            _watchdog = TimeProvider.System.CreateTimer(_ => FailIfStuck(), state: null, maxWait, maxWait);
        }

        protected override void OnReceive(object message)
        {
            Context.Stop(Self);
            switch (message)
            {
                case Status.Failure failure when !typeof(Status).IsAssignableFrom(typeof(T)) || Sender.Equals(Self):
                    reply.TrySetException(failure.Cause);
                    break;
                case T expected:
                    reply.TrySetResult(expected);
                    break;
                default:
                    reply.TrySetException(new ArgumentException($"Expected a reply of type {typeof(T)}, but received {message}."));
                    break;
            }
        }

        protected override void PostStop()
        {
            _timeout?.Cancel();
            _cancellation.Dispose();
            _watchdog?.Dispose();
        }

        /// <summary>Fails the task if virtual time has not advanced since the last call.</summary>
        /// <remarks>A spec that awaits the task directly would otherwise hang.</remarks>
        private void FailIfStuck()
        {
            var now = scheduler.MonotonicClock;
            if (now == _lastSeen)
            {
                reply.TrySetException(new RaftTestException("An Ask has no reply, and virtual time is not advancing. Pass it to Await."));
            }

            _lastSeen = now;
        }
    }
}
