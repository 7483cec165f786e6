using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.StateMachines;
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

    /// <summary>The cluster that the file comes from; null until it is written.</summary>
    public string? ClusterId { get; private set; }

    /// <summary>What the operator should know about the file, as a sentence, or null.</summary>
    public string? Caveat { get; private set; }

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
        // Even the server's own id decides nothing. A test cluster that has written here may be meant to get production's data again.
        var past = ArchivedPast.Find(Path.TrimEndingDirectorySeparator(path), whyNot, clusterId: null, takesLatestHistory: false);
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
        WriteBackup(state, backup);
        ClusterId = past.ClusterId;
        End = state.Time == default ? $"entry {state.Index}" : $"entry {state.Index} ({ReplayPoint.TextOf(state.Time)})";
        Caveat = past.Log.Last == LogIndex.Zero ? "No archive continues that backup." : CheckBeyond(cursor);
        return backup;
    }

    public void Dispose() => _work?.Dispose();

    private static void WriteBackup(ReplayedState state, string path)
    {
        using var captured = state.User.Capture(isBackup: true);
        using var file = PrivateFiles.CreateNew(path, FileShare.Read);
        captured.WriteTo(file, captured.Header);
        file.Flush();
        using var written = KnownFile.OpenToRead(path);
        captured.Verify(written);
    }

    /// <summary>
    /// Replays on to the next digest, which also covers the last commands before the point. Somebody who restores after a mistake has often
    /// just changed the code. Returns which entries stay unchecked, or null.
    /// </summary>
    private static string? CheckBeyond(ReplayCursor cursor)
    {
        var state = cursor.State;
        var verified = state.KnownUpTo;
        var lastChange = state.User.State.LastChange;
        if (lastChange <= verified)
        {
            return null;
        }

        var caveat = $"No digest confirms that this code has reproduced entries {verified.Next} to {state.Index}.";
        try
        {
            // Without a later digest, nothing runs. The next command may be one that has hung the cluster.
            if (cursor.Past.Log.After(state.Index).FirstOrDefault(IsDigestOfState).Entry is not { } digest)
            {
                return caveat;
            }

            cursor.ApplyUpTo(digest.Index);
            return null;
        }
        catch (ReplayFailedException failure) when (failure.IsOfDigest)
        {
            var otherwise = verified > LogIndex.Zero ? $", or up to entry {verified}" : "";
            throw new ReplayFailedException($"{failure.Message} Restore with the code of that time{otherwise}.", failure.Index, failure);
        }
        catch (Exception cause) when (cause is ReplayFailedException or InvalidDataException or IOException)
        {
            // The restore does not need what comes after the point.
            return $"{caveat} {cause.Message}";
        }

        bool IsDigestOfState(RecordedEntry next) => next is { Entry.Payload: DigestEntry later, Decision: null }
            && later.Compared >= lastChange && later.IsComparableIn(StateDigests.Version);
    }
}
