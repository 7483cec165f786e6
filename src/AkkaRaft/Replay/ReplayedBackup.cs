using AkkaRaft.Core;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Tables;
using AkkaRaft.Wire;

namespace AkkaRaft.Replay;

/// <summary>
/// The backup that a cluster would have taken at a point, as a temporary file. So a restore to a point is an ordinary restore of that file.
/// </summary>
/// <param name="settings">The settings of the server that is restored. The file is among its snapshots, where the state has room.</param>
/// <param name="stateMachine">Creates an empty state machine.</param>
/// <param name="codec">Reads its commands.</param>
internal sealed class ReplayedBackup(RaftSettings settings, Func<IStateMachine> stateMachine, PayloadCodec codec) : IDisposable
{
    private WorkFolder? _work;

    /// <summary>Which entry the file ends with, in words; null until it is written.</summary>
    public string? End { get; private set; }

    /// <summary>Whether a restore needs a replay. A directory without a point means its last entry, and a backup means itself.</summary>
    public static bool IsNeeded(string path, ReplayPoint? point) => point is not null || Directory.Exists(path);

    /// <summary>Replays up to the point, and returns the path of the file.</summary>
    /// <param name="path">A backup, a directory of backups, or an archive's folder in it.</param>
    /// <param name="point">The point, or null for the last entry.</param>
    /// <param name="whyNot">Says why the state machine cannot take a state, or returns null.</param>
    /// <exception cref="InvalidDataException">The path has no history of this state machine, or several.</exception>
    /// <exception cref="ReplayFailedException">The replay cannot reach the point.</exception>
    public string Write(string path, ReplayPoint? point, Func<SnapshotHeader, string?> whyNot)
    {
        var past = ArchivedPast.Find(Path.TrimEndingDirectorySeparator(path), whyNot, settings.ClusterId, takesLatestHistory: false);
        _work = new WorkFolder(settings.SnapshotDirectory);
        DiskSync.CreateDirectory(_work.Path);

        // The file names the original cluster, so that a copy under another id is held.
        var ofReplay = settings with { ClusterId = past.ClusterId, SnapshotDirectory = _work.Path };
        using var cursor = new ReplayCursor(past, ofReplay, stateMachine, codec);
        cursor.MoveTo(point ?? new ReplayPoint());
        var state = cursor.State;
        if (state.Index == LogIndex.Zero)
        {
            throw new InvalidDataException($"{path} has no entry up to that point.");
        }

        var backup = Path.Combine(_work.Path, "replayed.backup");
        using var captured = state.User.Capture(isBackup: true);
        using var file = PrivateFiles.CreateNew(backup, FileShare.Read);
        captured.WriteTo(file, captured.Header);
        file.Flush();
        using var written = KnownFile.OpenToRead(backup);
        captured.Verify(written);
        End = state.Time == default ? $"entry {state.Index}" : $"entry {state.Index} ({ReplayPoint.TextOf(state.Time)})";
        return backup;
    }

    public void Dispose() => _work?.Dispose();
}
