using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.Messages;

namespace AkkaRaft.StateMachines;

/// <summary>Chooses how a captured state is read back once it is written, without touching the instance that holds the state.</summary>
internal static class SnapshotReadBack
{
    public static WriteSnapshot Capture(
        ISnapshotStateMachine machine, ISpareSource factory, SnapshotHeader header, SessionsCapture<Answer> sessions)
    {
        var isVerified = machine.VerifiesSnapshots;
        var capture = machine.Capture();
        var spares = machine as ISpareSource ?? factory;
        return new WriteSnapshot(header, sessions, capture) { ReadBack = isVerified ? ReaderOf(capture, spares) : null };
    }

    private static Action<SnapshotFileReader> ReaderOf(IStateCapture capture, ISpareSource spares) => capture is IReadableCapture readable
        ? file => file.ReadState(readable.ReadBack)
        : file => RestoreSpare(file, spares);

    private static void RestoreSpare(SnapshotFileReader file, ISpareSource spares)
    {
        if (spares.CreateSpare() is ISnapshotStateMachine spare)
        {
            using var disposable = spare as IDisposable;
            file.Restore(spare);
        }
    }
}

/// <summary>A capture that can read what it has written without another instance of the state machine.</summary>
internal interface IReadableCapture : IStateCapture
{
    /// <summary>Reads a written state, and keeps nothing. It throws if a restore would throw.</summary>
    void ReadBack(Stream source);
}

/// <summary>Creates instances of the user's state machine that never become a server's state.</summary>
internal interface ISpareSource
{
    /// <summary>
    /// Creates a spare instance. Returns null if the user's factory returns the instance that is in use, because a restore would set that
    /// instance back.
    /// </summary>
    IStateMachine? CreateSpare();
}
