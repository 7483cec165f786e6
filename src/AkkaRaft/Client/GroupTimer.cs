using Akka.Actor;
using AkkaRaft.Core.Admission;
using AkkaRaft.Transport;

namespace AkkaRaft.Client;

/// <summary>The message with which an actor ends the wait of a <see cref="GroupCommit"/>.</summary>
internal sealed record GroupTimer
{
    /// <summary>Returns how an actor sets this timer, or null if its scheduler has ticks. Those are longer than the whole wait.</summary>
    public static Action<TimeSpan>? Of(ActorSystem system, Func<ITimerScheduler> timers) => system.Scheduler is DeadlineScheduler
        ? delay => timers().StartSingleTimer(nameof(GroupTimer), new GroupTimer(), delay)
        : null;
}
