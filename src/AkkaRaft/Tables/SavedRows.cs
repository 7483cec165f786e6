using AkkaRaft.FileSystem;

namespace AkkaRaft.Tables;

/// <summary>The folder of a linked snapshot that is being taken.</summary>
/// <param name="Folder">The engine's files.</param>
/// <param name="ListFiles">Hashes and checks the files. That takes a while, so it belongs in the background.</param>
internal sealed record SavedRows(WorkFolder Folder, Func<StopSignal, IReadOnlyList<LinkedFile>> ListFiles);
