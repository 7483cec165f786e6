using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace AkkaRaft.Tests.Server.Effects;

[JsonDerivedType(typeof(Remind), "remind"), JsonDerivedType(typeof(Forget), "forget"), JsonDerivedType(typeof(Ring), "ring")]
[JsonDerivedType(typeof(Announce), "announce"), JsonDerivedType(typeof(Stumble), "stumble"), JsonDerivedType(typeof(Allocate), "allocate")]
public abstract record AgendaCommand;

/// <summary>Starts a timer, and returns the time.</summary>
public sealed record Remind(string Name, TimeSpan Delay, bool Repeats = false) : AgendaCommand, IReturns<DateTimeOffset>;

public sealed record Forget(string Name) : AgendaCommand, IReturns<bool>;

/// <summary>A timer's command. It throws if its name is <c>bad</c>, unless the code is fixed.</summary>
public sealed record Ring(string Name) : AgendaCommand;

public sealed record Announce(string Text) : AgendaCommand;

/// <summary>Starts a timer and publishes an event, and then throws unless the code is fixed.</summary>
public sealed record Stumble : AgendaCommand, IReturns<bool>;

public sealed record Allocate(int Count) : AgendaCommand;

[JsonDerivedType(typeof(AllRings), "rings")]
public abstract record AgendaQuery;

public sealed record AllRings : AgendaQuery, IReturns<ImmutableList<Rang>>;

[JsonDerivedType(typeof(Rang), "rang"), JsonDerivedType(typeof(Announced), "announced")]
public abstract record AgendaEvent;

public sealed record Rang(string Name, DateTimeOffset At) : AgendaEvent;

public sealed record Announced(string Text) : AgendaEvent;

/// <summary>Remembers when its timers have fired.</summary>
public sealed class Agenda(bool isFixed = false) : StateMachine<ImmutableList<Rang>, AgendaCommand, AgendaQuery>([])
{
    /// <summary>A setting that decides instead of the code.</summary>
    public Func<bool>? MayStumble { get; init; }

    public override (ImmutableList<Rang> State, object? Result) Apply(ImmutableList<Rang> state, AgendaCommand command)
    {
        switch (command)
        {
            case Remind(var name, var delay, Repeats: true):
                Timers.StartPeriodicTimer(name, new Ring(name), delay);
                return (state, Now);
            case Remind(var name, var delay, _):
                Timers.StartSingleTimer(name, new Ring(name), delay);
                return (state, Now);
            case Forget(var name):
                var wasActive = Timers.IsTimerActive(name);
                Timers.Cancel(name);
                return (state, wasActive);
            case Ring(var name):
                var rang = new Rang(name, Now);
                Publish(rang);
                return name == "bad" && !isFixed ? throw new InvalidOperationException("The bell is broken.") : (state.Add(rang), null);
            case Allocate(var count):
                return (state, new List<long>(count).Capacity);
            case Announce(var text):
                Publish(new Announced(text));
                return (state, null);
            default:
                Timers.StartSingleTimer("stumble", new Ring("stumble"), TimeSpan.FromHours(1));
                Publish(new Announced("stumble"));
                return MayStumble?.Invoke() ?? isFixed ? (state, true) : throw new OverflowException("Too much: 7.");
        }
    }

    public override object? Query(ImmutableList<Rang> state, AgendaQuery query) => state;
}
