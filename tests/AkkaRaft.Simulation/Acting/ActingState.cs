using System.Buffers.Binary;
using AkkaRaft.Core;
using AkkaRaft.Core.Events;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Timers;

namespace AkkaRaft.Simulation;

/// <summary>A server's time, timers and events after an entry.</summary>
/// <param name="Now">The replicated time.</param>
/// <param name="Fired">The name of the timer that the entry has fired, or null.</param>
/// <param name="Timers">How many timers are pending.</param>
/// <param name="FirstDue">When the first of them is due.</param>
/// <param name="LastEvent">The position of the last event.</param>
/// <param name="Handled">The handler's position, if it is registered.</param>
internal readonly record struct ActingFacts(DateTime Now, string? Fired, int Timers, DateTime? FirstDue, long LastEvent, long? Handled);

/// <summary>The replicated time, timers and events of one server, in the tables of the core. It mirrors <c>CommandContext</c>.</summary>
internal sealed class ActingState(World world, long retentionBytes)
{
    public const string Handler = "handler";

    private string? _fired;

    public DateTime Now { get; private set; }

    public TimerTable Timers { get; private set; } = new();

    public EventLog Events { get; private set; } = new(retentionBytes);

    /// <summary>A hash of the entries that were left out. Two states can be compared only if it is the same.</summary>
    public ulong Lineage { get; private set; }

    /// <summary>The entries that were left out, until their decisions are applied.</summary>
    public SortedSet<long> LeftOut { get; } = [];

    /// <summary>The risky entries that have run since the state was last shown to anybody.</summary>
    public List<LogEntry> Unshown { get; } = [];

    public ulong Digest => Timers.Digest + Events.Digest;

    public ActingFacts Facts => new(Now, _fired, Timers.Count, Timers.First?.Due, Events.Last, Events.PositionOf(Handler));

    /// <summary>The command that a <see cref="FireTimer"/> entry would run.</summary>
    public Act? DueAct => DueTimer is { } timer ? world.AttemptOf(timer.Command)!.Act!.Then : null;

    private ReplicatedTimer? DueTimer => Has(RaftFault.FireTimerEarly) ? Timers.First : Timers.FirstDue(Now);

    public static ulong LineageWithout(ulong lineage, long index) => (lineage + (ulong)index) * 1099511628211;

    /// <summary>A timer or an event carries the number of the attempt that caused it.</summary>
    public static Command PayloadOf(long attempt)
    {
        var data = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(data, attempt);
        return new Command(1, "", data);
    }

    public void AdvanceTo(DateTime time)
    {
        if (time > Now || (time != default && Has(RaftFault.TimeGoesBack)))
        {
            Now = time;
        }
    }

    /// <param name="entry">The entry.</param>
    /// <param name="act">The command that it runs, or would have run if it were not left out; null if there is none.</param>
    public void Apply(LogEntry entry, Act? act)
    {
        var failed = entry.Payload as FailedEntry;
        var payload = failed?.Original ?? entry.Payload;
        var timer = payload is FireTimer ? DueTimer : null;
        _fired = timer?.Name;
        if (timer is not null)
        {
            Timers.OnFired(timer, Has(RaftFault.PeriodicTimerCatchesUp) ? timer.Due : Now);
        }

        if (failed is not null)
        {
            Lineage = LineageWithout(Lineage, entry.Index.Value);
            LeftOut.Add(entry.Index.Value);
        }

        if (act is not null && (failed is null || Has(RaftFault.FailedCommandActs)))
        {
            Run(act, entry, world.AttemptOf(timer?.Command ?? payload)!.Number);
        }

        if (act is { IsRisky: true } && failed is null)
        {
            Unshown.Add(entry);
        }

        if (payload is HandlerChange change)
        {
            Events.Apply(change);
        }
    }

    public void WriteTo(BinaryWriter writer)
    {
        writer.Write(Now.Ticks);
        writer.Write(Lineage);
        WriteAll(writer, LeftOut, writer.Write);
        WriteAll(writer, Has(RaftFault.SnapshotWithoutTimers) ? [] : Timers.Capture(), timer =>
        {
            writer.Write(timer.Name);
            writer.Write(Attempt.NumberOf(timer.Command));
            writer.Write(timer.Due.Ticks);
            writer.Write(timer.Period.Ticks);
            writer.Write(timer.Number);
        });
        var events = Events.Capture();
        writer.Write(events.Next);
        writer.Write(events.DiscardedUpTo);
        writer.Write(events.Hash);
        WriteAll(writer, events.Events, stored =>
        {
            writer.Write(stored.Position);
            writer.Write(stored.Index.Value);
            writer.Write(stored.Time.Ticks);
            writer.Write(Attempt.NumberOf(stored.Payload));
        });
        WriteAll(writer, events.Handlers, handler => writer.Write(handler.Value));
    }

    public void ReadFrom(BinaryReader reader)
    {
        Now = ReadTime();
        Lineage = reader.ReadUInt64();
        Unshown.Clear();
        LeftOut.Clear();
        LeftOut.UnionWith(ReadAll(reader, reader.ReadInt64));
        Timers = new TimerTable(ReadAll(reader, ReadTimer));
        var captured = new EventsCapture(
            reader.ReadInt64(), reader.ReadInt64(), reader.ReadUInt64(), ReadAll(reader, ReadEvent),
            ReadAll(reader, () => KeyValuePair.Create(Handler, reader.ReadInt64())));
        Events = new EventLog(retentionBytes, captured);

        DateTime ReadTime() => new(reader.ReadInt64(), DateTimeKind.Utc);

        ReplicatedTimer ReadTimer() =>
            new(reader.ReadString(), PayloadOf(reader.ReadInt64()), ReadTime(), new TimeSpan(reader.ReadInt64()), reader.ReadInt64());

        StoredEvent ReadEvent() =>
            new(reader.ReadInt64(), new LogIndex(reader.ReadInt64()), ReadTime(), History: 0, PayloadOf(reader.ReadInt64()));
    }

    private static void WriteAll<T>(BinaryWriter writer, IReadOnlyCollection<T> items, Action<T> write)
    {
        writer.Write(items.Count);
        foreach (var item in items)
        {
            write(item);
        }
    }

    private static List<T> ReadAll<T>(BinaryReader reader, Func<T> read) =>
        [.. Enumerable.Range(0, reader.ReadInt32()).Select(_ => read())];

    private void Run(Act act, LogEntry entry, long attempt)
    {
        if (act.Timer == TimerUse.Cancel)
        {
            Timers.Cancel(act.TimerName);
        }
        else if (act.Timer != TimerUse.None)
        {
            Timers.Start(act.TimerName, PayloadOf(attempt), Now, act.Delay, act.Period);
        }

        for (var i = 0; i < act.Events; i++)
        {
            Events.Publish(PayloadOf(attempt), entry.Index, Now, history: 0);
        }
    }

    private bool Has(RaftFault fault) => (world.CoreFaults & fault) != 0;
}
