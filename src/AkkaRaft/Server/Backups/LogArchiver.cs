using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;

namespace AkkaRaft.Server;

/// <summary>
/// Passes a server's committed entries to an <see cref="ArchiveWriter"/> in the background. The protocol never waits for it. Only the
/// journal's trim does, within a limit, so that the entries also survive a crash.
/// </summary>
internal sealed class LogArchiver(ServerSetup setup, ServerContext server, ServerJournal journal, IActorRef supervisor, string stateMachine)
{
    /// <summary>How many entries one step may serialize. That exceeds a batch, so they are read before a trim.</summary>
    private const int MaxEntriesPerStep = 4096;

    /// <summary>How long an entry waits for others, or a failed write for its next attempt. A tick adds up to a second.</summary>
    private static readonly TimeSpan WriteDelay = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(10);

    /// <summary>The entries that wait, in order. Between two runs, the log was trimmed or replaced before it could be read.</summary>
    private readonly List<UnarchivedEntries> _runs = [];

    private ArchiveWriter? _writer;
    private StoredEntries? _replayed;
    private ClusterConfiguration? _initial;
    private LogIndex _collected;
    private LogIndex _archived;
    private bool _hasWritten;
    private bool _needsReview;
    private string? _failure;

    /// <summary>Since when the oldest entry waits, or null.</summary>
    private TimeSpan? _waitingSince;

    /// <summary>When the last write began.</summary>
    private TimeSpan _writtenAt;
    private bool _isWriting;

    private long SizeBytes => _runs.Sum(run => run.SizeBytes);

    private bool IsLate => server.Now - _waitingSince > MaxDelay;

    /// <summary>Keeps the entries that the protocol will not load. Call this before the replay is completed, which drops them.</summary>
    public void OnReplayed(PersistentState state)
    {
        _initial = state.Bootstrap;
        _replayed = state.EntriesInSnapshot();
        _collected = state.Snapshot?.LastIncludedIndex ?? LogIndex.Zero;
    }

    public void OnJoined(Joined joined) => _initial = joined.Configuration;

    /// <summary>Takes the entries that have been committed. Call this after each step of the protocol.</summary>
    public void Collect()
    {
        var protocol = server.Protocol;
        var first = LogIndex.Max(_collected, protocol.LastIncludedIndex).Next;
        if (first > protocol.CommitIndex)
        {
            return;
        }

        var room = setup.Settings.MaxArchiveBacklogBytes - SizeBytes;
        if (room <= 0)
        {
            return;
        }

        if (_runs is not [.., var last] || last.Last.Next != first)
        {
            _runs.Add(new UnarchivedEntries(first));
        }

        var run = _runs[^1];
        var fullAt = run.SizeBytes + room;
        var end = LogIndex.Min(protocol.CommitIndex, first + MaxEntriesPerStep);
        while (run.Last < end && run.SizeBytes < fullAt)
        {
            run.Add(protocol.EntryAt(run.Last.Next)!);
        }

        _collected = run.Last;
        _waitingSince ??= server.Now;
        WriteIfFull();
    }

    public void OnTick()
    {
        var isDue = server.Now - _waitingSince >= WriteDelay && (_failure is null || server.Now - _writtenAt >= WriteDelay);
        if (_writer is null || isDue)
        {
            BeginWrite();
        }

        // The review may call for a backup, which needs a leader.
        if (_needsReview && server.Protocol is { LeaderCommit: not null, IsStateCurrent: true })
        {
            _needsReview = false;
            supervisor.Tell(new ReviewArchive(server.Protocol.History));
        }

        ReportProblem();
    }

    public void OnWritten(ArchiveWritten written)
    {
        _isWriting = false;
        _failure = written.Failure;
        _needsReview |= written.HasLeftGap || (_failure is null && !_hasWritten);
        _hasWritten |= _failure is null;
        _archived = written.UpTo;
        _collected = LogIndex.Max(_collected, _archived);
        _runs.ForEach(run => run.RemoveUpTo(_archived));

        // The last run stays for its memory.
        _runs.RemoveAll(run => run.SizeBytes == 0 && run.Last != _collected);
        if (_failure is null)
        {
            _waitingSince = SizeBytes > 0 ? _writtenAt : null;
        }

        Collect();
        WriteIfFull();
        ReportProblem();
    }

    /// <summary>Keeps the journal from trimming what the archive lacks, unless that has grown too large.</summary>
    public Compact Limit(Compact compact) =>
        _archived < compact.UpTo && journal.Extent.BytesBetween(_archived, compact.UpTo) <= setup.Settings.MaxArchiveBacklogBytes
            ? compact with { UpTo = _archived }
            : compact;

    /// <summary>Writes what is left, for a graceful shutdown. Returns true once there is nothing to wait for.</summary>
    public bool Finish()
    {
        if (_failure is not null || IsLate)
        {
            return true;
        }

        if (_writer is null || SizeBytes > 0)
        {
            BeginWrite();
        }

        return !_isWriting;
    }

    private void WriteIfFull()
    {
        if (_failure is null && SizeBytes >= Math.Min(ArchiveWriter.FileBytes, setup.Settings.MaxArchiveBacklogBytes / 4))
        {
            BeginWrite();
        }
    }

    private void BeginWrite()
    {
        // The folder has the name of the history, which is settled once the server has committed something.
        var protocol = server.Protocol;
        if (_isWriting || protocol.History == 0 || protocol.CommitIndex == LogIndex.Zero)
        {
            return;
        }

        var origin = new ArchiveOrigin(setup.Settings.ClusterId, stateMachine, _initial);
        var writer = _writer ??= new ArchiveWriter(setup.Settings, ArchiveFolder.Of(setup.Settings, protocol.History), origin, _replayed);
        var runs = _runs.ConvertAll(run => run.Capture());
        _replayed = null;
        _isWriting = true;
        _writtenAt = server.Now;
        _waitingSince ??= server.Now;
        Task.Factory.StartNew(
            () => server.Self.Tell(writer.Write(runs), ActorRefs.NoSender),
            CancellationToken.None, TaskCreationOptions.LongRunning, setup.Background);
    }

    private void ReportProblem()
    {
        var why = _failure ?? (IsLate ? $"{setup.Settings.BackupDirectory} is too slow, or hangs" : null);
        const string Outlook = "The archive gets a gap once more than akka-raft.max-archive-backlog is waiting";
        server.Problems.Update(ProblemKind.ArchiveFails, why is null ? null : $"{server.Id} cannot archive its log: {why}. {Outlook}");
    }
}

/// <summary>The archive has begun, or may have a new gap.</summary>
internal sealed record ReviewArchive(long History) : IDeadLetterSuppression;
