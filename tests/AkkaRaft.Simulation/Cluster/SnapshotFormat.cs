using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Testing.Linearizability;

namespace AkkaRaft.Simulation;

/// <summary>Turns a captured state into bytes, which the simulated disks and links can store, cut and damage.</summary>
internal static class SnapshotFormat
{
    public static void Write(BinaryWriter writer, ReplicatedCapture<StoredAnswer> capture)
    {
        writer.Write(capture.Sessions.ReplicatedTime.Ticks);
        WriteAll(writer, capture.Sessions.Sessions, session => WriteSession(writer, session));
        writer.Write7BitEncodedInt(capture.StateMachineVersion);
        writer.Write7BitEncodedInt64(capture.StateMachineTime.Ticks);
        WriteAll(writer, capture.Skipped, index => writer.Write(index.Value));
        writer.Write7BitEncodedInt64(capture.LastDecided.Value);
        writer.Write7BitEncodedInt64(capture.LastFailedTimer.Value);
        writer.Write7BitEncodedInt64(capture.Leader.LeaderBuildId);
        writer.Write7BitEncodedInt64(capture.Leader.LeaderMark);
        WriteContext(writer, capture.Context);
    }

    public static ReplicatedCapture<StoredAnswer> Read(BinaryReader reader, SnapshotMetadata snapshot)
    {
        var sessions = new SessionsCapture<StoredAnswer>(new TimeSpan(reader.ReadInt64()), ReadAll(reader, () => ReadSession(reader)));
        return new ReplicatedCapture<StoredAnswer>(snapshot.LastIncludedIndex, snapshot.LastIncludedTerm, snapshot.Configuration, sessions)
        {
            StateMachineVersion = reader.Read7BitEncodedInt(),
            StateMachineTime = new TimeSpan(reader.Read7BitEncodedInt64()),
            Skipped = ReadAll(reader, () => new LogIndex(reader.ReadInt64())),
            LastDecided = new LogIndex(reader.Read7BitEncodedInt64()),
            LastFailedTimer = new LogIndex(reader.Read7BitEncodedInt64()),
            Leader = new NoOp { LeaderBuildId = reader.Read7BitEncodedInt64(), LeaderMark = reader.Read7BitEncodedInt64() },
            Context = ReadContext(reader),
        };
    }

    public static void WriteText(BinaryWriter writer, string? text)
    {
        writer.Write(text is not null);
        writer.Write(text ?? "");
    }

    public static string? ReadText(BinaryReader reader)
    {
        var isThere = reader.ReadBoolean();
        var text = reader.ReadString();
        return isThere ? text : null;
    }

    private static void WriteSession(BinaryWriter writer, SessionCapture<StoredAnswer> session)
    {
        writer.Write(session.Id.Value);
        writer.Write(session.Timeout.Ticks);
        writer.Write(session.IdleSince?.Ticks ?? -1);
        writer.Write(session.Acknowledged);
        WriteAll(writer, [.. session.Answers.OrderBy(each => each.Key)], answer =>
        {
            writer.Write(answer.Key);
            WriteText(writer, answer.Value.Output.Value);
            writer.Write(answer.Value.Output.Succeeded);
        });
    }

    private static SessionCapture<StoredAnswer> ReadSession(BinaryReader reader)
    {
        var id = new SessionId(reader.ReadInt64());
        var timeout = new TimeSpan(reader.ReadInt64());
        var idleSince = reader.ReadInt64();
        var acknowledged = reader.ReadInt64();
        var answers = ReadAll(reader, ReadAnswer).ToDictionary();
        return new SessionCapture<StoredAnswer>(id, timeout, idleSince < 0 ? null : new TimeSpan(idleSince), acknowledged, answers);

        KeyValuePair<long, StoredAnswer> ReadAnswer() =>
            new(reader.ReadInt64(), new StoredAnswer(new RegisterOutput(ReadText(reader), reader.ReadBoolean())));
    }

    private static void WriteContext(BinaryWriter writer, ContextCapture context)
    {
        writer.Write7BitEncodedInt64(context.Now.Ticks);
        WriteAll(writer, context.Timers, timer =>
        {
            writer.Write(timer.Name);
            writer.Write(Attempt.NumberOf(timer.Command));
            writer.Write(timer.Due.Ticks);
            writer.Write(timer.Period.Ticks);
            writer.Write(timer.Number);
            writer.Write7BitEncodedInt64(timer.Backoff.Ticks);
        });
        var events = context.Events;
        writer.Write7BitEncodedInt64(events.Next);
        writer.Write7BitEncodedInt64(events.DiscardedUpTo);
        writer.Write7BitEncodedInt64((long)events.Hash);
        WriteAll(writer, events.Events, stored =>
        {
            writer.Write(stored.Position);
            writer.Write(stored.Index.Value);
            writer.Write(stored.Time.Ticks);
            writer.Write7BitEncodedInt64(stored.History);
            writer.Write(Attempt.NumberOf(stored.Payload));
        });
        WriteAll(writer, events.Handlers, handler => writer.Write(handler.Value));
    }

    private static ContextCapture ReadContext(BinaryReader reader)
    {
        var now = new DateTime(reader.Read7BitEncodedInt64(), DateTimeKind.Utc);
        var timers = ReadAll(reader, ReadTimer);
        var events = new EventsCapture(
            reader.Read7BitEncodedInt64(), reader.Read7BitEncodedInt64(), (ulong)reader.Read7BitEncodedInt64(), ReadAll(reader, ReadEvent),
            ReadAll(reader, () => KeyValuePair.Create(SimulatedHandler.Name, reader.ReadInt64())));
        return new ContextCapture(now, timers, events);

        DateTime ReadTime() => new(reader.ReadInt64(), DateTimeKind.Utc);

        ReplicatedTimer ReadTimer() =>
            new(reader.ReadString(), Act.TimerOf(reader.ReadInt64()), ReadTime(), new TimeSpan(reader.ReadInt64()), reader.ReadInt64())
            {
                Backoff = new TimeSpan(reader.Read7BitEncodedInt64()),
            };

        StoredEvent ReadEvent() => new(
            reader.ReadInt64(), new LogIndex(reader.ReadInt64()), ReadTime(), reader.Read7BitEncodedInt64(),
            Act.EventOf(reader.ReadInt64()));
    }

    private static void WriteAll<T>(BinaryWriter writer, IReadOnlyCollection<T> items, Action<T> write)
    {
        writer.Write7BitEncodedInt(items.Count);
        foreach (var item in items)
        {
            write(item);
        }
    }

    private static List<T> ReadAll<T>(BinaryReader reader, Func<T> read) =>
        [.. Enumerable.Range(0, reader.Read7BitEncodedInt()).Select(_ => read())];
}
