namespace AkkaRaft.KeyValue.Store;

/// <summary>
/// A record whose large value stays in the array of the command that wrote it. The Raft log, the tree and the history then hold the value
/// only once, and it is freed when the last of them is done with it. Neither part ever changes.
/// </summary>
internal sealed record SharedRecord(byte[] KeyAndHead, ReadOnlyMemory<byte> Value)
{
    /// <summary>The size of the smallest such value. The log packs smaller commands into its own chunks, and frees their arrays.</summary>
    public const int MinValueBytes = 4096;
}
