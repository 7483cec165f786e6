using System.Collections.Concurrent;
using System.Runtime.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Messages;
using AkkaRaft.Server;
using AkkaRaft.StateMachines;
using AkkaRaft.Tables;
using AkkaRaft.Wire;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.TestKit;

/// <summary>
/// Checks that a state machine is deterministic by replaying a server's commands on two instances. Before each command, the check restores
/// the second instance from a snapshot of the first (if snapshots are supported) and reverses the order of its dictionaries. This reveals a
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
        var replayed = code();
        var copy = code();
        var shared = HashOrder.ObjectsOf(replayed);
        var version = 1;

        // An instance may keep an opened table in a field, so its tables must be the same object in each step.
        using var tables = new TableState(new MemoryRows());
        using var tablesOfCopy = new TableState(new MemoryRows()) { Reorder = HashOrder.ReverseOwn };
        foreach (var step in _steps)
        {
            switch (step)
            {
                case OtherStep other:
                    ReplayContext.GiveTo(replayed, tables, step.Answers, codec);
                    ReplayContext.GiveTo(copy, tablesOfCopy, step.Answers, codec);
                    other.Run(replayed);
                    other.Run(copy);
                    version = other.ActivatedVersion ?? version;
                    break;
                case CommandStep command:
                    if (replayed is ISnapshotStateMachine original)
                    {
                        copy = CopyOf(original, version);
                    }

                    HashOrder.Reverse(copy, shared);
                    ApplyToBoth(command, replayed, tables, copy, tablesOfCopy);
                    break;
            }
        }
    }

    private void ApplyToBoth(CommandStep step, IStateMachine replayed, TableState tables, IStateMachine copy, TableState tablesOfCopy)
    {
        var context = ReplayContext.GiveTo(replayed, tables, step.Answers, codec);
        var contextOfCopy = ReplayContext.GiveTo(copy, tablesOfCopy, step.Answers, codec);
        var command = step.Read();
        var result = DigestOf(replayed.Apply(step.Index, command), command);
        var resultOfCopy = DigestOf(copy.Apply(step.Index, step.Read()), command);
        if (!Equals(result, resultOfCopy))
        {
            throw Different("result");
        }

        if (StateDigests.Of(replayed) != StateDigests.Of(copy))
        {
            throw Different("state");
        }

        if (tables.Totals != tablesOfCopy.Totals)
        {
            throw Different("change of its tables");
        }

        if (!context.Requests.SequenceEqual(contextOfCopy.Requests))
        {
            throw Different("sequence of timers and events");
        }

        RaftTestException Different(string what) => new(
            $"{NameOf(replayed)} is not deterministic: {EntityMessage.ContentOf(command).GetType().Name} at entry {step.Index} led to a"
            + $" different {what} when it was applied to a copy of the same state. {StateDivergence.LikelyCauses}.");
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

    private IStateMachine CopyOf(ISnapshotStateMachine original, int version)
    {
        using var capture = original.Capture();
        using var snapshot = new MemoryStream();
        capture.WriteTo(snapshot);
        var copy = (ISnapshotStateMachine)code();
        (copy as IVersionedStateMachine)?.UseVersion(version);
        copy.Restore(new MemoryStream(snapshot.ToArray()));
        (copy as IVersionedStateMachine)?.UseVersion(version);
        return copy;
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
