using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.FileSystem;
using AkkaRaft.Tables;

namespace AkkaRaft.Server;

/// <summary>Handles snapshot files on a dedicated thread. Writing a new snapshot is slow, so it runs on a second thread.</summary>
#pragma warning disable CA1001 // An actor disposes of its fields in PostStop.
internal sealed class SnapshotStoreActor : ReceiveActor
#pragma warning restore CA1001
{
    private readonly Action<DurableFile?> _onWriting;
    private readonly TaskScheduler _background;
    private readonly StopSignal _stopped = new();
    private readonly Dictionary<SnapshotMetadata, SentFiles> _sent = [];
    private SnapshotFolder? _folder;
    private Task _writing = Task.CompletedTask;
    private ReceivedFiles? _received;

    public SnapshotStoreActor(
        string path, string clusterId, TaskScheduler background, Action<DurableFile?> onWriting, IStorageEngine? engine)
    {
        _background = background;
        _onWriting = onWriting;
        Receive<WriteSnapshot>(request => StartWriting(request, Context.Parent));
        Reply<OpenSnapshots>(open => Open(path, clusterId, engine, open), (_, why) => new SnapshotsOpened(why, []));
        Reply<SendSnapshotChunk>(chunk => ReadChunk(path, chunk), (chunk, why) =>
        {
            _sent.Remove(chunk.Snapshot);
            return new ChunkNotRead(chunk, why);
        });
        Reply<StoreSnapshotChunk>(StoreChunk, (chunk, why) =>
        {
            ForgetReceived();
            return new SnapshotNotStored(chunk.Snapshot, why);
        });
        Reply<Compact>(DeleteUnneeded, (_, why) => new SnapshotsPruned(why));
    }

    private SnapshotFolder Folder => _folder ?? throw new InvalidOperationException("The snapshot folder is not open.");

    public static Props PropsOf(RaftSettings settings, TaskScheduler background, Action<DurableFile?> onWriting)
    {
        // Props.Create compiles code for each argument that is not a plain variable. That slows down a node with a thousand servers.
        var path = settings.SnapshotDirectory;
        var clusterId = settings.ClusterId;
        var engine = settings.StorageEngine;
        return Props.Create(() => new SnapshotStoreActor(path, clusterId, background, onWriting, engine))
            .WithDispatcher(settings.SnapshotDispatcher).WithMailbox(GuardedMailbox.Id);
    }

    protected override void PostStop()
    {
        // A restarted server must not find the folder locked or a writer still running.
        _stopped.Stop();
        _writing.Wait();
        ForgetReceived();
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

    private SnapshotsOpened Open(string path, string clusterId, IStorageEngine? engine, OpenSnapshots open)
    {
        _folder = SnapshotFolder.Open(path);
        if (_folder.WhyForeign(clusterId, open.Known, open.JournalIsEmpty) is { } refusal)
        {
            return new SnapshotsOpened(refusal, []);
        }

        if (_folder.DeleteOrphans(open.Known) is { } failure)
        {
            BoundedLog.For(Context).Warning("{Folder} has leftover files. The next start tries to delete them again. {Why}", path, failure);
        }

        var rowReader = RowCheck.IsRequestedIn(path) ? engine : null;
        var errors = open.Known.Reverse().Select(snapshot => _folder.WhatIsWrongWith(snapshot, rowReader))
            .TakeWhile(why => why is not null).OfType<string>().ToList();
        if (rowReader is not null && errors.Count == 0)
        {
            RowCheck.OnPassed(path);
        }

        var latest = open.Known.SkipLast(errors.Count).LastOrDefault();
        return new SnapshotsOpened(null, errors, latest is null ? null : _folder.HeaderOf(latest))
        {
            RefusedSnapshot = SnapshotRefusal.ReadFrom(path),
        };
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
            var snapshot = SnapshotFolder.MetadataOf(request.WriteTo(file, _stopped), file);
            Folder.Keep(snapshot, file, request.Saved?.Folder);
            return new SnapshotWritten(snapshot, watch.Elapsed);
        }
        catch (UnrestorableStateException cause)
        {
            return Remember(new SnapshotRefusal(request.Header.LastIncludedIndex, FailureText.MessageOf(cause)));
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

    private SnapshotNotWritten Remember(SnapshotRefusal refusal)
    {
        try
        {
            Folder.Keep(refusal);
            return new SnapshotNotWritten(refusal.Problem, refusal);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return new SnapshotNotWritten($"{refusal.Problem} A restart will forget this: {cause.Message}", refusal);
        }
    }

    private ISnapshotOutcome ReadChunk(string path, SendSnapshotChunk chunk)
    {
        if (!_sent.TryGetValue(chunk.Snapshot, out var outgoing))
        {
            outgoing = new SentFiles(Folder, chunk.Snapshot);
            _sent[chunk.Snapshot] = outgoing;
        }

        try
        {
            return new ChunkRead(chunk, outgoing.Read(chunk.Offset, chunk.Length));
        }
        catch (StorageEngineException damage)
        {
            return new ChunkNotRead(chunk, $"{damage.Message}. {RowCheck.RequestIn(path)}") { IsOfSharedFile = true };
        }
    }

    private ISnapshotOutcome StoreChunk(StoreSnapshotChunk chunk)
    {
        if (chunk.Offset == 0)
        {
            ForgetReceived();
            _received = new ReceivedFiles(Folder, chunk.Snapshot);
        }

        if (_received is null || _received.Snapshot != chunk.Snapshot || _received.StoredBytes != chunk.Offset)
        {
            throw new InvalidDataException($"the data before byte {chunk.Offset} has not arrived");
        }

        _received.Write(chunk.Data.Span);
        if (!chunk.IsLast)
        {
            return new ChunkStored(chunk.Snapshot, _received.StoredBytes);
        }

        ForgetReceived();
        return new SnapshotStored(chunk.Snapshot);
    }

    private SnapshotsPruned DeleteUnneeded(Compact compact)
    {
        foreach (var snapshot in _sent.Keys.Except(compact.Keep).ToList())
        {
            _sent.Remove(snapshot);
        }

        return new SnapshotsPruned(Folder.DeleteAllBut(compact.Keep));
    }

    private void ForgetReceived()
    {
        _received?.Dispose();
        _received = null;
    }
}

/// <summary>Opens the snapshot folder. <c>Known</c> lists the snapshots recorded in the journal, oldest first.</summary>
internal sealed record OpenSnapshots(IReadOnlyList<SnapshotMetadata> Known, bool JournalIsEmpty);

/// <summary>The reply to OpenSnapshots. <c>Errors</c> has one error for each snapshot that had to be skipped, newest first.</summary>
internal sealed record SnapshotsOpened(string? Refusal, IReadOnlyList<string> Errors, SnapshotHeader? Latest = null)
{
    /// <summary>The last snapshot that was refused, if none has been kept since.</summary>
    public SnapshotRefusal? RefusedSnapshot { get; init; }
}
