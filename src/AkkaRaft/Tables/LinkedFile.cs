using AkkaRaft.FileSystem;

namespace AkkaRaft.Tables;

/// <summary>One of the engine's files in a linked snapshot.</summary>
/// <param name="Name">Its name in the snapshot's folder.</param>
/// <param name="SizeBytes">Its size.</param>
/// <param name="Checksum">Its <see cref="FileChecksum"/>.</param>
/// <param name="IsShared">Whether snapshots and working copies have hard links to it (<see cref="IStorageEngine.IsImmutable"/>).</param>
internal sealed record LinkedFile(string Name, long SizeBytes, string Checksum, bool IsShared)
{
    public KnownFile In(string folder) => new(Path.Combine(folder, Name), SizeBytes, Checksum);
}
