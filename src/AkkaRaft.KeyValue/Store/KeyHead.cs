namespace AkkaRaft.KeyValue.Store;

/// <summary>The metadata of one version of a key. <c>Change</c> is its position in the undo log. A tombstone has version 0.</summary>
internal readonly record struct KeyHead(long CreateRevision, long ModRevision, long Version, long Lease, long Change)
{
    public const int Size = 5 * sizeof(long);

    /// <summary>False for a tombstone, and for the default value, which stands for a key that has never existed.</summary>
    public bool IsLive => Version > 0;

    public static KeyHead Tombstone(long revision, long change) => new(CreateRevision: 0, revision, Version: 0, Lease: 0, change);

    public KeyHead Next(long revision, long lease, long change) =>
        new(Version == 0 ? revision : CreateRevision, revision, Version + 1, lease, change);
}
