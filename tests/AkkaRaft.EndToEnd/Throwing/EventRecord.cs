using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>A file with the events that one host's subscriber has got from one group. Each takes one write, so a kill tears none.</summary>
internal sealed class EventRecord : IDisposable
{
    private const int EventSize = 2 * sizeof(int);

    private readonly SafeFileHandle _file;

    public EventRecord(int node, int group)
    {
        _file = File.OpenHandle(NameOf(node, group), FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        Count = RandomAccess.GetLength(_file) / EventSize;
    }

    /// <summary>The number of events, which is also the position of the last one.</summary>
    public long Count { get; private set; }

    public static List<Booked> Read(string folder, int node, int group)
    {
        var bytes = File.ReadAllBytes(Path.Combine(folder, NameOf(node, group)));
        var numbers = MemoryMarshal.Cast<byte, int>(bytes).ToArray();
        return [.. numbers.Chunk(2).Select(pair => new Booked(pair[0], pair[1]))];
    }

    public void Add(Booked booked)
    {
        ReadOnlySpan<int> pair = [booked.Caller, booked.Number];
        RandomAccess.Write(_file, MemoryMarshal.AsBytes(pair), Count * EventSize);
        Count++;
    }

    public void Dispose() => _file.Dispose();

    private static string NameOf(int node, int group) => $"node{node}.group{group}.events";
}
