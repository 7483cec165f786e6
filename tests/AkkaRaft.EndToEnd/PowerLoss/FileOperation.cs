namespace AkkaRaft.EndToEnd.PowerLoss;

internal enum FileOperationKind
{
    Create,
    Write,
    Truncate,
    Rename,
    Link,
    Delete,
    MakeDirectory,
    Sync,
}

/// <summary>What a process did to a file or a directory below its data directory.</summary>
/// <param name="Kind">The kind of operation.</param>
/// <param name="Path">The path relative to the data directory; empty for the directory itself.</param>
/// <param name="Began">When the call began. From then on, some of it may be on disk.</param>
/// <param name="Ended">When the call returned.</param>
internal sealed record FileOperation(FileOperationKind Kind, string Path, DateTime Began, DateTime Ended)
{
    /// <summary>The new name in a rename or a hard link.</summary>
    public string Target { get; init; } = "";

    /// <summary>The offset of a write, or the file's new size. A write at -1 appends.</summary>
    public long Offset { get; init; }

    /// <summary>The bytes of a write.</summary>
    public byte[] Data { get; init; } = [];
}
