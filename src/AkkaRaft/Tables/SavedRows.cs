using AkkaRaft.FileSystem;

namespace AkkaRaft.Tables;

/// <summary>The folder of a linked snapshot that is being taken.</summary>
/// <param name="Folder">The engine's files.</param>
/// <param name="Save">Fills the folder.</param>
/// <param name="ListFiles">Completes the save, and hashes and checks the files. That is slow, so call it in the background.</param>
internal sealed record SavedRows(WorkFolder Folder, PendingSave Save, Func<StopSignal, IReadOnlyList<LinkedFile>> ListFiles) : IDisposable
{
    public void Dispose()
    {
        // Otherwise the save could create the folder after it was deleted.
        Save.Dispose();
        Folder.Dispose();
    }
}
