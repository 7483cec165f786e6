using System.Runtime.ExceptionServices;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Testing.Linearizability;

namespace AkkaRaft.Simulation;

/// <summary>A command's answer. That of a failed command has the error as its value.</summary>
internal sealed record StoredAnswer(RegisterOutput Output);

/// <summary>
/// The user's code of one run of a server: registers, and a tally of the <see cref="Act"/>s that have run. The shipped
/// <see cref="ReplicatedState{TAnswer}"/> calls it.
/// </summary>
internal sealed class StateMachine : IStateMachineCode<StoredAnswer>
{
    private const ulong EmptyHash = 14695981039346656037;
    private static readonly RegisterModel Model = new();

    private readonly World _world;
    private readonly SimulatedServer _server;
    private readonly SortedDictionary<string, RegisterState> _registers = new(StringComparer.Ordinal);
    private LogIndex _openComparison;

    public StateMachine(World world, SimulatedServer server, long eventRetentionBytes)
    {
        _world = world;
        _server = server;
        State = new ReplicatedState<StoredAnswer>(this, eventRetentionBytes);
    }

    public ReplicatedState<StoredAnswer> State { get; }

    public long LastIndex => State.LastApplied.Value;

    /// <summary>A hash of all that was applied and answered, except the acts. It must be equal on all servers at the same index.</summary>
    public ulong Hash { get; private set; } = EmptyHash;

    /// <summary>A hash of the acts that have run.</summary>
    public ulong Tally { get; private set; }

    /// <summary>A hash of the entries that were skipped. Two tallies can be compared only if it is the same.</summary>
    public ulong Lineage { get; private set; }

    /// <summary>The entries with a bug that have succeeded since the state was restored.</summary>
    public List<LogIndex> Succeeded { get; } = [];

    public Drift Drift { get; private set; } = Drift.None;

    /// <summary>The comparisons up to here are in a snapshot that was taken before their digests had arrived.</summary>
    public LogIndex CheckedFrom { get; private set; }

    /// <summary>All of the state, as a comparison sees it.</summary>
    public string Digest => $"{Hash:x}-{Tally + State.Context.Digest:x}-{Drift}";

    public int DigestVersion => 1;

    public int Rules { get; private set; } = 1;

    public ActingFacts Facts
    {
        get
        {
            var context = State.Context;
            var handled = context.Events.PositionOf(SimulatedHandler.Name);
            return new ActingFacts(context.Now, Tally, context.Timers.Count, context.Timers.First?.Due, context.Events.Last, handled);
        }
    }

    public bool ApplyIsAtomic => _world.Acting is { HasMutableState: false };

    public bool NeedsTime => _world.Acting is { IsQuiet: false } && Tally % 4 == 1;

    public static ulong Mix(ulong hash, ulong value) => (hash ^ value) * 1099511628211;

    public RegisterOutput Read(string key) => RegisterOutput.Of(_registers.GetValueOrDefault(key).Value);

    public object Decode(Command command, object? request)
    {
        var origin = _world.AttemptOf(command)!;
        return origin.Act is not { } act ? origin : new ActCommand(Act.IsOfTimer(command) ? act.Then! : act, origin.Number);
    }

    public object? Apply(LogIndex index, object command)
    {
        switch (command)
        {
            case ActCommand(var act, var attempt):
                Run(index, act, attempt);
                UseRule(index);
                return null;
            case Attempt { Input: { } input }:
                var (register, output) = Model.Apply(_registers.GetValueOrDefault(input.Key), input);
                _registers[input.Key] = register;
                UseRule(index);
                return output;
            case Attempt { Remedy: not null } when !_world.Developer.HasFixed(_server, index.Value):
                Hash = 0;
                throw new SimulatedBugException();
            default:
                Hash = Mix(Hash, (ulong)Rules);
                return null;
        }
    }

    public void AdvanceTime(LogIndex index, TimeSpan now) => Hash = Mix(Hash, (ulong)now.Ticks);

    public void BeginHistory(LogIndex index, long history)
    {
    }

    public void RequireDefaults(string defaults) => throw new InvalidOperationException("No simulated build has default values.");

    public void RequireVersion(int version)
    {
        if (version > _server.Build.LatestVersion)
        {
            throw new OutdatedBuildException();
        }
    }

    public void UseVersion(int version) => Rules = version;

    public void Migrate(int version) => Hash = Mix(Hash, (ulong)version);

    public StoredAnswer AnswerOf(LogIndex index, object command, object? result) => new(result as RegisterOutput? ?? default);

    public StoredAnswer FailureOf(string error) => new(new RegisterOutput(error, false));

    /// <summary>Any other exception is a finding.</summary>
    public EntryFailure Describe(LogEntry entry, object? command, Exception cause)
    {
        if (cause is InvariantBrokenException)
        {
            ExceptionDispatchInfo.Throw(cause);
        }

        if (cause is not SimulatedBugException)
        {
            throw new InvalidOperationException($"{_server.Id} cannot apply entry {entry.Index}.", cause);
        }

        return new EntryFailure(entry.Index, cause, "the command threw", "the command threw");
    }

    /// <summary>Adds an entry to the hashes.</summary>
    public void Note(LogEntry entry, Outcome<StoredAnswer> outcome)
    {
        // A command without a session has an answer only where a request waits for it.
        var succeeded = outcome is { Verdict: not null, Answer.Output.Succeeded: true } ? 1UL : 0UL;
        var told = succeeded + (2UL * (ulong)(outcome.Verdict is { } verdict ? (int)verdict + 1 : 0));
        Hash = Mix(Mix(Mix(Mix(Hash, (ulong)entry.Index.Value), (ulong)entry.Term.Value), told), (ulong)State.SessionCount);
        if (entry.Payload is CompareStates or DigestEntry)
        {
            _openComparison = entry.Payload is CompareStates ? entry.Index : LogIndex.Zero;
        }

        if (entry.Payload is SkippedPayload)
        {
            Lineage = ExpectedActs.LineageWithout(Lineage, entry.Index.Value);
        }
    }

    /// <summary>The state after the last applied entry, as a snapshot's file holds it.</summary>
    public (SnapshotMetadata Snapshot, byte[] Content) Capture()
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        var capture = State.Capture();
        SnapshotFormat.Write(writer, capture);
        writer.Write(Hash);
        writer.Write(Tally);
        writer.Write(Lineage);
        if (_world.ComparisonInterval is not null)
        {
            writer.Write(Drift.Hash);
            writer.Write7BitEncodedInt64(LogIndex.Max(CheckedFrom, _server.IsStopping ? _openComparison : LogIndex.Zero).Value);
        }

        writer.Write(_registers.Count);
        foreach (var (key, register) in _registers)
        {
            writer.Write(key);
            SnapshotFormat.WriteText(writer, register.Value);
        }

        var content = stream.ToArray();
        var checksum = SnapshotFile.ChecksumOf(content);
        var snapshot = new SnapshotMetadata(
            capture.LastIncludedIndex, capture.LastIncludedTerm, capture.Configuration, content.Length, checksum);
        return (snapshot, content);
    }

    /// <summary>Replaces the user's state with a snapshot's, and returns the rest. Null content means the initial state.</summary>
    public ReplicatedCapture<StoredAnswer> Restore(SnapshotMetadata snapshot, byte[]? content)
    {
        _registers.Clear();
        Succeeded.Clear();
        Drift = Drift.None;
        CheckedFrom = LogIndex.Zero;
        _openComparison = LogIndex.Zero;
        if (content is null)
        {
            Hash = EmptyHash;
            Tally = 0;
            Lineage = 0;
            return new ReplicatedCapture<StoredAnswer>(LogIndex.Zero, Term.Zero, snapshot.Configuration, new(TimeSpan.Zero, []));
        }

        using var reader = new BinaryReader(new MemoryStream(content));
        var capture = SnapshotFormat.Read(reader, snapshot);
        Hash = reader.ReadUInt64();
        Tally = reader.ReadUInt64();
        Lineage = reader.ReadUInt64();
        if (_world.ComparisonInterval is not null)
        {
            Drift = _world.Drifts.GetValueOrDefault(reader.ReadUInt64(), Drift.None);
            CheckedFrom = new LogIndex(reader.Read7BitEncodedInt64());
        }

        for (var count = reader.ReadInt32(); count > 0; count--)
        {
            _registers.Add(reader.ReadString(), new RegisterState(SnapshotFormat.ReadText(reader)));
        }

        return capture;
    }

    /// <summary>
    /// An act throws last, after it has asked for its timer and its events. By then, it has also changed a mutable state.
    /// </summary>
    private void Run(LogIndex index, Act act, long attempt)
    {
        var context = State.Context;
        if (act.Timer == TimerUse.Cancel)
        {
            context.CancelTimer(act.TimerName);
        }
        else if (act.Timer != TimerUse.None)
        {
            context.StartTimer(act.TimerName, Act.TimerOf(attempt), act.Delay, act.Period);
        }

        for (var i = 0; i < act.Events; i++)
        {
            context.Publish(Act.EventOf(attempt));
        }

        var throws = act.ThrowsOn(_server);
        if (!throws || !ApplyIsAtomic)
        {
            Tally = ExpectedActs.TallyWith(Tally, index.Value, attempt);
        }

        if (throws)
        {
            _world.Trace?.Note($"{_server.Id} throws at entry {index} ({act.Bug})");
            throw new SimulatedBugException();
        }

        if (act.Bug != Bug.None)
        {
            Succeeded.Add(index);
            _server.History.Invariants.Outcomes.OnSucceeded(_server, index);
        }
    }

    /// <summary>A changed rule affects a quarter of the commands.</summary>
    private void UseRule(LogIndex index)
    {
        if (_server.Rule != 0 && index.Value % 4 == 0)
        {
            Drift = Drift.With(index, _server.Rule);
            _world.Drifts.TryAdd(Drift.Hash, Drift);
        }
    }

    private sealed record ActCommand(Act Act, long Attempt);
}

/// <summary>A bug in the simulated user's code.</summary>
internal sealed class SimulatedBugException : Exception;

/// <summary>A server's build lacks the version of the state machine that is active.</summary>
internal sealed class OutdatedBuildException : Exception;
