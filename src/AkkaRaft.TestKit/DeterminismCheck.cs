using System.Runtime.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.StateMachine;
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
    private const int MaxSteps = 200;

    private readonly List<(string? Command, Func<IStateMachine, object?> Run)> _steps = [];

    public int Steps => _steps.Count;

    /// <summary>Adds a step that is not a command. <paramref name="rules"/> is the rules version that the step activates, if any.</summary>
    public void Add(Action<IStateMachine> step, int? rules) => Add(null, machine =>
    {
        step(machine);
        return rules;
    });

    public void Add(LogIndex index, object command) =>
        Add($"{command.GetType().Name} at entry {index}", machine => DigestOf(machine.Apply(index, command), command));

    /// <exception cref="RaftTestException">The state machine is not deterministic.</exception>
    public void Run()
    {
        var (replayed, copy, rules) = (code(), code(), 1);
        foreach (var (command, run) in _steps)
        {
            if (command is null)
            {
                rules = run(replayed) as int? ?? rules;
                run(copy);
                continue;
            }

            if (replayed is ISnapshotStateMachine original)
            {
                copy = CopyOf(original);
                (copy as IVersionedStateMachine)?.UseRules(rules);
            }

            HashOrder.Reverse(copy);
            var difference = !Equals(run(replayed), run(copy)) ? "result"
                : StateDigests.Of(replayed) != StateDigests.Of(copy) ? "state" : null;
            if (difference is not null)
            {
                throw new RaftTestException(
                    $"{replayed.GetType().Name} is not deterministic: {command} led to a different {difference} when it was applied"
                    + $" to a copy of the same state. {StateDivergence.LikelyCauses}.");
            }
        }
    }

    private void Add(string? command, Func<IStateMachine, object?> run)
    {
        if (_steps.Count < MaxSteps)
        {
            _steps.Add((command, run));
        }
    }

    private IStateMachine CopyOf(ISnapshotStateMachine original)
    {
        using var capture = original.Capture();
        using var snapshot = new MemoryStream();
        capture.WriteTo(snapshot);
        var copy = (ISnapshotStateMachine)code();
        copy.Restore(new MemoryStream(snapshot.ToArray()));
        return copy;
    }

    private object? DigestOf(object? result, object command)
    {
        try
        {
            var payload = result is null or string ? null : codec.EncodeResult(result, command);
            return payload is null ? result
                : payload.SerializerId == PayloadCodec.TypedJsonId ? ValueDigest.Of(result, result!.GetType())
                : BytesDigest.Of(digest => digest.Write(payload.Data.Span));
        }
        catch (SerializationException cause)
        {
            return cause.Message;
        }
    }
}
