using AkkaRaft.FileSystem;

namespace AkkaRaft.Data;

/// <summary>
/// The empty file <c>cut</c>, which says that the journal has cut a broken write off its end. A crash leaves such a write, but so does
/// damage to one that was acknowledged. The file outlasts the broken bytes, until a leader has made up for them. Thread-safe.
/// </summary>
internal sealed class CutMark
{
    public const string Name = "cut";

    private readonly DataDirectory _directory;
    private volatile bool _isSet;

    public CutMark(DataDirectory directory)
    {
        _directory = directory;
        Path = System.IO.Path.Combine(directory.Path, Name);
        _isSet = File.Exists(Path);
    }

    public string Path { get; }

    public bool IsSet => _isSet;

    /// <summary>Creates the file, and logs the cut. Sync the directory before the journal is opened.</summary>
    /// <param name="where">Where the broken write begins.</param>
    public void Set(string where)
    {
        PrivateFiles.OpenOrCreate(Path, FileShare.Read).Dispose();
        _isSet = true;
        _directory.Warn(
            $"cutting a broken write off the journal, {where}. A crash has probably interrupted it, but it may have been acknowledged and"
            + " then damaged. So this node votes only once a leader has reached it, or all other voters have answered. If a peer"
            + " remembers that it was acknowledged, this node stops, like an old copy.");
    }

    /// <summary>Deletes the file in the background. That needs no sync: a file that comes back only makes the owner careful.</summary>
    public void Clear()
    {
        _isSet = false;
        _ = Task.Run(() => _directory.TryChange(Name, DeleteUnlessSetAgain));
    }

    private void DeleteUnlessSetAgain()
    {
        if (!_isSet)
        {
            File.Delete(Path);
        }
    }
}
