using AkkaRaft.Core.Replicated;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;
using AkkaRaft.Tables;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Data;

/// <summary>Asks for a captured state to be written to a file. The receiver disposes of this request.</summary>
internal sealed record WriteSnapshot(SnapshotHeader Header, SessionsCapture<Answer> Sessions, IStateCapture Capture) : IDisposable
{
    /// <summary>Reads the state as a restore would, and discards it. Null if the state machine does not verify its snapshots.</summary>
    public Action<SnapshotFileReader>? ReadBack { get; init; }

    /// <summary>The rows that go into the file; null for a linked snapshot.</summary>
    public IRowView? Rows { get; init; }

    /// <summary>The rows of a linked snapshot; otherwise null.</summary>
    public SavedRows? Saved { get; init; }

    /// <summary>Writes the file, and reads it back. Older snapshots and backups are deleted in its favor, so it must be readable.</summary>
    /// <returns>The header that was written.</returns>
    /// <exception cref="UnrestorableStateException">The state would not come back as it is.</exception>
    public SnapshotHeader WriteTo(DurableFile file, StopSignal stopped)
    {
        var header = Header with { LinkedFiles = Saved?.ListFiles(stopped) ?? [] };
        using var stoppable = new StoppableStream(file, stopped);
        WriteTo(stoppable, header);
        using var written = file.OpenToRead();
        using var stoppableRead = new StoppableStream(written, stopped);
        Verify(stoppableRead);
        return header;
    }

    public void WriteTo(Stream target, SnapshotHeader header) =>
        SnapshotFileWriter.Write(target, header, Sessions, Capture.WriteTo, Rows?.ReadAll(header.Rows));

    public void Dispose()
    {
        // The user's capture comes last, because it may throw.
        Rows?.Dispose();
        Saved?.Dispose();
        Capture.Dispose();
    }

    /// <exception cref="UnrestorableStateException">The state would not come back as it is.</exception>
    public void Verify(Stream written)
    {
        if (ReadBack is null)
        {
            return;
        }

        try
        {
            ReadBack(new SnapshotFileReader(written));
        }
        catch (Exception cause) when (UnrestorableStateException.IsFaultOfState(cause))
        {
            // The user's constructors, converters and Restore can throw anything.
            var shown = RedactedFailure.Of(cause) ?? cause;
            throw new UnrestorableStateException(
                $"The state cannot be read back ({shown.GetType().Name}: {FailureText.Of(shown)})."
                + " Deploy code that can read it, or change the state with a command.",
                shown);
        }
    }
}
