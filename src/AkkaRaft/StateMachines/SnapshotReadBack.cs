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
        if (!machine.VerifiesSnapshots)
        {
            return new WriteSnapshot(header, sessions, machine.Capture());
        }

        if (CaptureChecked(machine) is { } capture)
        {
            return new WriteSnapshot(header, sessions, capture) { ReadBack = file => file.ReadState(capture.ReadBack) };
        }

        // Nothing tells the state from the other fields of such a class, so only its own digest can show a change.
        var spares = machine as ISpareSource ?? factory;
        var digest = (IStateMachineWrapper.Unwrap(machine) as IStateDigest)?.Digest;
        var own = machine.Capture();
        return new WriteSnapshot(header, sessions, own)
        {
            ReadBack = file => RestoreSpare(file, spares, digest ?? (own as IStateDigest)?.Digest),
        };
    }

    private static ICheckedCapture? CaptureChecked(ISnapshotStateMachine machine)
    {
        try
        {
            return (machine as ICheckedStateMachine)?.CaptureChecked();
        }
        catch (UnrestorableStateException refusal)
        {
            return new Refused(refusal);
        }
    }

    private static void RestoreSpare(SnapshotFileReader file, ISpareSource spares, string? digest)
    {
        if (spares.CreateSpare() is not ISnapshotStateMachine spare)
        {
            return;
        }

        using var disposable = spare as IDisposable;
        file.Restore(spare);
        if (digest is not null && StateDigests.Of(spare) != digest)
        {
            throw new UnrestorableStateException(
                $"{spare.GetType().Name} has another digest after a restore. Make WriteTo and Restore keep all that the digest covers.");
        }
    }

    /// <summary>Hands a refusal to the writer, which deals with it as with one that it finds itself.</summary>
    private sealed class Refused(UnrestorableStateException refusal) : ICheckedCapture
    {
        public void WriteTo(Stream target) => throw refusal;

        public void ReadBack(Stream source) => throw refusal;
    }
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
