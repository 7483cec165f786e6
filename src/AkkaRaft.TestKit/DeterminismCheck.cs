using System.Collections.Concurrent;
using System.Runtime.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Messages;
using AkkaRaft.Server;
using AkkaRaft.StateMachines;
using AkkaRaft.Wire;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.TestKit;

/// <summary>
/// Checks that a state machine is deterministic by replaying a server's steps on two instances. Before each step, the check restores the
/// second instance from a snapshot of the first (if snapshots are supported) and reverses the order of its hash tables. This reveals a
/// dependency on enumeration order. Comparing servers cannot reveal it, because servers in one process share hash codes.
/// </summary>
internal sealed class DeterminismCheck(Func<IStateMachine> code, PayloadCodec codec)
{
    // Each step copies the whole state, so only the start of a long test is checked.
    private const int MaxSteps = 200;

    // A server may still add steps during the check, if one of the spec's other threads sends a command.
    private readonly ConcurrentQueue<Step> _steps = [];
    private int _checkedSteps;

    /// <summary>Adds a step that is not a command. <paramref name="version"/> is the version that the step activates, if any.</summary>
    public void Add(Action<IStateMachine> step, int? version, ContextAnswers? answers) =>
        Add(new OtherStep(step, version) { Answers = answers });

    /// <summary>Adds a command. <paramref name="read"/> returns a new copy of it in each call.</summary>
    public void Add(LogIndex index, Func<object> read, ContextAnswers? answers) => Add(new CommandStep(index, read) { Answers = answers });

    /// <summary>Runs the check, unless no step has been added since the last run.</summary>
    /// <exception cref="RaftTestException">The state machine is not deterministic.</exception>
    public void Run()
    {
        if (_steps.Count == _checkedSteps)
        {
            return;
        }

        _checkedSteps = _steps.Count;
        using var pair = new InstancePair(code, codec);
        foreach (var step in _steps)
        {
            switch (step)
            {
                case OtherStep { ActivatedVersion: { } version } other:
                    pair.UseVersion(version, other.Run, step.Answers);
                    break;
                case OtherStep other:
                    pair.Prepare(step.Answers);
                    other.Run(pair.Replayed);
                    other.Run(pair.Copy);
                    RequireNone(pair.FindDifference(), pair, "Migrate, BeginHistory or Restore");
                    break;
                case CommandStep command:
                    ApplyToBoth(command, pair);
                    break;
            }
        }
    }

    private void ApplyToBoth(CommandStep step, InstancePair pair)
    {
        pair.Prepare(step.Answers);
        var command = step.Read();
        var commandOfCopy = pair.Reverse(step.Read(), twin: command);
        var result = DigestOf(pair.Replayed.Apply(step.Index, command), command);
        var resultOfCopy = DigestOf(pair.Copy.Apply(step.Index, commandOfCopy), command);
        var difference = Equals(result, resultOfCopy) ? pair.FindDifference() : "result";
        RequireNone(difference, pair, $"{EntityMessage.ContentOf(command).GetType().Name} at entry {step.Index}");
    }

    private static void RequireNone(string? difference, InstancePair pair, string step)
    {
        if (difference is not null)
        {
            throw new RaftTestException(
                $"{NameOf(pair.Replayed)} is not deterministic: {step} led to a different {difference} when it was applied to a copy of the"
                + $" same state. {StateDivergence.LikelyCauses}.");
        }
    }

    private static string NameOf(IStateMachine machine) =>
        machine is IStateMachineWrapper ? machine.StateMachineName : machine.GetType().Name;

    private void Add(Step step)
    {
        if (_steps.Count < MaxSteps)
        {
            _steps.Enqueue(step);
        }
    }

    /// <summary>Returns a value that is equal for equal results, even if the result's own type has no value equality.</summary>
    private object? DigestOf(object? result, object command)
    {
        try
        {
            var payload = result is null or string ? null : codec.EncodeResult(result, command);
            return payload switch
            {
                null => result,

                // The result may be a range of a table, which only this thread can read.
                { SerializerId: PayloadCodec.TypedJsonId } => ValueDigest.OfShallow(result!, result!.GetType()),
                _ => BytesDigest.Of(digest => digest.Write(payload.Data.Span)),
            };
        }
        catch (SerializationException cause)
        {
            return cause.Message;
        }
    }

    private abstract record Step
    {
        /// <summary>What the context has answered during the step. Null for a step before the server has set the context.</summary>
        public ContextAnswers? Answers { get; init; }
    }

    private sealed record CommandStep(LogIndex Index, Func<object> Read) : Step;

    private sealed record OtherStep(Action<IStateMachine> Run, int? ActivatedVersion) : Step;
}
