using System.Globalization;
using System.Text;
using AkkaRaft.Core;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Data;

/// <summary>
/// Why the state at an entry would not come back from a snapshot. A file among the snapshots keeps this, so that a restart does not hide
/// the problem. It has the index, a space, and the problem.
/// </summary>
internal sealed record SnapshotRefusal(LogIndex Index, string Problem)
{
    private const string FileName = "refused";

    /// <summary>Returns null if there is no file, or if it has no index. The next snapshot then finds the problem again.</summary>
    public static SnapshotRefusal? ReadFrom(string directory)
    {
        var path = Path.Combine(directory, FileName);
        return File.Exists(path) && File.ReadAllText(path).Split(' ', 2) is [var number, var problem]
            && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            ? new SnapshotRefusal(new LogIndex(index), problem)
            : null;
    }

    /// <summary>Deletes the file, unless the snapshot is from before the problem, as one in the middle of a replay can be.</summary>
    public static void OnKept(string directory, LogIndex snapshot)
    {
        if (ReadFrom(directory)?.Index <= snapshot)
        {
            File.Delete(Path.Combine(directory, FileName));
        }
    }

    public void WriteTo(string directory, string temporaryPath)
    {
        using var file = new DurableFile(temporaryPath);
        file.Write(Encoding.UTF8.GetBytes(FormattableString.Invariant($"{Index.Value} {Problem}")));
        file.Keep(Path.Combine(directory, FileName));
    }
}
