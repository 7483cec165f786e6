using System.Diagnostics;
using Akka.Actor;

namespace AkkaRaft.Snapshots;

/// <summary>Handles snapshot files on its own thread. Writing a new snapshot is slow, so that runs on a separate thread.</summary>
internal sealed class SnapshotStoreActor : ReceiveActor
{
    private readonly string _path;
    private readonly string _clusterId;
    private readonly SnapshotInWriting _inWriting;
    private readonly StopSignal _stopped = new();
    private readonly Dictionary<SnapshotMetadata, FileStream> _sent = [];

    /// <summary>If a follower requests one of these again, the file may be damaged, so it is verified again.</summary>
    private readonly HashSet<SnapshotMetadata> _sentToEnd = [];

    private SnapshotFolder? _folder;
    private Task _writing = Task.CompletedTask;
    private (SnapshotMetadata Snapshot, DurableFile File)? _received;

    public SnapshotStoreActor(string path, string clusterId, SnapshotInWriting inWriting)
    {
        (_path, _clusterId, _inWriting) = (path, clusterId, inWriting);
        Receive<OpenSnapshots>(OnOpen);
        Receive<WriteSnapshot>(OnWrite);
        Receive<ReadChunk>(OnReadChunk);
        Receive<StoreChunk>(OnStoreChunk);
        Receive<DeleteUnneeded>(OnDelete);
    }

    private SnapshotFolder Folder => _folder ?? throw new InvalidOperationException("The snapshot folder is not open.");

    public static Props PropsOf(RaftSettings settings, SnapshotInWriting inWriting) =>
        Props.Create(() => new SnapshotStoreActor(settings.SnapshotDirectory, settings.ClusterId, inWriting))
            .WithDispatcher(settings.SnapshotDispatcher).WithMailbox("akka-raft.guarded-mailbox");

    protected override void PostStop()
    {
        // A restarted server must not find the folder locked or a writer still running.
        _stopped.Stop();
        _writing.Wait();
        _received?.File.Dispose();
        CloseSentBut([]);
        _folder?.Dispose();
    }

    private void OnOpen(OpenSnapshots open)
    {
        try
        {
            _folder = SnapshotFolder.Open(_path);
            if (_folder.WhyForeign(_clusterId, open.Known, open.JournalIsEmpty) is { } refusal)
            {
                Sender.Tell(new SnapshotsOpened(refusal, []));
                return;
            }

            _folder.DeleteOrphans(open.Known);
            List<string> faults =
                [.. open.Known.Reverse().Select(_folder.WhatIsWrongWith).TakeWhile(why => why is not null).OfType<string>()];
            var latest = open.Known.SkipLast(faults.Count).LastOrDefault();
            using var file = latest is null ? null : SnapshotFolder.OpenToRead(_folder.PathOf(latest));
            Sender.Tell(new SnapshotsOpened(null, faults, file is null ? 1 : new SnapshotFileReader(file).Header.Rules));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            Sender.Tell(new SnapshotsOpened(cause.Message, []));
        }
    }

    private void OnWrite(WriteSnapshot request)
    {
        var parent = Context.Parent;
        var (folder, stopped, inWriting) = (Folder, _stopped, _inWriting);
        _writing = Task.Factory.StartNew(
            () => parent.Tell(Write(folder, request, inWriting, stopped), ActorRefs.NoSender),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
    }

    private static object Write(SnapshotFolder folder, WriteSnapshot request, SnapshotInWriting inWriting, StopSignal stopped)
    {
        var watch = Stopwatch.StartNew();
        try
        {
            using var capture = request.Capture;
            using var file = folder.BeginOwn(request.Header.LastIncludedIndex);
            using var stoppable = new StoppableStream(file, stopped);
            inWriting.Begin(file);
            SnapshotFileWriter.Write(stoppable, request.Header, request.Sessions, capture.WriteTo);
            var (_, index, term, configuration) = request.Header;
            var snapshot = new SnapshotMetadata(index, term, configuration, file.SizeBytes, file.Checksum());
            file.Keep(folder.PathOf(snapshot));
            return new SnapshotWritten(snapshot, watch.Elapsed);
        }
        catch (Exception cause)
        {
            // The server can continue without this snapshot, whatever the cause.
            return new SnapshotNotWritten(cause.Message);
        }
        finally
        {
            inWriting.End();
        }
    }

    private void OnReadChunk(ReadChunk request)
    {
        var chunk = request.Chunk;
        try
        {
            if (chunk.Offset == 0 && _sentToEnd.Remove(chunk.Snapshot))
            {
                CloseSent(chunk.Snapshot);
            }

            var data = new byte[chunk.Length];
            var file = Sent(chunk.Snapshot);
            file.Position = chunk.Offset;
            file.ReadExactly(data);
            if (chunk.Offset + chunk.Length == chunk.Snapshot.SizeBytes)
            {
                _sentToEnd.Add(chunk.Snapshot);
            }

            Sender.Tell(new ChunkRead(chunk, data));
        }
        catch (Exception cause) when (cause is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            CloseSent(chunk.Snapshot);
            Sender.Tell(new ChunkNotRead(chunk, cause.Message));
        }
    }

    private FileStream Sent(SnapshotMetadata snapshot)
    {
        if (!_sent.TryGetValue(snapshot, out var file))
        {
            if (Folder.WhatIsWrongWith(snapshot) is { } fault)
            {
                throw new InvalidDataException(fault);
            }

            file = SnapshotFolder.OpenToRead(Folder.PathOf(snapshot));
            _sent.Add(snapshot, file);
        }

        return file;
    }

    private void CloseSent(SnapshotMetadata snapshot)
    {
        if (_sent.Remove(snapshot, out var file))
        {
            file.Dispose();
        }
    }

    private void OnStoreChunk(StoreChunk request)
    {
        var chunk = request.Chunk;
        try
        {
            var file = Received(chunk);
            file.Write(chunk.Data.Span);
            if (!chunk.IsLast)
            {
                Sender.Tell(new ChunkStored(chunk.Snapshot, file.SizeBytes));
                return;
            }

            var checksum = file.Checksum();
            if (checksum != chunk.Snapshot.Checksum)
            {
                throw new InvalidDataException($"its SHA-256 is {checksum} instead of {chunk.Snapshot.Checksum}");
            }

            file.Keep(Folder.PathOf(chunk.Snapshot));
            ForgetReceived();
            Sender.Tell(new SnapshotStored(chunk.Snapshot));
        }
        catch (Exception cause) when (cause is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            ForgetReceived();
            Sender.Tell(new SnapshotNotStored(chunk.Snapshot, cause.Message));
        }
    }

    private DurableFile Received(StoreSnapshotChunk chunk)
    {
        if (chunk.Offset == 0)
        {
            ForgetReceived();
            _received = (chunk.Snapshot, Folder.BeginReceived(chunk.Snapshot));
        }

        return _received is { } received && received.Snapshot == chunk.Snapshot && received.File.SizeBytes == chunk.Offset
            ? received.File
            : throw new InvalidDataException($"the data before byte {chunk.Offset} has not arrived");
    }

    private void ForgetReceived()
    {
        _received?.File.Dispose();
        _received = null;
    }

    private void OnDelete(DeleteUnneeded request)
    {
        CloseSentBut(request.Needed);
        try
        {
            Folder.DeleteAllBut(request.Needed);
            Sender.Tell(new UnneededDeleted(null));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            Sender.Tell(new UnneededDeleted(cause.Message));
        }
    }

    private void CloseSentBut(IReadOnlyList<SnapshotMetadata> needed)
    {
        foreach (var (snapshot, file) in _sent)
        {
            if (!needed.Contains(snapshot))
            {
                file.Dispose();
                _sent.Remove(snapshot);
                _sentToEnd.Remove(snapshot);
            }
        }
    }
}

/// <summary>Each snapshot request from the server's actor gets exactly one outcome.</summary>
internal interface ISnapshotOutcome;

/// <summary>Known lists the snapshots in the journal, oldest first.</summary>
internal sealed record OpenSnapshots(IReadOnlyList<SnapshotMetadata> Known, bool JournalIsEmpty);

/// <summary>Faults lists the unusable snapshots, newest first, up to the first good one.</summary>
internal sealed record SnapshotsOpened(string? Refusal, IReadOnlyList<string> Faults, int Rules = 1);

/// <summary>The receiver disposes the capture.</summary>
internal sealed record WriteSnapshot(SnapshotHeader Header, SessionsCapture<Answer> Sessions, IStateCapture Capture);

internal sealed record SnapshotWritten(SnapshotMetadata Snapshot, TimeSpan Took) : ISnapshotOutcome;

internal sealed record SnapshotNotWritten(string Why) : ISnapshotOutcome;

internal sealed record ReadChunk(SendSnapshotChunk Chunk);

internal sealed record ChunkRead(SendSnapshotChunk Chunk, byte[] Data) : ISnapshotOutcome;

internal sealed record ChunkNotRead(SendSnapshotChunk Chunk, string Why) : ISnapshotOutcome;

internal sealed record StoreChunk(StoreSnapshotChunk Chunk);

internal sealed record ChunkStored(SnapshotMetadata Snapshot, long UpTo) : ISnapshotOutcome;

internal sealed record SnapshotStored(SnapshotMetadata Snapshot) : ISnapshotOutcome;

internal sealed record SnapshotNotStored(SnapshotMetadata Snapshot, string Why) : ISnapshotOutcome;

internal sealed record UnneededDeleted(string? Failure) : ISnapshotOutcome;

internal sealed record DeleteUnneeded(IReadOnlyList<SnapshotMetadata> Needed);

/// <summary>Exposes the progress of a snapshot write to other threads.</summary>
internal sealed class SnapshotInWriting
{
    private volatile DurableFile? _file;

    public long? WrittenBytes => _file?.SizeBytes;

    public void Begin(DurableFile file) => _file = file;

    public void End() => _file = null;
}
