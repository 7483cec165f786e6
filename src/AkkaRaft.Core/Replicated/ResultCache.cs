using System.Numerics;

namespace AkkaRaft.Core.Replicated;

/// <summary>
/// Limits the memory of the large results that sessions keep for retries, over all servers that share it. A client that has died
/// acknowledges nothing. The servers need not agree on what they drop, because a session still knows that the command has applied.
/// Thread-safe.
/// </summary>
/// <param name="capacityBytes">The limit.</param>
/// <param name="sizeOf">Returns the size of an answer's result.</param>
/// <param name="withoutResult">Returns the answer that a retry gets once the result is dropped.</param>
internal sealed class ResultCache<TAnswer>(long capacityBytes, Func<TAnswer, int> sizeOf, Func<TAnswer, TAnswer> withoutResult)
{
    /// <summary>A smaller result is always kept. Dropping it would save little.</summary>
    public const int MinBytes = 1 << 10;

    private readonly Lock _gate = new();

    /// <summary>One for each power of two. The fullest one loses its oldest result, so a flood displaces only its own kind.</summary>
    private readonly SizeClass[] _classes = [.. Enumerable.Range(0, 31).Select(_ => new SizeClass())];

    public long UsedBytes { get; private set; }

    /// <summary>Keeps an answer until <see cref="Remove"/>. Returns null if it is small.</summary>
    public Slot? Add(TAnswer answer)
    {
        var bytes = sizeOf(answer);
        if (bytes < MinBytes)
        {
            return null;
        }

        var slot = new Slot(answer, withoutResult(answer), bytes);
        using var scope = _gate.EnterScope();
        slot.Place = ClassOf(slot).Slots.AddLast(slot);
        Count(slot, bytes);
        while (UsedBytes > capacityBytes)
        {
            Drop(_classes.MaxBy(each => each.Bytes)!.Slots.First!.Value);
        }

        return slot;
    }

    public void Remove(Slot slot)
    {
        using var scope = _gate.EnterScope();
        Drop(slot);
    }

    private SizeClass ClassOf(Slot slot) => _classes[BitOperations.Log2((uint)slot.Bytes)];

    private void Drop(Slot slot)
    {
        if (slot.Place is { } place)
        {
            ClassOf(slot).Slots.Remove(place);
            Count(slot, -slot.Bytes);
            slot.Place = null;
            slot.Answer = slot.WithoutResult;
        }
    }

    private void Count(Slot slot, int bytes)
    {
        ClassOf(slot).Bytes += bytes;
        UsedBytes += bytes;
    }

    /// <summary>Holds a large answer. Only the cache changes it.</summary>
    public sealed class Slot(TAnswer answer, TAnswer withoutResult, int bytes)
    {
        /// <summary>What a retry gets now.</summary>
        public TAnswer Answer { get; set; } = answer;

        public TAnswer WithoutResult => withoutResult;

        public int Bytes => bytes;

        public LinkedListNode<Slot>? Place { get; set; }
    }

    private sealed class SizeClass
    {
        public LinkedList<Slot> Slots { get; } = [];

        public long Bytes { get; set; }
    }
}
