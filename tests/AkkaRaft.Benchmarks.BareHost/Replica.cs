using System.Collections.Immutable;
using System.Text.Json;
using AkkaRaft.Benchmarks.TypedHost;
using Microsoft.Win32.SafeHandles;

namespace AkkaRaft.Benchmarks.BareHost;

/// <summary>A copy of the state, and a journal. A batch has the JSON of its commands, each followed by a line break.</summary>
internal sealed class Replica(ImmutableDictionary<int, Seat> seats, string journalFile) : IDisposable
{
    public const byte EndOfCommand = (byte)'\n';

    /// <summary>The journal is overwritten in a circle, like SQLite's write-ahead log. A growing file syncs more slowly.</summary>
    private const int JournalBytes = 1 << 20;

    private readonly SafeFileHandle _journal = File.OpenHandle(journalFile, FileMode.OpenOrCreate, FileAccess.Write);
    private long _offset;

    public ImmutableDictionary<int, Seat> Seats { get; private set; } = seats;

    public void Persist(byte[] batch)
    {
        RandomAccess.Write(_journal, batch, _offset);
        RandomAccess.FlushToDisk(_journal);
        _offset = (_offset + batch.Length) % JournalBytes;
    }

    public void Apply(ReadOnlySpan<byte> batch)
    {
        var commands = batch.TrimEnd(EndOfCommand);
        foreach (var range in commands.Split(EndOfCommand))
        {
            var (number, holder) = (Reserve)JsonSerializer.Deserialize<SeatCommand>(commands[range])!;
            var version = (Seats.GetValueOrDefault(number)?.Version ?? 0) + 1;
            Seats = Seats.SetItem(number, new Seat(holder, version));
        }
    }

    public void Dispose() => _journal.Dispose();
}
