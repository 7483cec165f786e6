using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Log;

/// <summary>Describes a snapshot and identifies its file (Raft paper, section 7).</summary>
/// <param name="LastIncludedIndex">The last entry that the snapshot covers.</param>
/// <param name="LastIncludedTerm">That entry's term.</param>
/// <param name="Configuration">The configuration at that entry.</param>
/// <param name="SizeBytes">The size of the whole file, and of the files that it lists.</param>
/// <param name="Checksum">XXH128 of the whole file, in lower-case hexadecimal digits.</param>
public sealed record SnapshotMetadata(
    LogIndex LastIncludedIndex, Term LastIncludedTerm, ClusterConfiguration Configuration, long SizeBytes, string Checksum)
{
    /// <summary>
    /// The part of <see cref="SizeBytes"/> that is in the listed files; 0 unless the state is on disk. Those files are hard links, so
    /// taking or restoring the snapshot does not copy them. They are sent after the snapshot's own file, which has their checksums.
    /// </summary>
    public long LinkedBytes { get; init; }

    /// <summary>The size of the snapshot's own file.</summary>
    public long OwnBytes => SizeBytes - LinkedBytes;

    /// <inheritdoc />
    public override string ToString() => $"snapshot {LastIncludedIndex}/{LastIncludedTerm} of {SizeBytes} bytes";
}
