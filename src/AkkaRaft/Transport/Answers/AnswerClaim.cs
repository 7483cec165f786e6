namespace AkkaRaft.Transport;

/// <summary>One answer's part of the <see cref="AnswerBudget"/>. Its callbacks may run on any thread, and must not block.</summary>
/// <param name="reader">Who gets the answer.</param>
/// <param name="bytes">The memory that only this answer takes.</param>
internal sealed class AnswerClaim(AnswerReader reader, long bytes)
{
    private volatile bool _isGranted;

    public AnswerReader Reader => reader;

    public long Bytes => bytes;

    /// <summary>The memory that the answer has in common with others, or null.</summary>
    public SharedBytes? Shared { get; init; }

    /// <summary>Whether the server has yet to send any of the answer. Its reader is not to blame for that time.</summary>
    public bool IsBuilding { get; set; }

    /// <summary>Runs when the claim's wait is over.</summary>
    public Action? OnGranted { get; init; }

    /// <summary>Runs when the claim has lost its room, because its reader has stalled.</summary>
    public Action<AnswerClaim>? OnEvicted { get; init; }

    /// <summary>Whether the claim has room. Only the budget sets this.</summary>
    public bool IsGranted
    {
        get => _isGranted;
        set => _isGranted = value;
    }

    /// <summary>The claim's place among those of its reader, while it waits. Only the budget uses this.</summary>
    public LinkedListNode<AnswerClaim>? Place { get; set; }
}

/// <summary>Values that answers refer to instead of copying them. They count once, however many answers have them.</summary>
/// <param name="First">The first of the values. It identifies them by its address, and not by its content.</param>
/// <param name="Bytes">The size of all of them.</param>
internal sealed record SharedBytes(ReadOnlyMemory<byte> First, long Bytes);
