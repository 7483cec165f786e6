namespace AkkaRaft.FileSystem;

/// <summary>
/// A path no longer names the file that the server has open. That need not be damage: only a new start can tell, because it opens and
/// checks what is there now.
/// </summary>
internal sealed class FileGoneException(string path) : IOException(
    $"{path} was deleted, moved or replaced while in use, so nothing more can be written. Stop this node, put back what was moved, and"
    + " start it again. It then checks its files.");
