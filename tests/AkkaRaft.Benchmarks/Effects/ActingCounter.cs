using System.Text.Json.Serialization;

namespace AkkaRaft.Benchmarks.Effects;

/// <summary>The state machine of <c>effects</c>. It counts its writes.</summary>
internal sealed class ActingCounter() : StateMachine<long, ActingCommand, string>(0)
{
    public override (long, object?) Apply(long count, ActingCommand command)
    {
        switch (command)
        {
            case Write(var from, var to, var amount, var publishes):
                if (publishes)
                {
                    Publish(new Written(from, to, amount));
                }

                return (count + 1, count + 1);
            case StartTimers(var first, var number, var delay):
                for (var i = first; i < first + number; i++)
                {
                    Timers.StartSingleTimer($"timer/{i}", new Fire(Now + delay), delay);
                }

                return (count, null);
            case Fire(var due):
                Publish(new Fired(due));
                return (count, null);
            default:
                throw new InvalidOperationException("This command always fails.");
        }
    }

    public override object? Query(long count, string query) => count;
}

[JsonDerivedType(typeof(Write), "write"), JsonDerivedType(typeof(StartTimers), "start-timers")]
[JsonDerivedType(typeof(Fire), "fire"), JsonDerivedType(typeof(Throw), "throw")]
internal abstract record ActingCommand;

internal sealed record Write(string From, string To, decimal Amount, bool Publishes) : ActingCommand, IReturns<long>;

internal sealed record StartTimers(int First, int Number, TimeSpan Delay) : ActingCommand;

internal sealed record Fire(DateTimeOffset Due) : ActingCommand;

internal sealed record Throw : ActingCommand;

[JsonDerivedType(typeof(Written), "written"), JsonDerivedType(typeof(Fired), "fired")]
internal abstract record ActingEvent;

internal sealed record Written(string From, string To, decimal Amount) : ActingEvent;

internal sealed record Fired(DateTimeOffset Due) : ActingEvent;
