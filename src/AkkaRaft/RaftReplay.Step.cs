using System.Runtime.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.Messages;
using AkkaRaft.Replay;
using AkkaRaft.StateMachines;
using AkkaRaft.Wire;

namespace AkkaRaft;

public sealed partial class RaftReplay
{
    /// <summary>An entry at which the state machine has run or failed. Later steps do not change it.</summary>
#pragma warning disable CA1034 // It has no meaning without its replay.
    public sealed class Step
#pragma warning restore CA1034
    {
        private readonly StateMachineFactory _stateMachines;
        private readonly Command? _command;
        private readonly Answer? _answer;
        private readonly List<StoredEvent> _events;

        private Step(ReplayedState state, Command? command, Answer? answer, List<StoredEvent> events)
        {
            _stateMachines = state.StateMachines;
            _command = command;
            _answer = answer;
            _events = events;
            Index = state.Index;
            Time = new DateTimeOffset(DateTime.SpecifyKind(state.Time, DateTimeKind.Utc));
            Timer = state.Recorder.Timer;
        }

        /// <summary>The entry's index.</summary>
        public LogIndex Index { get; }

        /// <summary>When the leader accepted the command, in UTC. It is the default value if the log does not say.</summary>
        public DateTimeOffset Time { get; }

        /// <summary>The command. Null if the state has changed without one, as in a migration or at the beginning of a history.</summary>
        /// <exception cref="SerializationException">The command has failed, and this code cannot read it.</exception>
        public object? Command => field ??= _command is null ? null : _stateMachines.Decode(_command, isCommand: true);

        /// <summary>The name of the timer that has sent the command, or null.</summary>
        public string? Timer { get; }

        /// <summary>The result, as a client gets it. Null if the command has failed.</summary>
        /// <exception cref="SerializationException">The result cannot be serialized, so the client did not get it either.</exception>
        public object? Result => field ??= _answer is not null && PayloadOf(_answer) is { } result
            ? _stateMachines.Codec.Decode(result, DeclaredResults.Of(Command!.GetType()))
            : null;

        /// <summary>Why the cluster has skipped the entry, such as the exception of its command; null if it has taken effect.</summary>
        public string? Error { get; private init; }

        /// <summary>Returns the events of a type or base type that the entry has published.</summary>
        /// <exception cref="SerializationException">No event can have this type, or an event cannot be read.</exception>
        public IReadOnlyList<Published<TEvent>> Events<TEvent>() =>
            _events.Count == 0 ? [] : [.. _events.Select(new EventReader<TEvent>(_stateMachines.Codec).Read).OfType<Published<TEvent>>()];

        /// <summary>Returns the step on one line.</summary>
        public override string ToString() =>
            $"{Index} {ReplayPoint.TextOf(Time.UtcDateTime)} {Command ?? "(no command)"} -> {Error ?? Result ?? "null"}";

        /// <summary>Describes the entry that has just been applied. Returns null if the state machine had no part in it.</summary>
        internal static Step? Of(RecordedEntry recorded, ReplayedState state, List<StoredEvent> events)
        {
            var (entry, decision) = recorded;
            if (state.Recorder.Applied is var (command, result))
            {
                return new Step(state, state.Recorder.Command, state.User.AnswerOf(entry.Index, command, result), events);
            }

            if (decision is not null && CommandOf(entry, state) is { } failed)
            {
                return new Step(state, failed, answer: null, events) { Error = decision.Error ?? SkippedPayload.ByOperator };
            }

            var hasRun = state.User.State.LastChange == entry.Index && entry.Payload is not SkipEntry;
            return hasRun ? new Step(state, command: null, answer: null, events) : null;
        }

        private static Command? CommandOf(LogEntry entry, ReplayedState state) => entry.Payload switch
        {
            SessionCommand inSession => inSession.Command,
            FireTimer when state.StateMachines.FiredTimers.TryFind(entry.Index, out var fired) => fired,
            var other => other as Command,
        };
    }
}
