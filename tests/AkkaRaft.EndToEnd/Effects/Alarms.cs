using System.Text.Json.Serialization;

namespace AkkaRaft.EndToEnd.Effects;

/// <summary>A state machine whose timers each publish one event. Its state is the number of timers that have fired.</summary>
internal sealed class Alarms() : StateMachine<long, AlarmCommand, string>(0)
{
    public override (long State, object? Result) Apply(long state, AlarmCommand command)
    {
        switch (command)
        {
            case Arm(var first, var count, var delay, var step):
                for (var i = 0; i < count; i++)
                {
                    var wait = delay + (i * step);
                    Timers.StartSingleTimer($"{first + i}", new Ring(first + i, Now + wait), wait);
                }

                return (state, null);
            case Ring(var number, var due):
                Publish(new Rang(number, due));
                return (state + 1, null);
            default:
                // Neither of these may take effect.
                Timers.StartSingleTimer("discarded", new Ring(-1, Now), TimeSpan.Zero);
                Publish(new Rang(-1, Now));
                throw new InvalidOperationException($"{command} always fails");
        }
    }

    public override object? Query(long state, string query) => state;
}

[JsonDerivedType(typeof(Arm), "arm"), JsonDerivedType(typeof(Ring), "ring"), JsonDerivedType(typeof(Break), "break")]
internal abstract record AlarmCommand;

/// <summary>Starts timers with consecutive numbers. The first is due after <c>Delay</c>, and each other one a <c>Step</c> later.</summary>
internal sealed record Arm(int First, int Count, TimeSpan Delay, TimeSpan Step) : AlarmCommand;

internal sealed record Ring(int Number, DateTimeOffset Due) : AlarmCommand;

internal sealed record Break(int Number) : AlarmCommand;

[JsonDerivedType(typeof(Rang), "rang")]
internal abstract record AlarmEvent;

internal sealed record Rang(int Number, DateTimeOffset Due) : AlarmEvent;
