using Akka.Actor;
using AkkaRaft.Core.Admission;
using AkkaRaft.Messages;

namespace AkkaRaft.Transport;

/// <summary>
/// The messages that the <see cref="Courier"/> sends to one node. They wait here instead of in Akka.Remote's buffer, and their senders'
/// windows limit them. Only <see cref="Reserve"/> and <see cref="IsBusy"/> are thread-safe.
/// </summary>
internal sealed class CourierLane(Address node)
{
    private readonly Queue<(byte[] Bytes, PartLabel Label)> _waiting = new();

    /// <summary>The position at which each message ends that is sent, but has no receipt.</summary>
    private readonly Queue<long> _ends = new();
    private SendWindow? _window;
    private int _offset;
    private int _undelivered;

    public Address Node => node;

    /// <summary>Whether a message could overtake an earlier one if it were sent directly.</summary>
    public bool IsBusy => Volatile.Read(ref _undelivered) > 0;

    /// <summary>Counts the bytes that were sent. It starts at random, so that parts and receipts of another lane never fit.</summary>
    public long Position { get; private set; } = Random.Shared.NextInt64(long.MaxValue / 4);

    /// <summary>How often the node has been asked for a receipt since its last one.</summary>
    public int Reminders { get; set; }

    /// <summary>Counts a message that is on its way to <see cref="Add"/>.</summary>
    public void Reserve() => Interlocked.Increment(ref _undelivered);

    public void Add(byte[] bytes, PartLabel label, Func<SendWindow> newWindow)
    {
        _window ??= newWindow();
        _waiting.Enqueue((bytes, label));
    }

    /// <summary>Returns the next part if the window has room, or null.</summary>
    public MessagePart? Next(int maxBytes, TimeSpan now)
    {
        if (_window is not { HasRoom: true } || !_waiting.TryPeek(out var message))
        {
            return null;
        }

        var length = (int)Math.Min(message.Bytes.Length - _offset, Math.Min(_window.LimitBytes / 2, maxBytes));
        Position += length;
        _window.OnSent(Position, length, now);
        var part = new MessagePart(Position) { Offset = _offset, Data = message.Bytes.AsMemory(_offset, length) };
        _offset += length;
        if (_offset < message.Bytes.Length)
        {
            return part;
        }

        _offset = 0;
        _waiting.Dequeue();
        _ends.Enqueue(Position);
        return part with { Label = message.Label };
    }

    public void OnReceipt(long position, TimeSpan now)
    {
        if (position > Position)
        {
            return;
        }

        Reminders = 0;
        _window?.OnAcknowledged(position, now);
        while (_ends.TryPeek(out var end) && end <= position)
        {
            _ends.Dequeue();
            Interlocked.Decrement(ref _undelivered);
        }
    }
}
