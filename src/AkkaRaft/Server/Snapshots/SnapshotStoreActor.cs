using System.Diagnostics;
using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.Storage;
using Google.Protobuf;

namespace AkkaRaft.Server.Snapshots;

/// <summary>Handles snapshot files on a dedicated thread. Writing a new snapshot is slow, so it runs on a second thread.</summary>
internal sealed class SnapshotStoreActor : ReceiveActor
{
    private readonly Action<DurableFile?> _onWriting;
    private readonly TaskScheduler _background;
    private readonly StopSignal _stopped = new();
    private readonly Dictionary<SnapshotMetadata, FileStream> _sent = [];

    /// <summary>Snapshots that were sent in full. If one is requested again, its file may be damaged and is verified again.</summary>
    private readonly HashSet<SnapshotMetadata> _sentToEnd = [];

    private SnapshotFolder? _folder;
    private Task _writing = Task.CompletedTask;
    private PartialSnapshot? _received;

    public SnapshotStoreActor(string path, string clusterId, TaskScheduler background, Action<DurableFile?> onWriting)
    {
        _background = background;
        _onWriting = onWriting;
        Receive<WriteSnapshot>(request => StartWriting(request, Context.Parent));
        Reply<OpenSnapshots>(open => Open(path, clusterId, open), (_, why) => new SnapshotsOpened(why, []));
        Reply<SendSnapshotChunk>(ReadChunk, (chunk, why) =>
        {
            CloseSent(chunk.Snapshot);
            return new ChunkNotRead(chunk, why);
        });
        Reply<StoreSnapshotChunk>(StoreChunk, (chunk, why) =>
        {
            ForgetReceived();
            return new SnapshotNotStored(chunk.Snapshot, why);
        });
        Reply<Compact>(DeleteUnneeded, (_, why) => new UnneededDeleted(why));
    }

    private SnapshotFolder Folder => _folder ?? throw new InvalidOperationException("The snapshot folder is not open.");

    public static Props PropsOf(RaftSettings settings, TaskScheduler background, Action<DurableFile?> onWriting)
    {
        // Props.Create compiles code for each argument that is not a plain variable. That slows down a node with a thousand servers.
        var path = settings.SnapshotDirectory;
        var clusterId = settings.ClusterId;
        return Props.Create(() => new SnapshotStoreActor(path, clusterId, background, onWriting))
            .WithDispatcher(settings.SnapshotDispatcher).WithMailbox(GuardedMailbox.Id);
    }

    protected override void PostStop()
    {
        // A restarted server must not find the folder locked or a writer still running.
        _stopped.Stop();
        _writing.Wait();
        ForgetReceived();
        CloseSentBut([]);
        _folder?.Dispose();
    }

    private void Reply<T>(Func<T, object> handle, Func<T, string, object> onFailure) => Receive<T>(request =>
    {
        try
        {
            Sender.Tell(handle(request));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            Sender.Tell(onFailure(request, cause.Message));
        }
    });

    private SnapshotsOpened Open(string path, string clusterId, OpenSnapshots open)
    {
        _folder = SnapshotFolder.Open(path);
        if (_folder.WhyForeign(clusterId, open.Known, open.JournalIsEmpty) is { } refusal)
        {
            return new SnapshotsOpened(refusal, []);
        }

        _folder.DeleteOrphans(open.Known);
        var faults = open.Known.Reverse().Select(_folder.WhatIsWrongWith).TakeWhile(why => why is not null).OfType<string>().ToList();
        var latest = open.Known.SkipLast(faults.Count).LastOrDefault();
        return new SnapshotsOpened(null, faults, latest is null ? null : HeaderOf(_folder.PathOf(latest)));
    }

    /// <summary>
    /// Reads the header of a file that has the checksum that the journal recorded. So a failure is not damage, and a repair would not help.
    /// </summary>
    private static SnapshotHeader HeaderOf(string path)
    {
        using var file = SnapshotFolder.OpenToRead(path);
        try
        {
            return new SnapshotFileReader(file).Header;
        }
        catch (Exception cause) when (cause
            is InvalidDataException or SerializationException or InvalidProtocolBufferException or ArgumentException)
        {
            throw new InvalidDataException(
                $"this version of AkkaRaft cannot read {path}, although its checksum is valid: {FailureText.Of(cause)}. Keep the files of"
                + " all members, and run a version that can read them",
                cause);
        }
    }

    private void StartWriting(WriteSnapshot request, IActorRef server) => _writing = Task.Factory.StartNew(
        () => server.Tell(Write(request), ActorRefs.NoSender),
        CancellationToken.None, TaskCreationOptions.LongRunning, _background);

    /// <summary>Writes a snapshot file. This runs on another thread, so it must not change the actor's fields.</summary>
    private ISnapshotOutcome Write(WriteSnapshot request)
    {
        var watch = Stopwatch.StartNew();
        try
        {
            using var captured = request;
            using var file = Folder.BeginOwn(request.Header.LastIncludedIndex);
            _onWriting(file);
            request.WriteTo(file, _stopped);
            var (_, index, term, configuration) = request.Header;
            var snapshot = new SnapshotMetadata(index, term, configuration, file.SizeBytes, file.Checksum());
            file.Keep(Folder.PathOf(snapshot));
            return new SnapshotWritten(snapshot, watch.Elapsed);
        }
        catch (Exception cause)
        {
            // The server can continue without this snapshot, whatever the cause.
            return new SnapshotNotWritten(FailureText.MessageOf(cause));
        }
        finally
        {
            _onWriting(null);
        }
    }

    private ChunkRead ReadChunk(SendSnapshotChunk chunk)
    {
        var snapshot = chunk.Snapshot;
        if (chunk.Offset == 0 && _sentToEnd.Contains(snapshot))
        {
            CloseSent(snapshot);
        }

        if (!_sent.TryGetValue(snapshot, out var file))
        {
            if (Folder.WhatIsWrongWith(snapshot) is { } fault)
            {
                throw new InvalidDataException(fault);
            }

            file = SnapshotFolder.OpenToRead(Folder.PathOf(snapshot));
            _sent[snapshot] = file;
        }

        var data = new byte[chunk.Length];
        file.Position = chunk.Offset;
        file.ReadExactly(data);
        if (file.Position == snapshot.SizeBytes)
        {
            _sentToEnd.Add(snapshot);
        }

        return new ChunkRead(chunk, data);
    }

    private ISnapshotOutcome StoreChunk(StoreSnapshotChunk chunk)
    {
        if (chunk.Offset == 0)
        {
            ForgetReceived();
            _received = new PartialSnapshot(chunk.Snapshot, Folder.BeginReceived(chunk.Snapshot));
        }

        if (_received is null || _received.Snapshot != chunk.Snapshot || _received.File.SizeBytes != chunk.Offset)
        {
            throw new InvalidDataException($"the data before byte {chunk.Offset} has not arrived");
        }

        var file = _received.File;
        file.Write(chunk.Data.Span);
        if (!chunk.IsLast)
        {
            return new ChunkStored(chunk.Snapshot, file.SizeBytes);
        }

        var checksum = file.Checksum();
        if (checksum != chunk.Snapshot.Checksum)
        {
            throw new InvalidDataException($"its SHA-256 is {checksum} instead of {chunk.Snapshot.Checksum}");
        }

        file.Keep(Folder.PathOf(chunk.Snapshot));
        ForgetReceived();
        return new SnapshotStored(chunk.Snapshot);
    }

    private UnneededDeleted DeleteUnneeded(Compact compact)
    {
        CloseSentBut(compact.Keep);
        Folder.DeleteAllBut(compact.Keep);
        return new UnneededDeleted(Failure: null);
    }

    private void ForgetReceived()
    {
        _received?.File.Dispose();
        _received = null;
    }

    private void CloseSentBut(IReadOnlyList<SnapshotMetadata> needed) => _sent.Keys.Except(needed).ToList().ForEach(CloseSent);

    private void CloseSent(SnapshotMetadata snapshot)
    {
        _sentToEnd.Remove(snapshot);
        _sent.Remove(snapshot, out var file);
        file?.Dispose();
    }

    /// <summary>A snapshot that is arriving from the leader.</summary>
    private sealed record PartialSnapshot(SnapshotMetadata Snapshot, DurableFile File);
}

/// <summary>Opens the snapshot folder. <c>Known</c> lists the snapshots recorded in the journal, oldest first.</summary>
internal sealed record OpenSnapshots(IReadOnlyList<SnapshotMetadata> Known, bool JournalIsEmpty);

/// <summary>The reply to OpenSnapshots. <c>Faults</c> has one error for each snapshot that had to be skipped, newest first.</summary>
internal sealed record SnapshotsOpened(string? Refusal, IReadOnlyList<string> Faults, SnapshotHeader? Latest = null);
