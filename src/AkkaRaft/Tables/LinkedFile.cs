using AkkaRaft.Storage;

namespace AkkaRaft.Tables;

/// <summary>One of the engine's files in a linked snapshot.</summary>
/// <param name="Name">Its name in the snapshot's folder.</param>
/// <param name="SizeBytes">Its size.</param>
/// <param name="Checksum">Its <see cref="FileChecksum"/>.</param>
/// <param name="IsShared">Whether snapshots and working copies have hard links to it (<see cref="IStorageEngine.IsImmutable"/>).</param>
internal sealed record LinkedFile(string Name, long SizeBytes, string Checksum, bool IsShared)
{
    /// <summary>Whether a name from a peer or from a file stays inside its folder.</summary>
    public static bool IsValidName(string name) =>
        name is [not '.', ..] && name.All(each => char.IsAsciiLetterOrDigit(each) || each is '.' or '-' or '_');

    public KnownFile In(string folder) => new(Path.Combine(folder, Name), SizeBytes, Checksum);
}
